import { DIRECTORY_LOST } from "../../../src/core/base/uuid.ts";
import { NO_LEADER, type PartitionImage, RECOVERING } from "../../../src/core/metadata/image.ts";
import { directoryOf, isEligible } from "../../../src/core/metadata/partition.ts";
import { divergingOffset } from "../../../src/core/replication/fetcher/follower-log.ts";
import {
  divergenceAction,
  hasAllCommitted,
  mustReport,
  mustResign,
  nextHighWatermark,
} from "../../../src/core/replication/replica-rules.ts";
import { LeaderEpochs } from "../../../src/core/storage/leader-epochs.ts";
import type { Log } from "../../../src/core/storage/log.ts";
import { BROKERS, type Evidence, type ExploredController, type Metadata, type Request } from "./controller.ts";
import type { Rules, Standing, Stop } from "./rules.ts";

/** The leader epoch of each record. Epoch and offset identify a record. */
export type Records = readonly number[];

export interface Leadership {
  readonly epochStart: number;
  /** The end with which each broker counts; −1 if it has not fetched. */
  readonly fetched: readonly number[];
  /** Offset of each broker's last fetch, if it has fetched ahead and its log has matched; otherwise −1. */
  readonly matched: readonly number[];
  /** The proposed ISR; null if no request is under way. */
  readonly proposal: readonly number[] | null;
  /** Members of the proposal that have registered again since their fetch. */
  readonly restarted: readonly number[];
}

export interface Replica {
  readonly log: Records;
  /** The log before its last truncation, which an old copy of the disk still has. */
  readonly abandoned: Records;
  /** Number of records at the log's end that are not synced. */
  readonly unsynced: number;
  readonly highWatermark: number;
  /** How the process has ended; null while it runs. */
  readonly stop: Stop | null;
  readonly isUnverified: boolean;
  /** End that a damaged log should have; −1 if no damage is known. */
  readonly lostEnd: number;
  /** Whether messages between the broker and the controller are delayed. */
  readonly isDelayed: boolean;
  /** The outdated state that a delayed broker still has; null if it has the current one. */
  readonly view: PartitionImage | null;
  /** The `min.insync.replicas` that the broker knows. */
  readonly minIsr: number;
  readonly leadership: Leadership | null;
}

const EMPTY: Replica = {
  log: [],
  abandoned: [],
  unsynced: 0,
  highWatermark: 0,
  stop: null,
  isUnverified: false,
  lostEnd: -1,
  isDelayed: false,
  view: null,
  minIsr: 2,
  leadership: null,
};

/** One state of a partition with three replicas. Each step changes a clone. */
export class World {
  readonly rules: Rules;
  metadata: Metadata;
  replicas: Replica[] = [EMPTY, EMPTY, EMPTY];
  /** The records that some leader has committed with a minimum ISR above 1. Only the invariants read them. */
  committed: Records = [];
  produced = 0;
  operations = 0;
  /** Id of the one broker whose disk has forgotten something; 0 if there is none yet. */
  badDisk = 0;
  /** Whether a leader has committed another record in place of a committed one. */
  hasOverwritten = false;
  /** Whether an eligible follower has truncated below its high watermark. */
  hasTruncatedCommitted = false;
  /** The order of the replicas during the current step: see `ExploredController.handle`. */
  rotation = 0;
  private readonly controller: ExploredController;

  constructor(controller: ExploredController, rules: Rules) {
    this.controller = controller;
    this.rules = rules;
    this.metadata = controller.initial;
  }

  clone(): World {
    const next = new World(this.controller, this.rules);
    next.metadata = this.metadata;
    next.replicas = this.replicas.slice();
    next.committed = this.committed;
    next.produced = this.produced;
    next.operations = this.operations;
    next.badDisk = this.badDisk;
    return next;
  }

  replica(id: number): Replica {
    return this.replicas[id - 1];
  }

  viewOf(id: number): PartitionImage {
    return this.replica(id).view ?? this.metadata.partition;
  }

  /** Returns whether a broker runs, is unfenced, and is in contact with the controller. */
  isServing(id: number): boolean {
    const { stop, isDelayed } = this.replica(id);
    return stop === null && !isDelayed && !this.metadata.fenced.includes(id);
  }

  change(id: number, changes: Partial<Replica>): void {
    this.replicas[id - 1] = Object.assign({ ...this.replica(id) }, changes);
  }

  private changeLeader(id: number, changes: Partial<Leadership>): void {
    this.change(id, { leadership: { ...(this.replica(id).leadership as Leadership), ...changes } });
  }

  // --- the controller

  send(request: Request): void {
    const before = this.metadata.partition;
    this.metadata = this.controller.handle(this.metadata, request, this.rotation);
    if (this.metadata.partition === before) return;
    for (const id of BROKERS) {
      const { stop, isDelayed, view } = this.replica(id);
      if (isDelayed) this.change(id, { view: view ?? before });
      else if (stop === null) this.applyMetadata(id, before);
    }
  }

  applyMetadata(id: number, before: PartitionImage): void {
    const { isr, leader, leaderEpoch } = this.metadata.partition;
    const old = this.replica(id);
    const kept = leaderEpoch === before.leaderEpoch ? old.leadership : null;
    const fetched = BROKERS.map((each) => (kept !== null && isr.includes(each) ? kept.fetched[each - 1] : -1));
    const epochStart = kept?.epochStart ?? old.log.length;
    const leadership = { epochStart, fetched, matched: kept?.matched ?? [-1, -1, -1], proposal: null, restarted: [] };
    this.change(id, {
      view: null,
      minIsr: this.metadata.minIsr,
      isUnverified: old.isUnverified && !isr.includes(id),
      leadership: leader === id && old.lostEnd < 0 ? leadership : null,
    });
    this.advanceHighWatermark(id);
  }

  /** Delivers all requests of the brokers that are not delayed. */
  settle(): void {
    for (let before: Metadata | null = null; before !== this.metadata;) {
      before = this.metadata;
      for (const id of BROKERS) {
        const { stop, isDelayed, lostEnd, minIsr } = this.replica(id);
        if (!isDelayed && minIsr !== this.metadata.minIsr) {
          this.change(id, { minIsr: this.metadata.minIsr });
          this.advanceHighWatermark(id);
        }
        if (stop !== null || isDelayed) continue;
        if (lostEnd >= 0 !== this.isLost(id, id)) this.send({ kind: "assign", id, isLost: lostEnd >= 0 });
        if (this.replica(id).leadership !== null && this.viewOf(id).leaderRecoveryState === RECOVERING)
          this.propose(id, [id]);
        this.deliverProposal(id);
        if (this.isServing(id)) this.heartbeat(id);
      }
    }
  }

  heartbeat(id: number): void {
    const evidence = this.evidenceOf(id);
    const isRepeated = evidence === this.metadata.evidence[id - 1] && this.isServing(id);
    if (!isRepeated || this.metadata.partition.leader === NO_LEADER) this.send({ kind: "heartbeat", id, evidence });
  }

  private evidenceOf(id: number): Evidence {
    const { log, highWatermark, isUnverified, lostEnd: lostEndOffset } = this.replica(id);
    const view = this.viewOf(id);
    if (!this.rules.comparesReplicas) return "never";
    if (!mustReport(view, id, isUnverified)) return "none";
    const end = { lastEpoch: log.at(-1) ?? -1, endOffset: log.length };
    return { leaderEpoch: view.leaderEpoch, ...end, highWatermark, isUnverified, lostEndOffset };
  }

  propose(id: number, proposal: readonly number[]): void {
    this.changeLeader(id, { proposal, restarted: [] });
  }

  deliverProposal(id: number): void {
    const { leadership, view, isDelayed } = this.replica(id);
    // The controller rejects a proposal with an outdated partition epoch.
    if (leadership?.proposal == null || view !== null) return;
    const before = this.metadata.partition;
    this.send({ kind: "alter", isr: leadership.proposal, restarted: leadership.restarted });
    if (this.metadata.partition === before && !isDelayed) this.applyMetadata(id, before);
  }

  private isLost(viewer: number, id: number): boolean {
    return directoryOf(this.viewOf(viewer), id) === DIRECTORY_LOST;
  }

  // --- processes

  stop(id: number, stop: Stop): void {
    // The checkpoint of the high watermark lags, and the worst case is that it shows nothing.
    if (stop === "crash") this.change(id, { highWatermark: 0 });
    else this.change(id, { unsynced: 0 });
    this.change(id, { stop, leadership: null, view: null, isDelayed: false });
    for (const other of BROKERS) this.setMatched(other, id, -1);
  }

  start(id: number, log: Records, { isUnverified, knowsEpoch, isDamaged }: Standing): void {
    const old = this.replica(id);
    this.send({ kind: "register", id, knowsEpoch });
    const highWatermark = log === old.log ? old.highWatermark : 0;
    const lostEnd = Math.max(old.lostEnd, isDamaged ? old.log.length : -1, this.isLost(id, id) ? 0 : -1);
    this.change(id, {
      stop: null,
      log,
      unsynced: 0,
      highWatermark,
      lostEnd,
      isUnverified: isUnverified || old.isUnverified,
    });
    for (const other of BROKERS)
      if (this.replica(other).leadership?.proposal?.includes(id)) this.changeLeader(other, { restarted: [id] });
  }

  // --- replication

  produce(id: number): void {
    const { log, unsynced } = this.replica(id);
    this.produced++;
    this.change(id, { log: [...log, this.viewOf(id).leaderEpoch], unsynced: unsynced + 1 });
  }

  canFetch(id: number): boolean {
    const { leader, leaderEpoch } = this.viewOf(id);
    if (this.replica(id).stop !== null || leader === NO_LEADER || leader === id) return false;
    return this.replica(leader).leadership !== null && this.viewOf(leader).leaderEpoch === leaderEpoch;
  }

  /**
   * Reports a follower's end to its leader. The response has at most `maxRecords`. The follower syncs before the request
   * and after the response, unless it fetches ahead.
   */
  fetch(id: number, maxRecords: number, isAhead = false): void {
    const { leader, leaderEpoch } = this.viewOf(id);
    const { log, lostEnd, highWatermark } = this.replica(id);
    const unsynced = isAhead ? this.replica(id).unsynced : 0;
    this.setMatched(leader, id, -1);
    const source = this.replica(leader);
    const lastEpoch = log.at(-1);
    if (lastEpoch !== undefined) {
      const epochs = epochsOf(source.log);
      epochs.assign(leaderEpoch, (source.leadership as Leadership).epochStart);
      const end = epochs.endOffsetFor(lastEpoch, source.log.length);
      if (end.epoch < lastEpoch || end.endOffset < log.length) {
        const own = { epochs: epochsOf(log), appendEndOffset: log.length } as Log;
        this.onDiverging(id, leader, divergingOffset(own, end.epoch, end.endOffset));
        return;
      }
    }
    if (isAhead) this.setMatched(leader, id, log.length);
    this.onFetch(leader, id, this.rules.countedEnd(log.length, log.length - unsynced));
    const longer = [...log, ...source.log.slice(log.length, log.length + maxRecords)];
    const committed = this.replica(leader).highWatermark;
    this.change(id, {
      log: longer,
      unsynced: isAhead ? unsynced + longer.length - log.length : 0,
      highWatermark: Math.max(highWatermark, Math.min(committed, longer.length)),
      lostEnd: longer.length >= committed && this.isLost(id, id) ? -1 : lostEnd,
    });
  }

  /** Returns the offset up to which a follower's leader takes its word without a fetch; −1 if it does not. */
  matchedEnd(id: number): number {
    return this.replica(this.viewOf(id).leader).leadership?.matched[id - 1] ?? -1;
  }

  reportDurable(id: number): void {
    const { log, unsynced } = this.replica(id);
    this.onFetch(this.viewOf(id).leader, id, this.rules.countedEnd(this.matchedEnd(id), log.length - unsynced));
  }

  private setMatched(leader: number, id: number, offset: number): void {
    const matched = this.replica(leader).leadership?.matched;
    if (matched !== undefined && matched[id - 1] !== offset)
      this.changeLeader(leader, { matched: matched.with(id - 1, offset) });
  }

  private onDiverging(id: number, leader: number, offset: number): void {
    const { log, highWatermark } = this.replica(id);
    const affectsCommitted = this.rules.comparesReplicas && offset < highWatermark;
    const facts = { affectsCommitted, isEligible: isEligible(this.viewOf(id), id) };
    if (divergenceAction({ ...facts, isWitness: false }) === "witness") {
      // A confirmed leader is the worse case, because it resigns for fewer witnesses.
      if (mustResign(this.viewOf(leader), id, true)) {
        this.change(leader, { lostEnd: highWatermark, leadership: null });
        return;
      }
      if (divergenceAction({ ...facts, isWitness: true }) === "wait") return;
    }
    this.hasTruncatedCommitted ||= affectsCommitted && facts.isEligible;
    this.change(id, {
      log: log.slice(0, offset),
      abandoned: log,
      unsynced: 0,
      highWatermark: Math.min(highWatermark, offset),
    });
  }

  private onFetch(leader: number, id: number, offset: number): void {
    const { leadership, highWatermark, isDelayed } = this.replica(leader);
    const { fetched, proposal, epochStart } = leadership as Leadership;
    const { isr, leaderRecoveryState } = this.viewOf(leader);
    const seemsActive = isDelayed || !this.metadata.fenced.includes(id);
    const canJoin = !isr.includes(id) && seemsActive && !this.isLost(leader, id) && leaderRecoveryState !== RECOVERING;
    if (proposal === null && canJoin && hasAllCommitted(offset, highWatermark, epochStart))
      this.propose(leader, [...isr, id]);
    if (this.maximalIsr(leader).includes(id)) this.changeLeader(leader, { fetched: fetched.with(id - 1, offset) });
    this.advanceHighWatermark(leader);
  }

  private maximalIsr(id: number): number[] {
    return [...this.viewOf(id).isr, ...(this.replica(id).leadership?.proposal ?? [])];
  }

  /** The leader syncs its own records as late as possible, which is just before it commits them. */
  private advanceHighWatermark(id: number): void {
    const { log, leadership, highWatermark, unsynced, minIsr } = this.replica(id);
    if (leadership === null) return;
    const maximal = this.maximalIsr(id);
    const followers = BROKERS.filter((each) => each !== id);
    const end = nextHighWatermark({
      highWatermark,
      localEndOffset: log.length,
      isr: this.viewOf(id).isr,
      effectiveMinIsr: minIsr,
      replicas: followers.map((each) => ({
        endOffset: leadership.fetched[each - 1],
        inMaximalIsr: maximal.includes(each),
      })),
      // Safety must not depend on this wait, which times out.
      isJoining: () => false,
    });
    if (end === highWatermark) return;
    this.change(id, { highWatermark: end, unsynced: Math.min(unsynced, log.length - end) });
    if (!startsWith(log, this.committed.slice(0, end))) this.hasOverwritten = true;
    else if (end > this.committed.length && minIsr > 1) this.committed = log.slice(0, end);
  }
}

export function startsWith(log: Records, prefix: Records): boolean {
  return prefix.every((epoch, offset) => log[offset] === epoch);
}

function epochsOf(log: Records): LeaderEpochs {
  const epochs = new LeaderEpochs();
  for (const [offset, epoch] of log.entries()) epochs.assign(epoch, offset);
  return epochs;
}
