import { assert } from "../../base/assert.ts";
import { awakeMs } from "../../base/awake-time.ts";
import { contain, fatal, fatalWorkOf } from "../../base/containment.ts";
import type { Ports, TimerTask } from "../../ports/index.ts";
import { errorResponse } from "../../protocol/error-response.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { encodeMetadataRecord, type MetadataRecord } from "../../protocol/metadata-records.ts";
import { ProtocolError } from "../../protocol/protocol-error.ts";
import type { MetadataImage } from "../image.ts";
import { notesFor } from "../undo-records.ts";
import { activationRecords, isFromBackup } from "./activation.ts";
import { BrokerSessions } from "./broker-sessions.ts";
import { fenceBrokers } from "./brokers.ts";
import { electUncleanLeaders, rebalanceLeaders } from "./elections.ts";
import type { ControllerRequest, HandlerDecision, HandlerScope } from "./handler.ts";
import { UNLIMITED } from "./mutation-quota.ts";
import type { ControllerLog, ControllerOptions } from "./options.ts";
import { skipProducerIds } from "./producer-ids.ts";
import { ControllerState } from "./state.ts";

/**
 * Maximum number of records that one user request may generate. These records are written as one
 * batch.
 */
const MAX_RECORDS_PER_REQUEST = 20_000;
/** Maximum size of the notes for `holdfast undo` in that batch, in bytes. */
const MAX_NOTE_BYTES = 6_000_000;
/**
 * Maximum number of records to encode and replay in one turn of the event loop. Handling more could
 * block a busy node for so long that the quorum elects another leader.
 */
const RECORDS_PER_TURN = 500;
const TURN_MS = 8;
/** Number of records to process between checks of the clock. */
const CHECK_EVERY = 32;
/** Time for which a cluster that was restored from a backup hands partitions to their preferred leaders, in ms. */
const SPREAD_MS = 300_000;
const TOO_MANY_CHANGES = "The request changes too much at once. Split it into several requests.";

export interface Activation {
  readonly bootstrap: readonly MetadataRecord[];
  readonly inTransaction: boolean;
  /** Whether the cluster was started from a copy of its directories, so that it may have forgotten what it did later. */
  readonly mayHaveGoneBack?: boolean;
}

/**
 * The active controller (Kafka: QuorumController). It handles requests, appends the resulting
 * records to the metadata log, and responds once they are committed. A handler sees the state
 * including uncommitted records, and returns records and a response without changing anything. Only
 * `replay` changes the state, immediately after the append. When this node stops leading, the state
 * is discarded. The next activation starts from the committed image.
 */
export class Controller implements TimerTask {
  private readonly ports: Ports;
  private readonly options: ControllerOptions;
  private readonly log: ControllerLog;
  private scope: HandlerScope | null = null;
  private epoch = -1;
  /** Last offset appended since the activation, or the image's offset if there is none. */
  private lastOffset = -1;
  private committedOffset = -1;
  /** Responses that are waiting for a commit, in offset order. */
  private waiting: WaitingReply[] = [];
  /**
   * The task whose records are being written, which can take several turns of the event loop. No
   * other task starts until this one finishes, because the state may reflect only some of its
   * records.
   */
  private work: Work | null = null;
  /** Tasks that are waiting for `work` to finish. */
  private queuedWork: Work[] = [];
  private isWorking = false;
  private nextRebalanceMs = 0;
  private spreadUntilMs = 0;
  private nextUncleanElectionMs = 0;
  private nextNoOpMs = 0;

  constructor(ports: Ports, options: ControllerOptions, log: ControllerLog) {
    this.ports = ports;
    this.options = options;
    this.log = log;
  }

  get active(): boolean {
    return this.scope !== null;
  }

  /**
   * Activates the controller. Called once this node leads the quorum and `image` contains
   * everything that earlier leaders appended. If the log contains no metadata.version, first writes
   * the records from bootstrap.checkpoint (see bootstrap.ts). Aborts any metadata transaction that
   * an earlier controller left open (see `MetadataLoader.inTransaction`).
   */
  activate(image: MetadataImage, epoch: number, activation: Activation): void {
    assert(this.scope === null, "the controller is already active");
    const state = new ControllerState(image);
    state.evidence.isClusterCopy = activation.mayHaveGoneBack === true;
    const sessions = new BrokerSessions(this.ports, this.options.sessionTimeoutMs);
    for (const broker of state.brokers.values()) {
      sessions.activate(broker);
      state.evidence.expect(broker.id);
    }
    this.scope = { ports: this.ports, options: this.options, state, sessions, nextOffset: () => this.nextOffset() };
    this.epoch = epoch;
    this.lastOffset = image.offset;
    this.committedOffset = image.offset;
    const now = this.ports.clock.monotonicMs();
    this.nextRebalanceMs = now + this.options.leaderImbalanceCheckMs;
    this.nextUncleanElectionMs = now + this.options.uncleanElectionIntervalMs;
    this.nextNoOpMs = now + this.options.maxIdleIntervalMs;
    // In a restored cluster, the first broker to start is elected for all its partitions.
    this.spreadUntilMs = state.metadataVersion === 0 && isFromBackup(activation.bootstrap) ? now + SPREAD_MS : 0;
    const records = activationRecords(state, activation.bootstrap, activation.inTransaction, this.options);
    if (activation.mayHaveGoneBack) records.push(skipProducerIds(state, this.ports.clock.wallMs()));
    this.append(records);
    this.ports.logger.info("The controller is active.", { epoch, offset: image.offset });
  }

  /** Fails pending requests with NOT_CONTROLLER, because this node is no longer the leader. */
  resign(): void {
    if (this.scope === null) return;
    this.scope = null;
    const waiting = this.waiting;
    this.waiting = [];
    for (const reply of waiting) reply.fail(ErrorCode.NOT_CONTROLLER);
    this.abandonWork();
    this.ports.logger.info("The controller resigned.", { epoch: this.epoch });
  }

  /**
   * Handles a request and calls `reply` exactly once. The response is sent when the records are
   * committed. The request can also fail with NOT_CONTROLLER, with REQUEST_TIMED_OUT, or with
   * POLICY_VIOLATION if it generates too many records, or the heap has no room for them.
   */
  handle(request: ControllerRequest, reply: (response: unknown) => void): void {
    this.startWork(this.process(request, reply));
  }

  private *process(request: ControllerRequest, reply: (response: unknown) => void): Work {
    const { scope } = this;
    const { handler, version, body, mutations = UNLIMITED } = request;
    let decision: HandlerDecision;
    let isWritten = false;
    let errorCode: number = ErrorCode.NOT_CONTROLLER;
    try {
      if (scope === null) return;
      const decided = handler.decide(scope, version, body as never, mutations);
      decision = "next" in decided ? yield* decided : decided;
      const notes = request.by === undefined ? [] : notesFor(scope, decision.records, request.by);
      const isLarge = decision.records.length > MAX_RECORDS_PER_REQUEST || sizeOfNotes(notes) > MAX_NOTE_BYTES;
      let refusal = isLarge && handler.isSplittable === true ? TOO_MANY_CHANGES : null;
      if (request.by !== undefined) refusal ??= this.options.admit?.(decision.records) ?? null;
      isWritten = refusal !== null || (yield* this.write([...notes, ...decision.records]));
      if (refusal !== null) {
        reply(errorResponse(handler.api, version, body, ErrorCode.POLICY_VIOLATION, refusal));
        return;
      }
    } catch (error) {
      // A decision changes the state only through its records, whose errors are fatal.
      if (!(error instanceof ProtocolError) || fatalWorkOf(error) !== null)
        contain(this.ports, error, { job: `${handler.api.name} request`, detail: "on the controller" });
      errorCode = ErrorCode.UNKNOWN_SERVER_ERROR;
      return;
    } finally {
      // This line is also reached if this node resigned while the records were being written.
      if (!isWritten) reply(errorResponse(handler.api, version, body, errorCode));
    }
    if (!isWritten) return;
    decision.onAppended?.(this.lastOffset);
    if (this.lastOffset <= this.committedOffset) {
      reply(decision.response);
      return;
    }
    const deadline = awakeMs(this.ports) + request.timeoutMs;
    this.waiting.push(new WaitingReply(request, this.lastOffset, deadline, decision.response, reply));
  }

  /** Appends the records that `decide` returns, unless another task is being written. */
  maintain(decide: (scope: HandlerScope) => readonly MetadataRecord[]): void {
    if (this.scope !== null && this.work === null) this.append(decide(this.scope));
  }

  /** Called when all records up to `offset` are committed. */
  onCommitted(offset: number): void {
    if (this.scope === null || offset <= this.committedOffset) return;
    this.committedOffset = offset;
    let done = 0;
    while (done < this.waiting.length && this.waiting[done].offset <= offset) done++;
    if (done === 0) return;
    const ready = this.waiting.splice(0, done);
    for (const reply of ready) reply.succeed();
  }

  /**
   * Runs periodic tasks and checks timeouts. Call this after the delay returned by `untilDueMs`,
   * but first read all received data, because it may include heartbeats.
   */
  tick(): void {
    const scope = this.scope;
    if (scope === null || this.work !== null) return;
    const now = this.ports.clock.monotonicMs();
    const expired = scope.sessions.endExpired();
    if (expired.length > 0) this.fence(expired, "its session timed out");
    if (scope.state.imbalanced.isEmpty) this.spreadUntilMs = 0;
    if (now < this.spreadUntilMs || (this.options.leaderImbalanceCheckMs > 0 && now >= this.nextRebalanceMs)) {
      const hasMore = this.appendDecision(rebalanceLeaders(scope));
      this.nextRebalanceMs = hasMore ? now + 10 : now + this.options.leaderImbalanceCheckMs;
    }
    if (now >= this.nextUncleanElectionMs) {
      const hasMore = this.appendDecision(electUncleanLeaders(scope));
      this.nextUncleanElectionMs = hasMore ? now + 10 : now + this.options.uncleanElectionIntervalMs;
    }
    if (this.options.maxIdleIntervalMs > 0 && now >= this.nextNoOpMs) {
      this.append([{ kind: "NoOpRecord", version: 0, value: {} }]);
    }
    this.expireWaiting(awakeMs(this.ports));
  }

  /**
   * Returns the time until `tick` must be called, in ms. Handling a request can shorten this time.
   */
  untilDueMs(): number {
    const { scope, options } = this;
    if (scope === null) return Number.POSITIVE_INFINITY;
    let atMs = this.nextUncleanElectionMs;
    if (options.leaderImbalanceCheckMs > 0) atMs = Math.min(atMs, this.nextRebalanceMs);
    if (options.maxIdleIntervalMs > 0) atMs = Math.min(atMs, this.nextNoOpMs);
    const stalledMs = this.ports.loop.stalledMs();
    for (const { deadlineMs } of this.waiting) atMs = Math.min(atMs, deadlineMs + stalledMs);
    // A session expires only when the silence is longer than the timeout, so add a millisecond.
    return Math.min(atMs - this.ports.clock.monotonicMs(), scope.sessions.untilExpiryMs() + 1);
  }

  /**
   * Called when a broker's heartbeat connection breaks. A new incarnation of the broker may then
   * register immediately, unless the broker sends another heartbeat first.
   */
  onBrokerConnectionBroken(brokerId: number): void {
    this.scope?.sessions.onConnectionBroken(brokerId);
  }

  /**
   * Fences brokers whose ports refuse connections, which means that their processes are dead. Pass
   * brokers that died at the same time in one call, so that all replicas that were in sync until
   * then stay eligible.
   */
  fenceDead(brokerIds: number | readonly number[]): void {
    this.fence(typeof brokerIds === "number" ? [brokerIds] : brokerIds, "its process is dead");
  }

  /** Fences brokers that do not respond. */
  fenceSilent(brokerIds: readonly number[]): void {
    this.fence(brokerIds, "it does not respond");
  }

  /** Returns the unfenced brokers, which a newly active controller probes. */
  unfencedBrokers(): number[] {
    if (this.scope === null) return [];
    const ids: number[] = [];
    for (const broker of this.scope.state.brokers.values()) if (!broker.fenced) ids.push(broker.id);
    return ids;
  }

  /**
   * State including uncommitted records, for consistency checks; null if this controller is not
   * active.
   */
  get state(): ControllerState | null {
    return this.scope === null ? null : this.scope.state;
  }

  /** Offset of the last record applied to `state`. */
  get stateOffset(): number {
    return this.lastOffset;
  }

  private fence(brokerIds: readonly number[], cause: string): void {
    this.startWork(this.writeFencing(brokerIds, cause));
  }

  private *writeFencing(brokerIds: readonly number[], cause: string): Work {
    const scope = this.scope;
    if (scope === null) return;
    const dead: number[] = [];
    for (const id of brokerIds) {
      scope.sessions.end(id);
      if (scope.state.brokers.get(id)?.fenced === false) dead.push(id);
    }
    if (dead.length > 0) yield* this.write(fenceBrokers(scope, dead, cause));
  }

  private startWork(work: Work): void {
    if (this.work !== null) {
      this.queuedWork.push(work);
      return;
    }
    this.work = work;
    this.continueWork();
  }

  /**
   * Continues the current task, then the queued tasks, as far as this turn of the event loop
   * allows.
   */
  private continueWork(): void {
    while (this.work !== null) {
      const { work } = this;
      const isDone = this.runStep(work);
      if (this.work !== work) {
        // The task made this node resign, so it must not continue.
        work.return();
        return;
      }
      if (!isDone) {
        this.ports.timers.schedule(0, this);
        return;
      }
      this.work = this.queuedWork.shift() ?? null;
    }
  }

  private runStep(work: Work): boolean {
    this.isWorking = true;
    try {
      return work.next().done === true;
    } catch (error) {
      // A bug in one request's handler must not block other requests.
      this.work = this.queuedWork.shift() ?? null;
      if (this.work !== null) this.ports.timers.schedule(0, this);
      throw error;
    } finally {
      this.isWorking = false;
    }
  }

  onTimer(): void {
    this.continueWork();
  }

  private appendDecision(decision: { records: readonly MetadataRecord[]; hasMore: boolean }): boolean {
    return this.append(decision.records) && decision.hasMore;
  }

  /**
   * Appends and replays records like `append`, but spreads a large batch over several turns of the
   * event loop.
   */
  private *write(records: readonly MetadataRecord[]): Generator<void, boolean, void> {
    if (records.length <= RECORDS_PER_TURN) return this.append(records);
    const encoded: Uint8Array[] = [];
    yield* this.runInTurns(records.length, (i) => encoded.push(encodeMetadataRecord(records[i])));
    const first = this.appendBatch(records, encoded);
    if (first === null) return false;
    yield;
    yield* this.runInTurns(records.length, (i) => this.replay(records[i], first + i));
    this.scope?.sessions.onReplayed(this.scope.state);
    return true;
  }

  private *runInTurns(count: number, work: (index: number) => void): Generator<void, void, void> {
    const { clock } = this.ports;
    let untilMs = clock.monotonicMs() + TURN_MS;
    let processed = 0;
    for (let i = 0; i < count; i++, processed++) {
      if (
        processed === RECORDS_PER_TURN ||
        (processed > 0 && processed % CHECK_EVERY === 0 && clock.monotonicMs() >= untilMs)
      ) {
        yield;
        untilMs = clock.monotonicMs() + TURN_MS;
        processed = 0;
      }
      work(i);
    }
  }

  /** Appends records and replays them. Returns false if this node is no longer the leader. */
  private append(records: readonly MetadataRecord[]): boolean {
    if (records.length === 0) return true;
    const first = this.appendBatch(records);
    const { scope } = this;
    if (first === null || scope === null) return false;
    for (let i = 0; i < records.length; i++) this.replay(records[i], first + i);
    scope.sessions.onReplayed(scope.state);
    return true;
  }

  private replay(record: MetadataRecord, offset: number): void {
    try {
      this.scope?.state.replay(record, offset);
    } catch (error) {
      throw fatal(error, { job: "metadata change", offset, detail: record.kind });
    }
  }

  /**
   * Appends a batch. Returns the offset of its first record, or null if this node is no longer the
   * leader.
   */
  private appendBatch(records: readonly MetadataRecord[], encoded?: readonly Uint8Array[]): number | null {
    assert(this.scope !== null, "only the active controller appends");
    const last = this.log.propose(records, this.epoch, encoded);
    if (last === null) return null;
    this.lastOffset = last;
    this.nextNoOpMs = this.ports.clock.monotonicMs() + this.options.maxIdleIntervalMs;
    return last - records.length + 1;
  }

  /** Fails all unfinished requests, because this node has resigned. */
  private abandonWork(): void {
    const { work, queuedWork } = this;
    this.work = null;
    this.queuedWork = [];
    if (!this.isWorking) work?.return();
    for (const next of queuedWork) next.next();
  }

  private nextOffset(): number {
    return Math.max(this.lastOffset + 1, this.log.logEndOffset);
  }

  private expireWaiting(now: number): void {
    if (!this.waiting.some((reply) => reply.deadlineMs <= now)) return;
    const late = this.waiting.filter((reply) => reply.deadlineMs <= now);
    this.waiting = this.waiting.filter((reply) => reply.deadlineMs > now);
    for (const reply of late) reply.fail(ErrorCode.REQUEST_TIMED_OUT);
  }
}

function sizeOfNotes(notes: readonly MetadataRecord[]): number {
  return notes.reduce((sum, note) => sum + encodeMetadataRecord(note).length, 0);
}

/** A task that can take several turns of the event loop. It yields at the end of each turn. */
type Work = Generator<void, void, void>;

class WaitingReply {
  readonly offset: number;
  readonly deadlineMs: number;
  private readonly request: ControllerRequest;
  private readonly response: unknown;
  private readonly reply: (response: unknown) => void;

  constructor(
    request: ControllerRequest,
    offset: number,
    deadlineMs: number,
    response: unknown,
    reply: (response: unknown) => void,
  ) {
    this.request = request;
    this.offset = offset;
    this.deadlineMs = deadlineMs;
    this.response = response;
    this.reply = reply;
  }

  succeed(): void {
    this.reply(this.response);
  }

  fail(code: ErrorCode): void {
    const { handler, version, body } = this.request;
    this.reply(errorResponse(handler.api, version, body, code));
  }
}
