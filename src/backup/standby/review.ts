import type { MetadataImage } from "../../core/metadata/image.ts";
import type { MetadataRecord } from "../../core/protocol/metadata-records.ts";
import type { InitialVoters } from "../../core/server/format.ts";
import { Failure } from "../../runtime/failure.ts";
import type { NewCluster } from "../new-cluster.ts";
import type { Service } from "../service.ts";
import type { PromotedNodes } from "./promoted-nodes.ts";
import { clusterOf, type Site } from "./standby.ts";

/** Judges the cluster that a node's promotion would give, and says each finding once. */
export class Review {
  private readonly site: Site;
  private readonly service: Service;
  private readonly initialVoters: InitialVoters | null;
  /** The names in --add-scram. */
  private readonly users: readonly string[];
  private readonly said = new Set<string>();
  private cluster: NewCluster | null = null;

  constructor(
    site: Site,
    service: Service,
    { initialVoters, users = [] }: { initialVoters: InitialVoters | null; users?: readonly MetadataRecord[] },
  ) {
    this.site = site;
    this.service = service;
    this.initialVoters = initialVoters;
    this.users = users.flatMap(({ kind, value }) => (kind === "UserScramCredentialRecord" ? value.name : []));
  }

  /** Throws a `Failure` if the node does not fit the metadata. */
  judge(image: MetadataImage): void {
    const cluster = clusterOf(this.site, image, this.initialVoters);
    this.cluster = cluster;
    cluster.requireRole();
    cluster.requireProtection("It was not promoted.");
    for (const text of [cluster.describeNodes(), ...cluster.describeProtection()]) this.say(text);
  }

  /** Call this after `judge`. If it `mayRefuse`, throws a `Failure` for a node that could never join the others. */
  async compareWith(promoted: PromotedNodes, mayRefuse: boolean): Promise<void> {
    for (const { problem, isFinal } of await promoted.differences(this.cluster as NewCluster, this.users)) {
      if (isFinal && mayRefuse) throw problem;
      this.say(isFinal ? problem.message : `${problem.message} ${problem.advice}`);
    }
  }

  /** Adds the node to the list, and compares it with those that were promoted meanwhile. */
  async enter(promoted: PromotedNodes): Promise<void> {
    try {
      await promoted.add(this.cluster as NewCluster, this.users);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      this.say(
        `The backup location does not record this promotion, so never promote this node into empty directories. ${error.message}`,
      );
    }
    await this.compareWith(promoted, false);
  }

  private say(text: string): void {
    if (!this.said.has(text)) this.service.say(text);
    this.said.add(text);
  }
}
