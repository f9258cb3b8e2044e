import type { NodeConfig } from "../core/config/node-config.ts";
import type { MetadataImage } from "../core/metadata/image.ts";
import {
  ALLOW_WEAKER_ACCESS,
  compareWithSource,
  type ProtectionChanges,
} from "../core/security/recorded-protection.ts";
import { protectionOf } from "../core/security/source-protection.ts";
import type { InitialVoters } from "../core/server/format.ts";
import { abbreviate } from "../core/server/health/findings.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import { brokerIdsOf } from "./restored-records.ts";

/** A node into which a saved cluster is written. */
export interface NewNode {
  readonly nodeId: number;
  readonly isBroker: boolean;
  /** Without it, neither the quorum nor the protection is judged. */
  readonly config?: NodeConfig;
  readonly initialVoters?: InitialVoters | null;
  /** Whether the user has confirmed that this broker is not meant to be one of the source's. */
  readonly extraBroker?: boolean;
}

/** The cluster that results from saved metadata, as far as one of its nodes can judge it. */
export class NewCluster {
  readonly node: NewNode;
  /** The source's brokers that had replicas or were running, in ascending order. */
  readonly brokers: readonly number[];
  /** The voters that the node's config or options name; empty if they name none. */
  readonly controllers: readonly number[];
  readonly protection: ProtectionChanges;
  private readonly image: MetadataImage;
  /** The topic and the restored replicas of each partition. */
  private readonly partitions: readonly { readonly topic: string; readonly replicas: readonly number[] }[];

  constructor(image: MetadataImage, node: NewNode) {
    this.image = image;
    this.node = node;
    this.partitions = [...image.topics.byId.values()].flatMap(({ name: topic, partitions }) =>
      partitions.map(({ replicas, removingReplicas }) => ({
        topic,
        replicas: replicas.filter((id) => !removingReplicas.includes(id)),
      })),
    );
    const used = new Set(this.partitions.flatMap(({ replicas }) => replicas));
    const all = brokerIdsOf(image);
    this.brokers = all.filter((id) => used.size === 0 || used.has(id) || !image.cluster.brokers.get(id)?.fenced);
    const voters = node.initialVoters?.voters ?? node.config?.quorumVoters ?? [];
    this.controllers = voters.map(({ id }) => id).sort((a, b) => a - b);
    this.protection = node.config ? compareWithSource(node.config, protectionOf(image)) : { losses: [], doubts: [] };
  }

  /** The losses of protection that the node's config allows. */
  get acceptedLosses(): readonly string[] {
    return this.node.config?.boolean(ALLOW_WEAKER_ACCESS) ? this.protection.losses : [];
  }

  get unacceptedLosses(): readonly string[] {
    return this.acceptedLosses.length > 0 ? [] : this.protection.losses;
  }

  /** Throws a `Failure` that ends with `outcome` if the node would have less protection than its config allows. */
  requireProtection(outcome: string): void {
    if (this.unacceptedLosses.length === 0) return;
    const advice = `Give it that protection, or add --set ${ALLOW_WEAKER_ACCESS}=true.`;
    throw new Failure(`${this.describeProtection()[0]} ${outcome}`, advice);
  }

  /** Throws a `Failure` if the node takes the id of a broker without being one, or if its site seems misnumbered. */
  requireRole(): void {
    const { node, controllers, image } = this;
    const ids = brokerIdsOf(image);
    const isOld = (id: number): boolean => ids.includes(id) || image.cluster.controllers.has(id);
    const text = `Node ${node.nodeId} is ${node.isBroker ? "a" : "not a"} broker, but the brokers of the backup are ${ids.join(", ")}`;
    if (!node.isBroker && ids.includes(node.nodeId))
      throw new Failure(`${text}.`, "Give the brokers these ids, and the controllers others.", ExitCode.usage);
    if (node.isBroker && node.extraBroker !== true && controllers.includes(node.nodeId) && !controllers.some(isOld)) {
      const advice = "Give the brokers these ids. If they run on other nodes, add this one with --extra-broker.";
      throw new Failure(`${text}, and its quorum has none of them.`, advice, ExitCode.usage);
    }
  }

  /** Says which nodes the cluster needs, and which of them this node knows nothing of. */
  describeNodes(): string {
    const { brokers, controllers } = this;
    const { nodeId, isBroker } = this.node;
    const quorum = controllers.length === 0 ? "its controllers" : nodesText("controller", controllers);
    const sentences = [`The new cluster needs ${nodesText("broker", brokers)}, and ${quorum}.`];
    if (isBroker && !brokers.includes(nodeId)) sentences.push(`Node ${nodeId} gets the metadata, but no records.`);
    const unnamed = brokers.filter((id) => id !== nodeId && !controllers.includes(id));
    if (unnamed.length > 0 && controllers.length > 0) {
      sentences.push(`This node's quorum does not name ${nodesText("broker", unnamed)}, so check that the site has`);
      sentences.push(unnamed.length === 1 ? "it." : "them.");
      const topics = this.topicsOnlyOn(unnamed);
      if (topics.length > 0) sentences.push(`Otherwise, partitions of ${abbreviate(topics)} have no replica.`);
    }
    return sentences.join(" ");
  }

  /** Returns a paragraph each for the losses of protection and for the doubts, if there are any. */
  describeProtection(): string[] {
    const { losses, doubts } = this.protection;
    const paragraph = (degree: string, reasons: readonly string[]): string[] =>
      reasons.length === 0
        ? []
        : [`Node ${this.node.nodeId} ${degree} less protection than the source had. ${reasons.join(" ")}`];
    return [...paragraph("would have", losses), ...paragraph("may have", doubts)];
  }

  private topicsOnlyOn(brokers: readonly number[]): string[] {
    const confined = this.partitions.filter(({ replicas }) => replicas.every((id) => brokers.includes(id)));
    // Internal topics come last, because a long list is cut.
    const rank = (topic: string): number => Number(topic.startsWith("_"));
    return [...new Set(confined.map(({ topic }) => topic))].sort().sort((a, b) => rank(a) - rank(b));
  }
}

/** Returns a phrase such as "broker 1" or "brokers 1, 2". */
export function nodesText(role: string, ids: readonly number[]): string {
  return `${role}${ids.length === 1 ? "" : "s"} ${ids.join(", ")}`;
}
