import { randomUuid, type Uuid, ZERO_UUID } from "../base/uuid.ts";
import type { DiskCompletion, DiskError, Ports } from "../ports/index.ts";
import { asciiBytes } from "../storage/files/checkpoint-file.ts";
import { checksum } from "../storage/files/checksum.ts";
import type { Log } from "../storage/log.ts";
import type { AwakeClock } from "./awake-clock.ts";
import type { ElectionState } from "./election/election-state.ts";
import type { Quorum } from "./quorum.ts";
import type { RaftLog } from "./raft-log.ts";
import type { RaftOptions, VoterMemory } from "./raft-options.ts";
import type { SnapshotKeeper } from "./snapshots/snapshot-keeper.ts";
import {
  EMPTY_VOTER_RECORD,
  knowsOfLaterRecords,
  VoterFile,
  type VoterFileOwner,
  type VoterRecord,
} from "./voters/voter-file.ts";
import type { VoterSet } from "./voters/voter-set.ts";
import {
  CONDUCT_RULES,
  type Conduct,
  conductOf,
  type FileFacts,
  isAhead,
  isOnlyVoter,
  type LoggedVoters,
  type LogPosition,
  mayStand,
  NO_RECORDS,
  type StandingState,
  startVerdict,
  type VoteFacts,
  type VoterFacts,
  type VoteVerdict,
  voteVerdict,
} from "./voters/voter-verdict.ts";

/** Number of other voters whose directories fit into the voter file. */
const MAX_DIRECTORIES = 8;

/** The part of `RaftNode` that `Standing` uses. */
export interface StandingOwner {
  readonly ports: Ports;
  readonly options: RaftOptions;
  readonly clock: AwakeClock;
  readonly log: Log;
  readonly raftLog: RaftLog;
  readonly quorum: Quorum;
  readonly keeper: SnapshotKeeper;
  readonly isRunning: boolean;
  pollSoon(): void;
  fail(error: DiskError): void;
}

/**
 * Keeps a node that has lost its vote or a part of its log from breaking what it promised. It holds the facts for the
 * rules in voter-verdict.ts.
 *
 * A replaced disk is intact, but has missed what its successor promised. Every majority has a voter
 * that the successor has polled, and that names the new directory. The old one then becomes amnesiac.
 *
 * A restored cluster begins with empty logs too, but must not elect a new disk, whose first records
 * would be those of an empty cluster. So the empty log of a restored node counts as one record of epoch 0.
 */
export class Standing implements VoterFileOwner {
  /** Whether the log is damaged. It is replaced, and set aside, once a leader can send it again. */
  isLogDamaged = false;
  /** Whether the log may be an old copy, and no leader has been seen since. If this node leads, all logs were such. */
  mayHaveGoneBack = false;
  /** Time by which a leader that counts this node as a voter has announced itself, if it can. */
  listensUntilMs: number = Number.POSITIVE_INFINITY;
  private readonly node: StandingOwner;
  private readonly file: VoterFile;
  private readonly memory: VoterMemory;
  /** The record that was found at startup. */
  readonly stored: VoterRecord;
  private election: ElectionState;
  private isBlank: boolean;
  private isAmnesiac: boolean;
  /** End of the records that this node may have acknowledged but lacks; null if it lacks none. */
  private claim: LogPosition | null;
  /** Highest epoch in which this node may have cast a vote that it has forgotten. */
  private votedUpTo: number;
  /** The directories with which other voters have joined, by node id. */
  private directories: Readonly<Record<number, Uuid>>;
  private renewedDiskId: Uuid | undefined;
  private onlyVoterSince: LogPosition | undefined;
  /** The disks whose place this node has taken in this run. A node that its poll did not reach keeps naming them. */
  private readonly supersededDisks = new Set<Uuid>();
  private isSaving = false;

  constructor(node: StandingOwner, memory: VoterMemory) {
    this.memory = memory;
    this.node = node;
    this.file = new VoterFile(node.ports.disk, node.log.parentDirectory, this);
    this.stored = memory.record ?? EMPTY_VOTER_RECORD;
    this.file.durable = this.stored;
    this.election = this.stored.election;
    this.isBlank = this.stored.isBlank;
    this.isAmnesiac = this.stored.isAmnesiac;
    this.claim = this.stored.claim;
    this.votedUpTo = this.stored.votedUpTo;
    this.directories = this.stored.directories ?? {};
    this.renewedDiskId = this.stored.diskId;
  }

  /**
   * The name by which the other voters know this disk. It is the directory's id until the node finds that it may be
   * outdated. It then takes a new one, because a copy of the directory has the same id as its original.
   */
  get diskId(): Uuid {
    return this.renewedDiskId ?? this.node.quorum.local.directoryId;
  }

  get state(): StandingState {
    if (this.isAmnesiac) return "amnesiac";
    if (this.isBlank) return "blank";
    return this.claim === null && !this.isLogDamaged ? "whole" : "short";
  }

  get facts(): VoterFacts {
    const { quorum, raftLog, options, clock } = this.node;
    return {
      local: quorum.local,
      state: this.state,
      voters: quorum.voters,
      isController: options.config.isController,
      isDynamic: raftLog.history.kraftVersion > 0 || options.config.quorumVoters.length === 0,
      hasListened: clock.nowMs() >= this.listensUntilMs,
    };
  }

  get conduct(): Conduct {
    return conductOf(this.facts);
  }

  get rules(): (typeof CONDUCT_RULES)[Conduct] {
    return CONDUCT_RULES[this.conduct];
  }

  get mayStand(): boolean {
    const { history } = this.node.raftLog;
    const offset = history.votersOffset ?? -1;
    return mayStand(this.facts, offset < this.committedOffset ? null : history.votersAt(offset - 1));
  }

  /** The voters in this node's log. A damaged log is not read, so any other log has later ones. */
  get loggedVoters(): LoggedVoters {
    return { end: this.isLogDamaged ? NO_RECORDS : this.ownPosition, voters: this.node.quorum.voters };
  }

  /** The position at which this node became the only voter; null if it is not, or is catching up. */
  get aloneSince(): LogPosition | null {
    const { quorum, raftLog } = this.node;
    if (this.state === "short" || !isOnlyVoter(quorum.voters, quorum.local)) return null;
    // A snapshot hides where the voters' record was, so the voter file keeps the first result.
    const { votersOffset } = raftLog.history;
    const offset = votersOffset === null ? (raftLog.snapshots.latest?.offset ?? 0) : votersOffset + 1;
    return this.onlyVoterSince ?? raftLog.positionAt(offset);
  }

  /** Whether this node knows of records that its log lacks. */
  get lacksRecords(): boolean {
    return this.isLogDamaged || (this.claim !== null && isAhead(this.claim, this.ownPosition));
  }

  /** End of the log that this node answers for, which may be beyond the log that it has. */
  get position(): LogPosition {
    const own = this.ownPosition;
    return this.claim !== null && (this.isLogDamaged || isAhead(this.claim, own)) ? this.claim : own;
  }

  /** End of the log with which this node stands for election. */
  get ownPosition(): LogPosition {
    const { lastFetchedEpoch: epoch, endOffset } = this.node.raftLog;
    return { epoch, offset: endOffset === 0 && this.memory.isRestored === true ? 1 : endOffset };
  }

  /** End of the records that this node may acknowledge, because the voter file has them too. */
  get durableOffset(): number {
    return Math.min(this.node.log.flushedOffset, this.file.durable.endOffset);
  }

  /** End of the records that this node knows to be committed, in this run or an earlier one. */
  get committedOffset(): number {
    const { raftLog } = this.node;
    return Math.min(raftLog.endOffset, Math.max(raftLog.highWatermark, this.file.durable.highWatermark));
  }

  /**
   * Compares the node's files with the voter file. `found` is the content of `quorum-state`, or null
   * if that is damaged. Returns the election state to resume from.
   */
  load(found: ElectionState | null, isLogUsable: boolean): ElectionState {
    const { stored, memory } = this;
    const { log, raftLog } = this.node;
    const hasOtherEpochs =
      stored.epochsChecksum >= 0 &&
      log.logStartOffset <= stored.startOffset &&
      epochsChecksum(log, stored.startOffset, stored.endOffset) !== stored.epochsChecksum;
    const hasOtherEnd =
      stored.endOffset > log.logStartOffset && log.epochs.epochForOffset(stored.endOffset - 1) !== stored.lastEpoch;
    this.isLogDamaged = !isLogUsable || log.damage !== null || hasOtherEpochs || hasOtherEnd;
    const isUnused = found?.epoch === 0 && raftLog.endOffset === 0;
    const raftFiles = found === null || this.isLogDamaged ? "damaged" : isUnused ? "unused" : "intact";
    const state = startVerdict({ voterFile: voterFileState(memory), isCopy: memory.isCopy, raftFiles });
    this.isBlank = state === "blank";
    this.isAmnesiac = state === "amnesiac";
    // Apache Kafka may have changed the voters since the voter file was written.
    this.onlyVoterSince = this.isAmnesiac ? undefined : stored.aloneSince;
    this.mayHaveGoneBack = this.isAmnesiac;
    if (this.isAmnesiac) this.renewedDiskId = randomUuid(this.node.ports.random);
    if (this.isLogDamaged) this.raiseClaim({ epoch: stored.lastEpoch, offset: stored.endOffset });
    this.election = newerElection(stored.election, found);
    // With a stored leader, the node would not notice that nobody can send its log again.
    return this.isLogDamaged ? { ...this.election, leaderId: null } : this.election;
  }

  /** Whether no other node can have what this one has lost. An amnesiac node of a dynamic quorum must ask first. */
  get isAlone(): boolean {
    const { voters, local, isDynamic } = this.facts;
    const mayHaveGrown = isDynamic && (this.isAmnesiac || knowsOfLaterRecords(this.stored));
    return isOnlyVoter(voters, local) && this.stored.voterCount <= 1 && !mayHaveGrown;
  }

  /** Writes the voter file of this run. */
  start(completion: DiskCompletion): void {
    this.file.create(completion);
  }

  stop(): void {
    this.file.close();
  }

  /** Returns what this node thinks of a candidate. One with records shows a blank node that the cluster exists. */
  judge(request: Pick<VoteFacts, "candidateEnd" | "epoch" | "isPreVote">): VoteVerdict {
    const { candidateEnd } = request;
    if (this.isBlank && candidateEnd.offset > 0 && isAhead(candidateEnd, this.ownPosition)) this.forget();
    const { state, position, votedUpTo } = this;
    return voteVerdict({ ...request, state, position, votedUpTo });
  }

  /** Calls `done` once the voter file has `election`. */
  saveElection(election: ElectionState, done: () => void): void {
    this.election = election;
    if (this.isBlank && election.voted !== null) this.isBlank = false;
    else if (this.isBlank && election.leaderId !== null) this.forget();
    this.file.save(done);
  }

  /** Returns the disk id with which a voter has last joined, or ZERO_UUID. */
  knownDirectoryOf(voterId: number): Uuid {
    const isVoter = this.node.quorum.voters.ids.includes(voterId);
    return isVoter && !this.isAmnesiac ? (this.directories[voterId] ?? ZERO_UUID) : ZERO_UUID;
  }

  /**
   * Records the disk id that a voter has named in a poll, unless a dynamic quorum has it in its log. Calls `done` once
   * the voter file has it.
   */
  noteDirectory(
    voterId: number,
    directoryId: Uuid,
    done: () => void,
    voters: VoterSet = this.node.quorum.voters,
  ): void {
    const known = Object.entries({ ...this.directories, [voterId]: directoryId }).filter(
      ([id, directory]) => directory !== ZERO_UUID && (voters.find(Number(id))?.directoryId ?? directory) !== directory,
    );
    this.directories = Object.fromEntries(known.slice(0, MAX_DIRECTORIES));
    if (this.file.durable.directories?.[voterId] === this.directories[voterId]) done();
    else this.file.save(done);
  }

  /** Called with the directory that another voter knows for this node. Returns whether this one is outdated. */
  onKnownAs(directoryId: Uuid): boolean {
    const { quorum, clock, ports, log } = this.node;
    if (directoryId === ZERO_UUID || directoryId === this.diskId || this.isAmnesiac) return false;
    if (!quorum.voters.isVoter(quorum.local) || this.supersededDisks.has(directoryId)) return false;
    this.supersededDisks.add(directoryId);
    if (!this.isBlank) {
      this.renewedDiskId = randomUuid(ports.random);
      const message =
        "This node has run with another disk since it last used this one, so its metadata and votes are outdated.";
      ports.logger.warn(message, { path: log.parentDirectory, laterDirectoryId: directoryId });
    }
    this.forget();
    const { name, epoch, leaderId } = quorum.state;
    if (name === "leader") quorum.becomeResigned(clock.nowMs());
    else if (name === "prospective" || name === "candidate") quorum.becomeUnattached(epoch, leaderId, clock.nowMs());
    this.save();
    return true;
  }

  /** Called when the only voter learns of other voters, from a log that reaches `end`. */
  onOtherVoters(end: LogPosition): void {
    if (this.isAmnesiac && !isAhead(end, this.position)) return;
    this.forget();
    // After a restart, the claim keeps the node from leading until somebody has named the voters again.
    this.raiseClaim(end);
    this.save();
  }

  /** Makes the next start set this node's logs aside, and follow a log that reaches `end`. */
  giveUpHistory(end: LogPosition): void {
    this.file.saveNow({ ...this.currentRecord(), rejoinAt: end });
  }

  private forget(): void {
    const { ports, raftLog } = this.node;
    // An initial voter that is formatted again has the id of its former directory.
    if (this.isBlank && raftLog.history.kraftVersion > 0) this.renewedDiskId = randomUuid(ports.random);
    this.isBlank = false;
    this.isAmnesiac = true;
    this.node.pollSoon();
  }

  /**
   * Called when enough other voters have answered. This node has promised nothing beyond the longest
   * of their logs, and has not voted after the highest of their epochs.
   */
  onPolled(longest: LogPosition, epoch: number): void {
    this.isAmnesiac = false;
    this.votedUpTo = Math.max(this.votedUpTo, epoch);
    this.raiseClaim(longest);
    this.save();
  }

  private raiseClaim(position: LogPosition): void {
    if (this.claim === null || isAhead(position, this.claim)) this.claim = position;
  }

  /** Called after a fetch. A leader that knows its high watermark has everything that was committed. */
  onFetched(leaderHighWatermark: number): void {
    if (leaderHighWatermark > 0) this.mayHaveGoneBack = false;
    if (this.state === "whole" || leaderHighWatermark <= 0 || this.durableOffset < leaderHighWatermark) return;
    // A broker has no promises to keep.
    if (this.conduct === "follow") this.isAmnesiac = false;
    if (!this.isAmnesiac) this.becomeWhole();
  }

  private becomeWhole(): void {
    this.claim = null;
    this.save();
  }

  /** Saves the end of the log once it is synced. Called at the end of a turn. */
  poll(): void {
    const { log, raftLog } = this.node;
    if (this.isLogDamaged) return;
    if (this.isBlank && raftLog.endOffset > 0) this.forget();
    const isSynced = this.durableOffset === raftLog.endOffset;
    if (this.claim !== null && !this.isAmnesiac && isSynced && this.position !== this.claim) this.becomeWhole();
    if (this.isSaving || log.flushedOffset <= this.file.durable.endOffset) return;
    this.isSaving = true;
    this.file.save(() => {
      this.isSaving = false;
      this.node.pollSoon();
    });
  }

  private save(): void {
    this.file.save(() => this.node.pollSoon());
  }

  /**
   * Called before the log is cut at `offset`, because a shorter log would look like a loss. Returns
   * false if the disk failed, in which case the log must keep its length.
   */
  beforeTruncation(offset: number): boolean {
    const highWatermark = Math.min(offset, this.committedOffset);
    const record = {
      ...this.currentRecord(),
      ...this.describeLog(Math.min(offset, this.durableOffset)),
      highWatermark,
    };
    this.file.saveNow(record);
    return this.file.durable === record;
  }

  /** Sets the damaged log aside, so that it can be fetched again from the latest snapshot on. */
  replaceDamagedLog(): void {
    const { log, keeper } = this.node;
    const { highWatermark } = this.node.raftLog;
    this.file.saveNow({ ...this.currentRecord(), ...this.describeLog(0), highWatermark });
    this.isLogDamaged = false;
    keeper.restartLog();
    log.clearDamage();
  }

  currentRecord(): VoterRecord {
    const { election, isBlank, isAmnesiac, claim, votedUpTo, directories, stored } = this;
    const { log, keeper, quorum, raftLog } = this.node;
    const diskId = this.renewedDiskId;
    const standing = { election, isBlank, isAmnesiac, claim, votedUpTo, diskId, directories, isTrusted: false };
    if (this.isLogDamaged) return { ...stored, ...standing };
    // Until the node has joined, it has not read the voters in its log.
    if (this.node.isRunning) this.onlyVoterSince = this.aloneSince ?? undefined;
    const hasReadAll = this.node.isRunning && this.state === "whole";
    const known = Math.max(raftLog.highWatermark, this.file.durable.highWatermark);
    // A loaded log counts as unsynced until it has been synced again, but its promises still hold.
    const promised = Math.min(this.file.durable.endOffset, log.logEndOffset);
    return {
      ...standing,
      isDynamic: raftLog.history.kraftVersion > 0 || (hasReadAll ? undefined : stored.isDynamic),
      aloneSince: this.onlyVoterSince,
      ...this.describeLog(Math.max(log.flushedOffset, promised)),
      highWatermark: Math.min(known, raftLog.endOffset),
      snapshotOffset: keeper.latestStamp?.offset ?? -1,
      snapshotTimestamp: keeper.latestStamp?.timestamp ?? -1,
      // Until the node has joined, its configs may have the wrong voters.
      voterCount: this.node.isRunning
        ? quorum.voters.size || stored.voterCount
        : stored.voterCount || quorum.voters.size,
    };
  }

  private describeLog(
    endOffset: number,
  ): Pick<VoterRecord, "startOffset" | "endOffset" | "lastEpoch" | "epochsChecksum"> {
    const { log, raftLog } = this.node;
    const startOffset = log.logStartOffset;
    const lastEpoch = raftLog.positionAt(endOffset).epoch;
    return { startOffset, endOffset, lastEpoch, epochsChecksum: epochsChecksum(log, startOffset, endOffset) };
  }

  onVoterFileFailed(error: DiskError): void {
    this.node.fail(error);
  }
}

function voterFileState({ record, wasListed }: VoterMemory): FileFacts["voterFile"] {
  if (record === null) return wasListed ? "lost" : "none";
  if (record.isAmnesiac) return "amnesiac";
  if (record.isBlank) return "blank";
  return record.isTrusted ? "trusted" : "intact";
}

function epochsChecksum(log: Log, after: number, end: number): number {
  const entries = log.epochs.entries.filter(({ startOffset }) => startOffset > after && startOffset < end);
  return checksum(asciiBytes(entries.map(({ epoch, startOffset }) => `${epoch} ${startOffset}`).join(" ")));
}

/** The two files are written at the same time, so either may be ahead. Only the first has a checksum. */
function newerElection(checked: ElectionState, found: ElectionState | null): ElectionState {
  if (found === null || found.epoch < checked.epoch) return checked;
  return found.epoch > checked.epoch ? found : { ...checked, voted: checked.voted ?? found.voted };
}
