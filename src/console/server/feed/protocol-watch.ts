import type { Admin } from "../../../admin/admin.ts";
import type { ScheduledCall } from "../../../admin/client/client-runtime.ts";
import { nameOf, type TopicPartition } from "../../../core/base/topic-partition.ts";
import { Failure } from "../../../runtime/failure.ts";
import type { PartitionView } from "../../event.ts";
import { fetchPartitionView } from "../partition-view.ts";
import type { Target } from "../target.ts";
import type { ReportedEvent } from "./feed.ts";
import {
  type ClusterView,
  clusterChanges,
  type PartitionSummary,
  partitionChanges,
  withKnownEnds,
} from "./protocol-changes.ts";

const POLL_MS = 250;
/** Shortest pause between rounds while no page watches, in ms. */
const IDLE_POLL_MS = 5_000;
/** Ratio of such a pause to the duration of the preceding round, so that large clusters are read less often. */
const IDLE_PAUSE_FACTOR = 20;
const MAX_IDLE_POLL_MS = 60_000;
/**
 * Number of rounds after which all topics are read again. Watched partitions are read in every
 * round, but reading all topics that often would be too expensive in a large cluster.
 */
const ROUNDS_PER_FULL_READ = 4;
const MAX_LEADER_ROUNDS = 20;

/**
 * Polls brokers that publish no events, and reports changes as events. These events are marked with
 * `via: "protocol"`, because they carry the time of the response rather than the time of the
 * change.
 */
export class ProtocolWatch {
  private readonly target: Target;
  private readonly publish: (event: ReportedEvent) => void;
  private readonly intervalMs: number;
  private watched: readonly TopicPartition[] = [];
  private readonly last = new Map<string, PartitionView>();
  private cluster: ClusterView | null = null;
  private changes = 0;
  private rounds = 0;
  private hasWatchers = true;
  private timer: ScheduledCall | null = null;
  private isClosed = false;

  constructor(target: Target, publish: (event: ReportedEvent) => void, intervalMs = POLL_MS) {
    this.target = target;
    this.publish = publish;
    this.intervalMs = intervalMs;
    void this.poll();
  }

  /** Sets the partitions to read in detail. Without watchers, rounds are rare. */
  watch(partitions: readonly TopicPartition[], hasWatchers = true): void {
    const wakes = hasWatchers && !this.hasWatchers;
    this.watched = partitions;
    this.hasWatchers = hasWatchers;
    if (!wakes || this.timer === null || this.isClosed) return;
    this.timer.cancel();
    void this.poll();
  }

  /**
   * Reads the partition immediately instead of in the next round, so that a change after this call
   * is detected.
   */
  lookAt(place: TopicPartition): Promise<void> {
    return this.ignoreFailure(() => this.readPartition(place));
  }

  /** Reads the partition until its election of `leader` has been reported, or gives up after some rounds. */
  async awaitLeader(place: TopicPartition, leader: number): Promise<void> {
    for (let round = 0; round < MAX_LEADER_ROUNDS && !this.isClosed; round++) {
      if (this.last.get(nameOf(place))?.leader === leader) return;
      if (round > 0) await this.target.runtime.pause(this.intervalMs);
      await this.lookAt(place);
    }
  }

  close(): void {
    this.isClosed = true;
    this.timer?.cancel();
  }

  private async poll(): Promise<void> {
    const { runtime } = this.target;
    const beganMs = runtime.wallMs();
    this.timer = null;
    if (!this.hasWatchers) this.rounds = 0;
    await this.ignoreFailure(() => this.readCluster(this.rounds++ % ROUNDS_PER_FULL_READ === 0));
    await Promise.all(this.watched.map((each) => this.ignoreFailure(() => this.readPartition(each))));
    if (this.isClosed) return;
    const idleMs = Math.min(MAX_IDLE_POLL_MS, Math.max(IDLE_POLL_MS, (runtime.wallMs() - beganMs) * IDLE_PAUSE_FACTOR));
    this.timer = runtime.later(this.hasWatchers ? this.intervalMs : idleMs, () => void this.poll(), false);
  }

  /**
   * Runs a request and ignores any failure, because all brokers may be down or a watched topic may
   * not exist yet.
   */
  private async ignoreFailure(request: () => Promise<void>): Promise<void> {
    try {
      await request();
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
    }
  }

  private async readCluster(withTopics: boolean): Promise<void> {
    const before = this.cluster;
    const view = await this.target.ask((admin) => fetchClusterView(admin, withTopics ? null : before));
    if (this.isClosed) return;
    this.cluster = view;
    if (before === null) return;
    const watched = new Set(this.watched.map(nameOf));
    for (const event of clusterChanges(before, view, watched)) this.publish(event);
  }

  private async readPartition(place: TopicPartition): Promise<void> {
    const name = nameOf(place);
    const current = await this.target.ask((admin) => fetchPartitionView(admin, place.topic, place.partition));
    if (this.isClosed) return;
    const before = this.last.get(name);
    const view = withKnownEnds(before, current);
    this.last.set(name, view);
    if (before === undefined) return;
    for (const event of partitionChanges(before, view, () => ++this.changes)) this.publish(event);
  }
}

/**
 * Returns the current state of the cluster. If `known` is given, refreshes only the brokers and
 * reuses the known partition states.
 */
async function fetchClusterView(admin: Admin, known: ClusterView | null): Promise<ClusterView> {
  const { brokers, topics } = await admin.metadata(known === null ? null : []);
  const ids = brokers.map(({ nodeId }) => nodeId);
  if (known !== null) return { brokers: ids, partitions: known.partitions };
  const partitions = new Map<string, PartitionSummary>();
  for (const { name, partitions: each } of topics) {
    if (name === null) continue;
    for (const { partitionIndex: partition, leaderId: leader, leaderEpoch: epoch, isrNodes: isr, replicaNodes } of each)
      partitions.set(`${name}-${partition}`, { topic: name, partition, leader, epoch, isr, replicas: replicaNodes });
  }
  return { brokers: ids, partitions };
}
