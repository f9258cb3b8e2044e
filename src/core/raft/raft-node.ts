import { assert } from "../base/assert.ts";
import { DiskError, type NodeAddress, type Ports, type Timer, type TimerTask, type TurnTask } from "../ports/index.ts";
import { encodeMetadataRecord, type MetadataRecord } from "../protocol/metadata-records.ts";
import type { Log } from "../storage/log.ts";
import type { LogListener } from "../storage/log-listener.ts";
import { StorageError } from "../storage/storage-error.ts";
import { AwakeClock } from "./awake-clock.ts";
import { kraftVersionRecord, leaderChangeRecord, votersRecord } from "./control-records.ts";
import { describeLogDamage, lastCopyDamaged } from "./damaged-log.ts";
import { DurableElection } from "./election/durable-election.ts";
import type { ElectionState } from "./election/election-state.ts";
import { Elections } from "./election/elections.ts";
import { FetchContacts } from "./fetch-contacts.ts";
import { FetchService } from "./fetch-service.ts";
import { FollowerFetch } from "./follower-fetch.ts";
import { livenessTimes } from "./liveness-times.ts";
import { MajorityGate } from "./majority-gate.ts";
import { type Ending, type Peer, Peers, type PeersListener } from "./peers.ts";
import { Quorum } from "./quorum.ts";
import { QuorumContact } from "./quorum-contact.ts";
import { QuorumPeers } from "./quorum-peers.ts";
import { QuorumReporter } from "./quorum-reporter.ts";
import type { RaftListener } from "./raft-listener.ts";
import { RaftLog, type RaftLogOwner } from "./raft-log.ts";
import { localEndpoints, quorumTimeouts, type RaftOptions, staticVoters } from "./raft-options.ts";
import type { RaftRequest } from "./raft-request.ts";
import { RelayPolls } from "./relay/relay-polls.ts";
import { RelayRoutes } from "./relay/relay-routes.ts";
import { serveRaft } from "./serve.ts";
import { SnapshotKeeper } from "./snapshots/snapshot-keeper.ts";
import type { SnapshotContent } from "./snapshots/snapshot-reader.ts";
import { isBootstrapSnapshot, type SnapshotId, SnapshotStore } from "./snapshots/snapshot-store.ts";
import { Standing } from "./standing.ts";
import { CallerCheck } from "./voters/caller-check.ts";
import { QuorumAdmission } from "./voters/quorum-admission.ts";
import { VoterChanges } from "./voters/voter-changes.ts";
import { VoterHistory } from "./voters/voter-history.ts";
import { VoterPoll } from "./voters/voter-poll.ts";
import { VoterReports } from "./voters/voter-reports.ts";
import { KRAFT_VERSIONS, needsUpdate, type Voter, type VoterSet } from "./voters/voter-set.ts";
import { ownVoterView, type VoterViewField } from "./voters/voter-view.ts";

export interface RaftStopListener {
  onRaftStopped(): void;
}

const MAX_HANDOVER_MS = 1500;
/** Minimum delay before connecting to a wrong address again, in ms. Each attempt may cost a login. */
const MISDIRECTED_BACKOFF_MS = 100;
const MAX_REQUESTS_BEFORE_READY = 10_000;
/** Maximum number of state changes that expired timeouts can cause in one event loop turn. */
const MAX_TICKS = 4;

/**
 * One node of the quorum that replicates the metadata log (Kafka: KafkaRaftClient). It handles the
 * I/O for the state machine in `Quorum`. Requests, responses and timers change the state
 * immediately. The work that results from the new state is done at the end of the event loop turn
 * (`onTurnEnd`), after all received data has been read. Nothing that depends on an election state
 * is sent before that state is durable.
 */
export class RaftNode implements LogListener, TimerTask, TurnTask, PeersListener, RaftLogOwner {
  readonly log: Log;
  readonly raftLog: RaftLog;
  readonly ports: Ports;
  readonly options: RaftOptions;
  readonly nodeId: number;
  readonly clock: AwakeClock;
  readonly quorum: Quorum;
  readonly history: VoterHistory;
  readonly snapshots: SnapshotStore;
  readonly peers: QuorumPeers;
  readonly election: DurableElection;
  readonly standing: Standing;
  readonly keeper: SnapshotKeeper;
  readonly voterChanges: VoterChanges;
  readonly fetches: FetchService;
  readonly reports: VoterReports = new VoterReports(this);
  /** Holds back leader-only responses until a majority of the voters is in contact. */
  readonly gate: MajorityGate;
  readonly contact: QuorumContact;
  readonly localVoter: Voter;
  readonly requestTimeoutMs: number;
  readonly retryBackoffMs: number;
  readonly listener: RaftListener;
  private readonly elections: Elections;
  readonly voterPoll: VoterPoll;
  private readonly follower: FollowerFetch;
  private readonly reporter: QuorumReporter;
  private phase: "new" | "loading" | "running" | "stopped" = "new";
  /** Requests that arrived while the log was loading. */
  private earlyRequests: RaftRequest[] = [];
  readonly callers: CallerCheck = new CallerCheck(this);
  readonly relayPolls: RelayPolls = new RelayPolls(this);
  readonly relayRoutes: RelayRoutes = new RelayRoutes(this);
  private admission: QuorumAdmission | null = null;
  private timer: Timer | null = null;
  private timerAtMs = 0;
  private isPollScheduled = false;
  private stopListener: RaftStopListener | null = null;
  private stopAtMs: number = Number.POSITIVE_INFINITY;

  constructor(ports: Ports, options: RaftOptions, log: Log, listener: RaftListener) {
    const { config } = options;
    this.log = log;
    this.ports = ports;
    this.options = options;
    this.listener = listener;
    this.nodeId = config.nodeId;
    this.clock = new AwakeClock(ports);
    const listenerName = config.controllerListenerNames[0] ?? "CONTROLLER";
    this.requestTimeoutMs = config.number("controller.quorum.request.timeout.ms");
    this.retryBackoffMs = Math.max(1, config.number("controller.quorum.retry.backoff.ms"));
    this.history = new VoterHistory(staticVoters(config, listenerName));
    this.localVoter = {
      id: config.nodeId,
      directoryId: log.directoryId,
      endpoints: localEndpoints(config),
      kraftVersions: KRAFT_VERSIONS,
    };
    const times = quorumTimeouts(config);
    this.quorum = new Quorum(
      { id: config.nodeId, directoryId: log.directoryId },
      times,
      ports.random,
      () => this.history.voters,
      (id) => this.history.voters.endpointsOf(id),
    );
    this.snapshots = new SnapshotStore(ports, log.directory);
    this.raftLog = new RaftLog(ports, log, this.history, this.snapshots, this);
    const toPeers = { ...ports, network: this.relayRoutes };
    const peers = new Peers(toPeers, `raft-client-${config.nodeId}`, this.requestTimeoutMs, this);
    this.peers = new QuorumPeers(this.quorum, this.history, this.localVoter, listenerName, peers);
    this.standing = new Standing(this, options.memory);
    this.quorum.mayStand = () => this.standing.mayStand;
    this.election = new DurableElection(this);
    this.voterPoll = new VoterPoll(this);
    this.voterChanges = new VoterChanges(this);
    this.elections = new Elections(this);
    this.follower = new FollowerFetch(this, times.fetchTimeoutMs);
    const fetchContacts = new FetchContacts(ports);
    this.contact = new QuorumContact(
      ports,
      this.quorum,
      fetchContacts,
      listener,
      livenessTimes(options.config).isolatedMs,
    );
    this.gate = new MajorityGate(this.quorum, this.clock, times.responseTimeoutMs ?? times.fetchTimeoutMs);
    this.fetches = new FetchService(this, fetchContacts);
    this.reporter = new QuorumReporter(this, listener);
    this.keeper = new SnapshotKeeper(ports, config, log, this.snapshots, this.history, (error) => this.fail(error));
  }

  get isRunning(): boolean {
    return this.phase === "running";
  }

  get isLeader(): boolean {
    return this.quorum.isLeader;
  }

  /** Current leader; null if it is unknown or has resigned. */
  get leaderId(): number | null {
    const { state } = this.quorum;
    return state.name === "resigned" ? null : state.leaderId;
  }

  /** Leader of the current epoch, even if it has resigned; null if none is known. */
  get epochLeaderId(): number | null {
    return this.quorum.state.leaderId;
  }

  /** Whether a leader is known and its connection has not broken. */
  get hasLeader(): boolean {
    const { state } = this.quorum;
    return state.name === "leader" || (state.name === "follower" && !state.hasLostLeader);
  }

  get leaderEndpoint(): NodeAddress | null {
    const { leaderId: nodeId } = this;
    const endpoint = this.peers.leaderEndpoint();
    return nodeId === null || endpoint === null ? null : { nodeId, host: endpoint.host, port: endpoint.port };
  }

  get epoch(): number {
    return this.election.epoch;
  }

  /** End offset of the committed records (exclusive); 0 if unknown. */
  get highWatermark(): number {
    return this.raftLog.highWatermark;
  }

  get kraftVersion(): number {
    return this.history.kraftVersion;
  }

  get voterView(): VoterViewField | null {
    return ownVoterView(this);
  }

  voterIds(): readonly number[] {
    return this.history.voters.ids;
  }

  /** End offset of the log (exclusive), including uncommitted records. */
  get logEndOffset(): number {
    return this.log.appendEndOffset;
  }

  /** Total size of the batches delivered since the latest snapshot, in bytes. */
  get bytesSinceSnapshot(): number {
    return this.reporter.bytesSinceSnapshot;
  }

  // ---- Start and stop

  /**
   * Reads the snapshots and `quorum-state`, scans the log over several turns of the event loop, and
   * then joins the quorum. Throws StorageError and DiskError.
   */
  start(): void {
    assert(this.phase === "new", "raft must be started only once");
    this.phase = "loading";
    this.log.setListener(this);
    const { log, standing } = this;
    const { record } = this.options.memory;
    const content = this.keeper.loadNewest({
      offset: record?.snapshotOffset ?? -1,
      timestamp: record?.snapshotTimestamp ?? -1,
    });
    const from = content?.id.offset ?? 0;
    this.raftLog.highWatermark = from;
    const stored = this.election.load(log.logStartOffset <= from);
    if (standing.isLogDamaged) this.reportDamagedLog(from);
    this.admission = new QuorumAdmission(this, (problem) => {
      if (problem === null) this.joinQuorum(stored, content);
      else this.onRaftLogFailed(new StorageError("UNUSABLE", log.directory, problem));
    });
    let waiting = 2;
    const onDone = (error: DiskError | null): void => {
      if (this.phase !== "loading") return;
      if (error !== null) this.fail(error);
      else if (--waiting === 0) this.admission?.check();
    };
    // This also syncs the name of the log's directory, which may be new.
    standing.start({ onDiskDone: onDone });
    const scanned = {
      onLogScanned: (flaw: string | null) => onDone(flaw === null ? null : new DiskError("EIO", log.directory, flaw)),
    };
    if (standing.isLogDamaged) onDone(null);
    else this.raftLog.scan(from, scanned);
  }

  /** Throws StorageError if no other node can replace the log. */
  private reportDamagedLog(snapshotOffset: number): void {
    const { log, ports, standing } = this;
    if (standing.isAlone) throw lastCopyDamaged(log, snapshotOffset);
    const message = "The metadata log is damaged; this node cannot lead the quorum until it has fetched the log again.";
    ports.logger.error(message, { path: log.directory, detail: describeLogDamage(log, snapshotOffset) });
  }

  onStranded(): void {
    if (this.standing.isLogDamaged) this.fail(lastCopyDamaged(this.log, this.snapshots.latest?.offset ?? 0));
  }

  private joinQuorum(stored: ElectionState, content: SnapshotContent | null): void {
    this.phase = "running";
    // A leader announces itself to a silent voter twice within the fetch timeout.
    this.standing.listensUntilMs = this.clock.nowMs() + this.quorum.times.fetchTimeoutMs;
    // The former leader may now lead a history of its own, and the broker would register there at once.
    const isLeaderDoubtful = this.history.kraftVersion > 0 && stored.leaderId !== this.nodeId;
    const election = isLeaderDoubtful ? { ...stored, leaderId: null } : stored;
    this.quorum.initialize(election, this.raftLog.lastFetchedEpoch, this.clock.nowMs());
    if (content !== null && !isBootstrapSnapshot(content.id)) this.deliverSnapshot(content);
    if (!this.isRunning) return;
    this.ports.logger.info("Joining the metadata quorum.", {
      state: this.quorum.state.name,
      epoch: this.quorum.epoch,
      logEndOffset: this.log.appendEndOffset,
      voters: this.voterIds().join(","),
    });
    this.election.storeChanges();
    const earlyRequests = this.earlyRequests;
    this.earlyRequests = [];
    for (const request of earlyRequests) this.handle(request);
    this.pollSoon();
  }

  private deliverSnapshot(content: SnapshotContent): void {
    this.log.setHighWatermark(Math.min(this.highWatermark, this.log.appendEndOffset));
    this.reporter.loadSnapshot(content);
  }

  /** Replaces the log with a downloaded snapshot. */
  adoptSnapshot(id: SnapshotId): void {
    if (this.phase === "running") this.standing.beforeTruncation(Math.min(id.offset, this.log.logStartOffset));
    const content = this.phase === "running" ? this.keeper.adopt(id, this.highWatermark) : null;
    if (content !== null) {
      this.raftLog.highWatermark = id.offset;
      this.deliverSnapshot(content);
    }
    this.pollSoon();
  }

  /** Stops this node. A leader first hands over its leadership, which takes up to 1.5 s. */
  shutdown(listener: RaftStopListener): void {
    this.stopListener = listener;
    const now = this.clock.nowMs();
    this.stopAtMs = now;
    if (this.admission?.isWaiting) this.stop();
    if (this.phase === "running" && this.isLeader && this.history.voters.size > 1) {
      const { state } = this.quorum;
      if (state.name === "leader" && state.hasSuccessor(now)) this.stopAtMs = now + MAX_HANDOVER_MS;
      this.quorum.becomeResigned(now);
      this.election.storeChanges();
    }
    if (this.phase === "stopped") this.ports.loop.atTurnEnd({ onTurnEnd: () => listener.onRaftStopped() });
    else this.pollSoon();
  }

  /** Hands over the leadership, if this node has it and another voter can take it. */
  resign(): void {
    const { state } = this.quorum;
    const now = this.clock.nowMs();
    if (this.phase !== "running" || state.name !== "leader") return;
    if (state.followers.size === 0 || !state.hasSuccessor(now)) return;
    this.quorum.becomeResigned(now);
    this.pollSoon();
  }

  /** Stops immediately, as if the process were killed. */
  stop(): void {
    if (this.phase === "stopped") return;
    this.phase = "stopped";
    this.timer?.cancel();
    this.timer = null;
    this.admission?.stop();
    this.keeper.stop();
    this.election.stop();
    this.standing.stop();
    this.follower.stop();
    this.fetches.stop();
    this.voterChanges.abort();
    this.earlyRequests = [];
    this.peers.close();
    this.relayPolls.setVoters([]);
    this.relayRoutes.stop();
    if (this.log.listener === this) this.log.setListener(null);
  }

  fail(error: Error): void {
    if (this.phase === "stopped") return;
    this.ports.logger.error("The metadata quorum failed on this node.", { error: error.message });
    this.stop();
    this.listener.onRaftFailed(error);
  }

  // ---- Requests

  handle(request: RaftRequest): void {
    if (this.phase === "loading" || this.phase === "new") {
      if (this.earlyRequests.length < MAX_REQUESTS_BEFORE_READY) this.earlyRequests.push(request);
      return;
    }
    if (this.phase === "stopped") return;
    this.ports.observer?.onRaftRequest?.(request);
    serveRaft(this, request);
    this.pollSoon();
  }

  // ---- End of an event loop turn

  pollSoon(): void {
    if (this.isPollScheduled || this.phase !== "running") return;
    this.isPollScheduled = true;
    this.ports.loop.atTurnEnd(this);
  }

  onTimer(): void {
    this.timer = null;
    this.pollSoon();
  }

  onTurnEnd(): void {
    this.isPollScheduled = false;
    if (this.phase !== "running") return;
    const now = this.clock.nowMs();
    const pollAtMs = this.voterPoll.poll(now);
    if (this.phase !== "running") return;
    this.standing.poll();
    this.resignIfUnreachable(now);
    this.changeState(now);
    if (this.phase !== "running") return;
    this.advanceHighWatermark();
    const deadlines = [
      this.elections.poll(now),
      this.follower.poll(now),
      this.fetches.poll(now),
      this.voterChanges.poll(now),
      this.quorum.deadlineMs,
      pollAtMs,
      this.stopAtMs,
    ];
    this.reporter.notifyListener();
    this.gate.poll(now);
    if (this.phase !== "running") return;
    if (this.stopListener !== null && this.mayStop(now)) {
      const { stopListener } = this;
      this.stop();
      stopListener.onRaftStopped();
      return;
    }
    this.schedule(Math.min(...deadlines), now);
  }

  /** No broker can use an unreachable leader. It leads only until another voter has its whole log, and so can win. */
  private resignIfUnreachable(now: number): void {
    const { state } = this.quorum;
    if (this.relayPolls.isActive && state.name === "leader" && state.hasFollowerAt(this.logEndOffset, now))
      this.resign();
  }

  private mayStop(now: number): boolean {
    const { state } = this.quorum;
    if (now >= this.stopAtMs) return true;
    return state.name !== "resigned" && this.election.isSettled;
  }

  private schedule(atMs: number, now: number): void {
    if (atMs === Number.POSITIVE_INFINITY) return;
    if (this.timer !== null) {
      if (this.timerAtMs <= atMs) return;
      this.timer.cancel();
    }
    this.timerAtMs = atMs;
    this.timer = this.ports.timers.schedule(Math.max(1, atMs - now), this);
  }

  private changeState(now: number): void {
    const { quorum } = this;
    this.election.storeChanges();
    for (let i = 0; i < MAX_TICKS; i++) {
      if (this.stopListener !== null && quorum.state.name !== "leader") break;
      const before = quorum.state;
      if (this.election.isDurable) quorum.onOwnVoteDurable();
      if (before.name === "candidate" && before.election.isWon && this.election.isDurable) this.startLeading(now);
      else quorum.tick(now);
      this.election.storeChanges();
      if (quorum.state === before || this.phase !== "running") break;
    }
  }

  private startLeading(now: number): void {
    const { quorum, history } = this;
    const leader = quorum.becomeLeader(this.log.appendEndOffset, now);
    this.contact.onLeading();
    const records = [leaderChangeRecord(this.nodeId, leader.voters.ids, leader.grantingVoters)];
    if (history.kraftVersion > 0) {
      const neverLogged = (history.votersOffset ?? -1) < 0;
      if (neverLogged || needsUpdate(history.voters, this.localVoter)) {
        records.push(kraftVersionRecord(history.kraftVersion), votersRecord(history.voters.with(this.localVoter)));
      }
    }
    this.ports.logger.info("This node is now the metadata quorum leader.", {
      epoch: leader.epoch,
      epochStartOffset: leader.epochStartOffset,
    });
    this.raftLog.appendControl(records, leader.epoch);
  }

  /** Advances the high watermark if this node leads. */
  private advanceHighWatermark(): void {
    const { state } = this.quorum;
    if (state.name === "leader") {
      state.localEndOffset = this.standing.durableOffset;
      if (state.advanceHighWatermark()) this.onHighWatermark(state.highWatermark);
    }
  }

  /** Marks all records below `offset` as committed. */
  onHighWatermark(offset: number): void {
    if (!this.raftLog.advanceHighWatermark(offset)) return;
    this.fetches.onHighWatermark();
    this.voterChanges.onHighWatermark(this.highWatermark);
    this.pollSoon();
  }

  onLeadershipLost(): void {
    this.voterChanges.abort();
    this.fetches.completeAll();
  }

  // ---- The log

  /**
   * Appends the records as one batch. Returns the offset of the last record, or null if this node
   * is not the leader of `epoch` or the batch exceeds 8 MiB.
   */
  propose(
    records: readonly MetadataRecord[],
    epoch: number,
    encoded: readonly Uint8Array[] = records.map(encodeMetadataRecord),
  ): number | null {
    const { state } = this.quorum;
    if (this.phase !== "running" || state.name !== "leader" || state.epoch !== epoch) return null;
    if (records.length === 0) return this.log.appendEndOffset - 1;
    return this.raftLog.appendRecords(encoded, epoch);
  }

  onAppended(): void {
    this.fetches.onAppended();
    this.pollSoon();
  }

  onVoters(voters: VoterSet): void {
    const { state } = this.quorum;
    if (state.name !== "leader") return;
    if (state.followers.size === 0) this.contact.onLeading();
    state.setVoters(voters, this.clock.nowMs());
  }

  onRaftLogFailed(error: Error): void {
    this.fail(error);
  }

  onLogWritten(): void {}

  onLogFlushed(): void {
    this.pollSoon();
  }

  onLogFailed(error: DiskError): void {
    this.fail(error);
  }

  onLogDamaged(): void {
    const { log } = this;
    const detail = log.damage?.detail ?? log.holes.all[0]?.detail;
    const message = `The metadata log is damaged: ${detail}. Start this node again, and it fetches the log from the other controllers.`;
    this.fail(new StorageError("DAMAGED", log.directory, message));
  }

  onLogHole(): void {
    this.keeper.repair.onHole();
  }

  // ---- Snapshots

  /**
   * Writes a snapshot of all records below `offset`, which must be committed and at the end of a
   * batch. Writing takes several turns of the event loop. Then retention removes old snapshots and
   * the part of the log that they cover. Returns false if this snapshot already exists, another
   * snapshot is being written, or `offset` is not committed.
   */
  writeSnapshot(records: Iterable<MetadataRecord>, offset: number, epoch: number, timestampMs: number): boolean {
    if (this.phase !== "running" || offset > this.highWatermark) return false;
    if (!this.keeper.write(records, { offset, epoch }, timestampMs)) return false;
    this.reporter.onSnapshot();
    return true;
  }

  // ---- Connections

  onPeerOpen(): void {
    this.pollSoon();
  }

  onPeerData(peer: Peer): void {
    this.follower.onPeerData(peer, this.clock.nowMs());
  }

  onPeerClosed(peer: Peer, ending: Ending): void {
    if (this.phase !== "running") return;
    const now = this.clock.nowMs();
    peer.backOff(now + this.retryBackoffMs);
    if (ending === "misdirected") peer.backOff(now + MISDIRECTED_BACKOFF_MS);
    if (ending !== "silent") {
      const voterId = this.peers.voterIdOf(peer);
      if (voterId >= 0) {
        this.quorum.onUnreachable(voterId, now);
        // A voter whose address another node has taken may run elsewhere.
        if (ending !== "misdirected") this.contact.onVoterDown(voterId);
        if (ending === "closed") this.contact.onVoterClosed(voterId);
      }
      this.follower.onPeerGone(peer, now);
    }
    this.pollSoon();
  }
}
