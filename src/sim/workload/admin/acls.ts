import { Apis } from "../../../core/protocol/apis.ts";
import { ErrorCode } from "../../../core/protocol/errors.ts";
import type { CheckedCluster } from "../../checkers/cluster-checker.ts";
import { Violation } from "../../checkers/violation.ts";
import type { ClusterClient } from "../client.ts";
import { AdminWorkload } from "./admin-changes.ts";

/** Length of the period at the end of a run in which no changes are sent, in ms. */
const STOP_BEFORE_MS = 8_000;
const TIMEOUT_MS = 4000;

const TOPIC = 2;
const ANY = 1;
const LITERAL = 3;
const READ = 3;
const ALLOW = 3;

/**
 * Creates and deletes access control entries, each for its own topic. At the end, the metadata must
 * contain every entry whose creation was acknowledged, unless it was deleted. A deleted entry may
 * reappear: as in Apache Kafka, a broker resends a forwarded request if the controller does not
 * respond, and the first request may still take effect after the deletion.
 */
export class AclWorkload extends AdminWorkload {
  /** Topics whose access control entry must exist. */
  private readonly expectedTopics = new Set<string>();
  private nextTopic = 0;

  constructor(world: CheckedCluster) {
    super(world, "acl-admin");
  }

  protected get endMs(): number {
    return this.world.scenario.endMs - STOP_BEFORE_MS;
  }

  protected change(client: ClusterClient, onDone: () => void): void {
    const existing = [...this.expectedTopics];
    const isDeletion = existing.length > 0 && client.ports.random.below(5) < 2;
    const topic = isDeletion ? existing[client.ports.random.below(existing.length)] : `acl-${this.nextTopic++}`;
    // The change may take effect at any time before it is acknowledged, so the entry may or may not
    // exist until then.
    this.expectedTopics.delete(topic);
    const done = (errorCode: number): void => {
      onDone();
      if (errorCode !== ErrorCode.NONE) return;
      if (!isDeletion) this.expectedTopics.add(topic);
      this.world.count(isDeletion ? "ACL deleted" : "ACL created");
    };
    const failed = (): void => done(ErrorCode.REQUEST_TIMED_OUT);
    const link = client.anyLink();
    if (isDeletion) {
      const filter = { resourceTypeFilter: TOPIC, resourceNameFilter: topic, patternTypeFilter: LITERAL };
      const others = { principalFilter: null, hostFilter: null, operation: ANY, permissionType: ANY };
      const request = { filters: [{ ...filter, ...others }] };
      link.send(
        Apis.DeleteAcls,
        3,
        request,
        TIMEOUT_MS,
        (response) => done(response.filterResults[0].errorCode),
        failed,
      );
    } else {
      const resource = { resourceType: TOPIC, resourceName: topic, resourcePatternType: LITERAL };
      const entry = { principal: "User:reader", host: "*", operation: READ, permissionType: ALLOW };
      const request = { creations: [{ ...resource, ...entry }] };
      link.send(Apis.CreateAcls, 3, request, TIMEOUT_MS, (response) => done(response.results[0].errorCode), failed);
    }
  }

  /** Checks that no acknowledged change is lost. */
  finish(): void {
    if (!this.isStarted) return;
    const acls = [...(this.world.checker.committed?.acls.values() ?? [])];
    const topics = new Set(acls.map(({ resourceName }) => resourceName));
    for (const topic of this.expectedTopics) {
      if (!topics.has(topic))
        throw new Violation(28, `the access control entry of ${topic} was created, but the metadata lacks it`);
    }
  }
}
