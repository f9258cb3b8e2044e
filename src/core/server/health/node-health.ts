import { counted } from "../../base/text.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { comparableTimeMs } from "../../metadata/controller/broker-clocks.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import { ImageConfigs } from "../../metadata/image-configs.ts";
import type { Clock, TlsStores } from "../../ports/index.ts";
import { setTimeouts, timeoutCosts } from "../../raft/liveness-times.ts";
import type { RaftNode } from "../../raft/raft-node.ts";
import type { LogManager } from "../../storage/log-manager.ts";
import { needsAttention } from "../../storage/retained/retained-copy.ts";
import type { FailureSeries } from "../applications/failure-series.ts";
import type { GroupCause } from "../applications/group-verdict.ts";
import type { BrokerService } from "../broker/broker-service.ts";
import type { DiskTrouble } from "../disks/disk-watch.ts";
import type { LinkWatch } from "../links/link-watch.ts";
import type { WrongAddresses } from "../links/wrong-addresses.ts";
import { type BackupPlace, backupFindings, backupPlaces } from "./backup-findings.ts";
import {
  agreementFindings,
  cleanerFindings,
  internalTopicFindings,
  leaderFindings,
  minIsrFindings,
  stallFindings,
  tierFindings,
} from "./broker-findings.ts";
import { type ClientUse, connectionFindings, memberFindings } from "./client-findings.ts";
import { assessCluster, laggingVoters, type PartitionFacts } from "./cluster-findings.ts";
import { emergencyFindings } from "./emergency-findings.ts";
import type { FailedJobs } from "./failed-jobs.ts";
import { durationText, type Finding, finding, ruleOf } from "./findings.ts";
import { historyFinding, linkFindings, linkText } from "./link-findings.ts";
import {
  certificateFindings,
  type ProcessUsage,
  processFindings,
  scrubberFindings,
  spaceFindings,
} from "./resource-findings.ts";
import { type StorageFacts, storageFindings } from "./storage-findings.ts";
import { quorumWait } from "./waits.ts";

/** Time without a controller's response after which a node is cut off, in ms. An election takes less. */
const CUT_OFF_MS = 5000;

/** The part of `HoldfastNode` that its health depends on. */
export interface WatchedNode {
  readonly config: NodeConfig;
  readonly image: MetadataImage | null;
  readonly controller: { readonly active: boolean } | null;
  readonly serverMetrics: { readonly connections: number } | null;
  readonly failedJobs: FailedJobs;
  readonly seenUncleanElections: number;
  readonly diskTrouble: DiskTrouble | null;
}

export interface HealthSources {
  readonly logs: LogManager;
  readonly metadataLogs: LogManager;
  readonly raft: RaftNode;
  readonly broker: BrokerService | null;
  readonly links: LinkWatch;
  readonly wrongAddresses: WrongAddresses;
  readonly tlsStores: TlsStores | null;
  readonly clients: { uses(): readonly ClientUse[] };
  readonly applications: { readonly clientFailures: FailureSeries };
  /** Absent if the node has no process of its own. */
  readonly processUsage: (() => ProcessUsage) | undefined;
  readonly state: { findings(): Iterable<Finding> };
}

/**
 * Says what is wrong with a node. The probes, the metrics, `status` and other nodes' stop checks all
 * use these findings. They are computed on request, so a node that nobody watches does no work.
 */
export class NodeHealth {
  private readonly clock: Clock;
  private readonly node: WatchedNode;
  private readonly sources: HealthSources;
  private readonly damage = new RecentCount();
  private readonly elections = new RecentCount();

  constructor(clock: Clock, node: WatchedNode, sources: HealthSources) {
    this.clock = clock;
    this.node = node;
    this.sources = sources;
  }

  /** Returns what this node knows at first hand. */
  findings(): Finding[] {
    const { config, image, serverMetrics } = this.node;
    const { logs, links, broker, tlsStores, processUsage, state } = this.sources;
    const id = config.nodeId;
    const tiers = broker?.replicas.tiers ?? null;
    const isKept = config.boolean("holdfast.sync");
    return [
      ...this.diskFindings(),
      ...storageFindings(id, this.storageFacts(isKept)),
      ...this.quorumFindings(),
      ...links.otherHistories.nodeIds.map(historyFinding),
      ...this.peerFindings(),
      ...this.sources.wrongAddresses.findings(),
      ...(broker === null ? [] : agreementFindings(id, broker.retention)),
      ...(broker === null || image === null || !isKept
        ? []
        : [...minIsrFindings(config, image), ...internalTopicFindings(config, image)]),
      ...(tiers === null ? [] : tierFindings(id, tiers)),
      ...(tlsStores === null ? [] : certificateFindings(id, tlsStores, comparableTimeMs(this.clock))),
      ...(processUsage === undefined ? [] : processFindings(id, processUsage(), serverMetrics?.connections ?? 0)),
      ...state.findings(),
      // A developer's disk is often this full, and a temporary cluster needs little of it.
      ...(isKept ? spaceFindings(id, logs, new Set([...config.logDirs, config.metadataLogDir])) : []),
      ...scrubberFindings(id, logs, this.clock.monotonicMs()),
      ...cleanerFindings(id, logs.cleaner),
      ...this.node.failedJobs.findings(id, config.number("holdfast.health.event.ms")),
      ...(image === null ? [] : emergencyFindings(config, image, logs)),
      ...(image === null ? [] : backupFindings(config, image, comparableTimeMs(this.clock))),
      ...this.timeoutFindings(),
      ...this.eventFindings(),
      ...this.clientFindings(),
    ];
  }

  backupPlaces(): BackupPlace[] {
    const { config, image } = this.node;
    return image === null ? [] : backupPlaces(config, image, comparableTimeMs(this.clock));
  }

  /** Returns the age of the last complete backup in the place where that is highest, in ms; null if none is known. */
  backupAgeMs(): number | null {
    return this.backupPlaces().reduce((oldest: number | null, { ageMs }) => Math.max(oldest ?? 0, ageMs), null);
  }

  /** Returns a cause for each verdict on this coordinator's groups that needs no reader to confirm it. */
  groupCauses(): GroupCause[] {
    const { broker } = this.sources;
    // An isolated coordinator may have been replaced, and then sees none of the commits.
    if (broker === null || broker.replicas.followers.isIsolated) return [];
    return broker.groupWatch.verdicts().flatMap(({ cause, isCertain }) => (isCertain ? cause : []));
  }

  /** Returns a notice for the metrics. `status` asks for the incidents themselves. */
  applicationFindings(groupCauses: readonly GroupCause[] = this.groupCauses()): Finding[] {
    const isFailing = this.sources.applications.clientFailures.incidents().length > 0 || groupCauses.length > 0;
    return isFailing ? [finding("application-failing", null, "The traffic of an application fails or waits.")] : [];
  }

  /** Returns the findings that keep this node from being ready. It touches no disk, which may hang. */
  readinessFindings(): Finding[] {
    return [...this.diskFindings(), ...this.quorumFindings()].filter(({ cause }) => ruleOf(cause)?.blocksReadiness);
  }

  /** Returns what a node without a quorum waits for, and how to end the wait; null if it is not waiting. */
  quorumWait(): string | null {
    return quorumWait(this.node.config.nodeId, this.sources.raft);
  }

  /** Returns what the metadata says about the cluster; nothing unless this node is the active controller. */
  clusterFindings(): readonly Finding[] {
    const { image, config, controller } = this.node;
    const { state } = this.sources.raft.quorum;
    if (image === null || controller?.active !== true || state.name !== "leader") return [];
    const brokers = [...image.cluster.brokers.values()];
    const configs = new ImageConfigs(config);
    // A voter could not fetch while this node stalled.
    const awakeMs = this.sources.raft.clock.nowMs();
    const voters = [...state.followers.values()].map(
      ({ id, lastFetchMs, lastFetchTimestamp, lastCaughtUpTimestamp }) => ({
        id,
        lastCaughtUpTimestamp: lastFetchMs - (lastFetchTimestamp - lastCaughtUpTimestamp),
      }),
    );
    return assessCluster({
      present: new Set(brokers.filter(({ fenced }) => !fenced).map(({ id }) => id)),
      absent: new Map(brokers.filter(({ fenced }) => fenced).map(({ id }) => [id, ""])),
      partitions: partitionsOf(image),
      unstartable: this.sources.links.otherHistories.nodeIds,
      laggingVoters: laggingVoters(voters, awakeMs),
      minInsyncReplicas: (topic) => configs.valuesOf(topic, image).minInsyncReplicas,
    }).findings;
  }

  private peerFindings(): Finding[] {
    const { raft, broker, links } = this.sources;
    const ofLinks = linkFindings(links.broken);
    if (broker === null) return ofLinks;
    // Without current metadata, a follower may be trying to reach a former leader.
    const isCurrent = raft.hasLeader && !raft.contact.mayBeOutdated;
    const ofReplicas = [...stallFindings(broker.replicas), ...(isCurrent ? leaderFindings(broker.replicas) : [])];
    const isOwn = ({ node }: Finding): boolean => node === raft.nodeId;
    // A node whose own network is at fault would blame its healthy peers.
    return [...ofLinks, ...(ofLinks.some(isOwn) ? ofReplicas.filter(isOwn) : ofReplicas)];
  }

  /** The findings name no node, so that `status` shows a timeout once if all nodes have it. */
  private timeoutFindings(): Finding[] {
    const { config, image } = this.node;
    const { raft, links } = this.sources;
    if (raft.voterIds().length < 2 && (image?.cluster.brokers.size ?? 0) < 2) return [];
    const costs = timeoutCosts([...setTimeouts(config), ...links.controllerTimeouts]);
    return costs.map((cost) => finding("failover-delayed", null, cost));
  }

  private *diskFindings(): Iterable<Finding> {
    const { diskTrouble, config } = this.node;
    if (diskTrouble === null) return;
    const { directory, operation, kind, latencyMs } = diskTrouble;
    const disk = `The disk of node ${config.nodeId}`;
    const [work, time] = [`a ${operation} in ${directory}`, durationText(latencyMs)];
    if (kind === "hung")
      yield finding("disk-hung", config.nodeId, `${disk} hangs: ${work} has not finished in ${time}.`);
    else yield finding("disk-slow", config.nodeId, `${disk} is much slower than the others': ${work} takes ${time}.`);
  }

  private get managers(): LogManager[] {
    return [...new Set([this.sources.logs, this.sources.metadataLogs])];
  }

  private storageFacts(isKept: boolean): StorageFacts {
    const { logs, broker } = this.sources;
    const offline = logs.directories().filter(({ online }) => !online);
    const replicas = broker?.replicas.partitions().flatMap(({ log }) => log ?? []) ?? [];
    return {
      offlineDirectories: offline.map(({ path }) => path),
      fullDirectories: broker === null ? [] : logs.fullDirectories(),
      damaged: replicas.filter(({ damage, holes }) => damage !== null || holes.all.length > 0),
      setAsideFolders: this.managers.flatMap(({ setAsideData }) => setAsideData).filter(needsAttention).length,
      isClockAhead: broker?.lifecycle.clockCheck.isAhead ?? false,
      isUndurable: broker !== null && isKept && !logs.context.flushAfterWrite,
      // Before it has metadata, a broker does not know the cluster's setting.
      isRetentionHeld: broker !== null && this.node.image !== null && broker.retention.isHeld,
    };
  }

  private *quorumFindings(): Iterable<Finding> {
    const { standing, contact } = this.sources.raft;
    const id = this.node.config.nodeId;
    if (standing.state === "short" || standing.state === "amnesiac")
      yield finding("metadata-damaged", id, `Node ${id} has lost metadata, and has not caught up yet.`);
    // A node that cannot write the metadata log stops fetching it, although its network works.
    if (contact.silentMs < CUT_OFF_MS || contact.isInDoubt || this.node.diskTrouble !== null) return;
    const failures = this.sources.links.ownReport().failures.filter(({ isController }) => isController);
    const details = failures.map((each) => ` It ${linkText(each.nodeId, each)}`).join("");
    const message = `Node ${id} has reached no active controller for ${durationText(contact.silentMs)}.${details}`;
    yield finding("cut-off", id, message);
  }

  private *clientFindings(): Iterable<Finding> {
    const { config } = this.node;
    const { broker, clients } = this.sources;
    if (broker === null) return;
    const nowMs = this.clock.monotonicMs();
    for (const { topic, index, isLeader, isRestoring } of broker.replicas.partitions()) {
      if (!isRestoring || !isLeader || index > 0) continue;
      const message = `Clients cannot use ${topic} until its restore has finished. \`holdfast undo\` shows what is being restored.`;
      yield finding("restore-unfinished", null, message);
    }
    yield* connectionFindings(config.nodeId, clients.uses(), nowMs);
    const sinceTimeoutMs = nowMs - broker.groups.memberTimeouts.lastMs;
    yield* memberFindings(config.nodeId, sinceTimeoutMs, config.number("holdfast.health.event.ms"));
  }

  private *eventFindings(): Iterable<Finding> {
    const { config, seenUncleanElections } = this.node;
    const id = config.nodeId;
    const nowMs = this.clock.monotonicMs();
    const windowMs = config.number("holdfast.health.event.ms");
    if (nowMs - this.sources.logs.context.retained.gaveWay.lastMs < windowMs) {
      const message = `Broker ${id} has erased data that it kept for an undo, because its disk is filling.`;
      yield finding("undo-gave-way", id, message);
    }
    const stats = this.managers.map(({ context }) => context.repairStats);
    const found = stats.reduce((sum, { holesFound, logsDamaged }) => sum + holesFound + logsDamaged, 0);
    const places = this.damage.update(found, nowMs, windowMs);
    if (places > 0) yield finding("damage-found", id, `Node ${id} has found damage in ${counted(places, "place")}.`);
    const elections = this.elections.update(seenUncleanElections, nowMs, windowMs);
    if (elections > 0)
      yield finding("unclean-election", null, `${counted(elections, "unclean election")} may have lost records.`);
  }
}

/** The recent growth of a counter. Its time runs from the first look, so that no event passes unreported. */
class RecentCount {
  private total = 0;
  private expired = 0;
  private grownMs = 0;

  /** Returns by how much the counter has grown since it last stood still for `windowMs`. */
  update(total: number, nowMs: number, windowMs: number): number {
    if (nowMs - this.grownMs >= windowMs) this.expired = this.total;
    if (total > this.total) this.grownMs = nowMs;
    this.total = total;
    return total - this.expired;
  }
}

function* partitionsOf(image: MetadataImage): Iterable<PartitionFacts> {
  for (const { name: topic, partitions } of image.topics.byId.values())
    for (const { index: partition, leader, replicas, isr, addingReplicas: adding } of partitions)
      yield { topic, partition, leader: leader < 0 ? null : leader, replicas, isr, adding };
}
