import { Apis } from "../../../core/protocol/apis.ts";
import { ErrorCode } from "../../../core/protocol/errors.ts";
import type { CheckedCluster } from "../../checkers/cluster-checker.ts";
import { Violation } from "../../checkers/violation.ts";
import type { ClusterClient } from "../client.ts";
import { AdminWorkload } from "./admin-changes.ts";

const TIMEOUT_MS = 4000;
/** Client ids of the producers and consumers that are throttled. */
const THROTTLED = ["producer-0", "consumer-0"];

/**
 * Sets client quotas. Some throttle producers and consumers until the faults end. The others are
 * for nonexistent users, and at the end the metadata must contain each of those that was
 * acknowledged.
 */
export class QuotaWorkload extends AdminWorkload {
  /** Users whose quota must exist. */
  private readonly expectedUsers: string[] = [];
  private nextUser = 0;

  constructor(world: CheckedCluster) {
    super(world, "quota-admin");
  }

  protected get endMs(): number {
    return this.world.scenario.endMs;
  }

  protected change(client: ClusterClient, onDone: () => void): void {
    const { random } = client.ports;
    const { world } = this;
    // A broker may resend an earlier request late, so the quotas are removed repeatedly.
    const isCalm = world.simulation.nowUs > world.scenario.chaosToMs * 1000;
    if (isCalm || random.below(2) === 0) {
      const value = isCalm ? null : 1000 + random.below(4000);
      const entries = THROTTLED.map((name) => entry("client-id", name, value));
      this.send(client, entries, () => undefined, onDone);
      return;
    }
    const user = `user-${this.nextUser++}`;
    const isSet = (): void => {
      this.expectedUsers.push(user);
      world.count("quota set");
    };
    this.send(client, [entry("user", user, 1000)], isSet, onDone);
  }

  private send(
    client: ClusterClient,
    entries: readonly ReturnType<typeof entry>[],
    onSuccess: () => void,
    onDone: () => void,
  ): void {
    const request = { entries: entries.slice(), validateOnly: false };
    const onResponse = (response: { entries: readonly { errorCode: number }[] }): void => {
      onDone();
      if (response.entries.every(({ errorCode }) => errorCode === ErrorCode.NONE)) onSuccess();
    };
    client.anyLink().send(Apis.AlterClientQuotas, 1, request, TIMEOUT_MS, onResponse, onDone);
  }

  /** Checks that no acknowledged quota is lost. */
  finish(): void {
    if (!this.isStarted) return;
    const quotas = [...(this.world.checker.committed?.clientQuotas.values() ?? [])];
    const users = new Set(quotas.map(({ entity }) => entity[0].entityName));
    for (const user of this.expectedUsers) {
      if (!users.has(user)) throw new Violation(28, `the quota of ${user} was set, but the metadata lacks it`);
    }
  }
}

/**
 * Returns an AlterClientQuotas entry that sets a client's quotas, or removes them if `value` is
 * null.
 */
function entry(entityType: string, entityName: string, value: number | null) {
  const ops = ["producer_byte_rate", "consumer_byte_rate"].map((key) => ({
    key,
    value: value ?? 0,
    remove: value === null,
  }));
  return { entity: [{ entityType, entityName }], ops };
}
