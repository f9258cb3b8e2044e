import { type ConsoleEvent, isNotEnoughReplicas, type StoryBase } from "../../console/event.ts";
import { Board } from "./board.ts";
import { Journey } from "./journey.ts";
import {
  type Fault,
  formatBrokerIds,
  formatIds,
  formatMs,
  type Lane,
  type Light,
  type Run,
  type WriteOutage,
} from "./parts.ts";
import { Progress } from "./progress.ts";
import { ReadTracker } from "./reading.ts";
import { type StoreState, storeAfter } from "./remote-store.ts";
import { ReturnTracker } from "./returns.ts";
import { describeEvent } from "./sentences.ts";

/** The one record and the one failure that a story is about, whatever else happens. */
export interface Focus {
  readonly run: string;
  /** Sequence number of the event that reported the failure; null if there is none yet. */
  readonly faultSeq: number | null;
}

/**
 * Everything that has happened to one record: that of its `Focus`, or else the last one sent.
 * The story depends only on events, not on clocks or timers, so the same events always produce the
 * same page, whether they arrive live, are replayed, or come from a file.
 */
export class Story {
  readonly topic: string;
  readonly partition: number;
  readonly base: StoryBase;
  readonly lanes = new Map<number, Lane>();
  /** Brokers that have no replica of the partition. */
  private readonly brokersWithoutReplica = new Map<number, Lane>();
  readonly board = new Board();
  readonly stations = this.board.stations;
  readonly rows = this.board.rows;
  readonly tracker = this.board.tracker;
  readonly transcript: { seq: number; text: string }[] = [];
  readonly journey = new Journey();
  leader: number;
  epoch: number;
  isr: readonly number[];
  elr: readonly number[];
  replicas: readonly number[];
  hw: number;
  /** Value of the topic's `min.insync.replicas`; −1 if unknown. */
  minInsync: number;
  run: Run | null = null;
  /** Explanation of how the record was lost; null if it was not lost. */
  loss: string | null = null;
  /** Contents of the remote store; null if there is none, or until the first upload. */
  store: StoreState | null = null;
  /** Whether the topic was deleted. */
  isDeleted = false;
  /** Invariant that was violated in a simulator run; null if there is none. */
  violation: { readonly promise: string; readonly found: string } | null = null;
  fault: Fault | null = null;
  outage: WriteOutage | null = null;
  seq = 0;
  private partitionEpoch = -1;
  /**
   * State of the partition before its last change. Each broker has its own event stream, so a
   * change may arrive before the failure that caused it.
   */
  private previous: {
    readonly leader: number;
    readonly epoch: number;
    readonly isr: readonly number[];
    tNs: number;
  } | null = null;
  /** Brokers whose disks were wiped and that have not fetched the cluster's metadata since. */
  private readonly wiped = new Set<number>();
  /** Brokers that have restarted, and cannot serve because no majority has been running since. */
  readonly waitingForMajority = new Set<number>();
  /** Causes of the last ISR change and the last leader change; "" if unknown. */
  isrCause = "";
  leaderCause = "";
  /** Replicas that are known to lack the record, even if their log end offset is beyond it. */
  private readonly replicasWithoutRecord = new Set<number>();
  /** Log end offsets of the replicas when the record was sent, by broker id. */
  private endsBeforeRun = new Map<number, number>();
  readonly returnTracker = new ReturnTracker();
  readonly progress = new Progress(this);
  private readonly readTracker = new ReadTracker(this);
  private readonly received = new Set<number>();
  private readonly focus: Focus | null;

  constructor(base: StoryBase, topic: string, partition: number, focus: Focus | null = null) {
    this.focus = focus;
    this.base = base;
    this.topic = topic;
    this.partition = partition;
    const { view } = base;
    this.leader = view?.leader ?? -1;
    this.epoch = view?.epoch ?? -1;
    this.isr = view?.isr ?? [];
    this.elr = view?.elr ?? [];
    this.replicas = view?.replicas ?? [];
    this.hw = view?.highWatermark ?? -1;
    this.minInsync = view?.minInsync ?? -1;
    for (const id of view?.replicas ?? base.brokers) this.lane(id);
    for (const id of base.brokers) if (!this.lanes.has(id)) this.brokersWithoutReplica.set(id, this.newLane(id));
  }

  /** The brokers that have a replica, ordered by id. */
  get replicaBrokers(): Lane[] {
    return [...this.lanes.values()].sort((a, b) => a.id - b.id);
  }

  /** All brokers of the cluster, ordered by id. */
  get allBrokers(): Lane[] {
    return [...this.lanes.values(), ...this.brokersWithoutReplica.values()].sort((a, b) => a.id - b.id);
  }

  get downBrokers(): Lane[] {
    return [...this.lanes.values()].filter((lane) => !this.isUp(lane));
  }

  isUp(lane: Lane): boolean {
    if (lane.state === "unknown") return this.isr.includes(lane.id) || !this.replicas.includes(lane.id);
    return lane.state === "running" && !lane.fenced;
  }

  /** Returns whether a broker is up and, if it has a replica, in sync. */
  isReady(lane: Lane): boolean {
    return this.isUp(lane) && (!this.replicas.includes(lane.id) || this.isr.includes(lane.id));
  }

  /**
   * Returns whether `count` running brokers form a majority of the controllers. Every broker is
   * also a controller.
   */
  isMajority(count: number): boolean {
    return count * 2 > this.base.brokers.length;
  }

  /** The replicas that have the record in their log, according to the events. */
  get holders(): Lane[] {
    const offset = this.run?.offset ?? null;
    if (offset === null) return [];
    return [...this.lanes.values()].filter((lane) => lane.end > offset && !this.replicasWithoutRecord.has(lane.id));
  }

  get brokerStatus(): string {
    const count = this.downBrokers.length;
    if (count === 0) return "All brokers up";
    if (count === this.base.brokers.length) return "All brokers down";
    if (count === this.lanes.size) return `All brokers with a replica down (${formatIds(this.downBrokers)})`;
    return count === 1
      ? `One broker down (broker ${this.downBrokers[0].id})`
      : `${count} of ${this.lanes.size} brokers down`;
  }

  get messageState(): string {
    return this.messageStatus[0];
  }

  get messageStatus(): readonly [text: string, light: Light] {
    const { run } = this;
    if (run === null) return ["", "lit"];
    if (this.rows[1].light === "red") return ["Not acknowledged", "lit"];
    if (run.offset === null) return ["Created", "lit"];
    if (this.isDeleted) return ["Deleted with its topic", "lit"];
    if (this.loss !== null) return ["Lost", "red"];
    if (this.hw <= run.offset) return ["Created, not replicated yet", "amber"];
    const live = this.holders.filter((lane) => this.isUp(lane));
    if (live.length === 0) return ["Unavailable: no running broker has it", "red"];
    if (this.readTracker.isDamaged) return ["Damaged: different bytes than were sent", "red"];
    if (this.rows[4].light === "lit" && this.rows[3].light !== "dark") return ["Delivered", "lit"];
    if (this.rows[3].light !== "dark" && this.rows[3].light !== "red") return ["Available", "lit"];
    if (this.downBrokers.length > 0)
      return [`Partially stored: ${live.length} of ${this.replicas.length} copies`, "lit"];
    if (this.holders.length < 2) return ["On one replica only", "amber"];
    return ["Replicated", "lit"];
  }

  apply(event: ConsoleEvent): void {
    this.seq = event.seq;
    const isOwn = event.topic === this.topic && event.partition === this.partition;
    const text = describeEvent(event, this, isOwn);
    // A producer keeps retrying after a rejection, so mention each distinct rejection only once.
    const isKnown = event.kind === "refused" && this.transcript.some((each) => each.text === text);
    if (text !== null && !isKnown) this.transcript.push({ seq: event.seq, text });
    if (isOwn) this.applyPartitionEvent(event);
    else if (event.kind === "clock") this.journey.clocks.add(event);
    else if (event.kind === "config" && event.topic === this.topic) this.onConfig(event);
    else if (event.kind === "topic" && event.topic === this.topic) this.onTopic(event);
    else if (event.kind === "process") this.onProcess(event);
    else if (event.kind === "fault") this.onFault(event);
    else if (event.kind === "fenced" && event.peer !== undefined) this.onFenced(event, event.peer);
    else if (event.kind === "unfenced" && event.peer !== undefined) this.onUnfenced(event, event.peer);
    if (isOwn) this.returnTracker.add(event);
    if (isOwn) this.journey.add(event, this.run, this.leader, this.fault !== null);
    this.progress.update(event);
  }

  private applyPartitionEvent(event: ConsoleEvent): void {
    const { detail = {} } = event;
    // Some events, such as those about a leader or a group's offsets, also come from brokers
    // without a replica.
    const lane = event.broker >= 0 && REPLICA_EVENTS.has(event.kind) ? this.lane(event.broker) : null;
    switch (event.kind) {
      case "run":
        if (this.focus === null || detail.run === this.focus.run) this.begin(event);
        break;
      case "produce-received":
        if (detail.client === this.run?.client) this.onReceived(event);
        break;
      case "appended":
        this.onAppended(event, lane);
        break;
      case "acknowledged":
        if (this.run !== null && detail.client === this.run.client) this.run.offset = event.offset ?? null;
        if (this.outage !== null) this.outage.writeNs ??= Math.max(event.tNs, this.outage.fromNs);
        if (detail.via === "protocol") this.onAcknowledgedWithoutFeed(event);
        break;
      case "replica-appended":
        if (lane !== null) this.onCopied(event, lane);
        break;
      case "replica-fetched":
        if (event.peer !== undefined) {
          const peer = this.lane(event.peer);
          if ((event.offset ?? -1) > peer.end) this.extendLog(peer, peer.end, event.offset ?? -1, event.seq);
        }
        break;
      case "truncated":
      case "caught-up":
        if (lane !== null) lane.end = event.offset ?? lane.end;
        if (event.kind === "truncated") this.onTruncated(event);
        break;
      case "high-watermark":
        if (lane !== null) lane.hw = event.hw ?? -1;
        if (event.broker === event.leader || this.base.source === "protocol")
          this.hw = this.loss === null ? Math.max(this.hw, event.hw ?? -1) : (event.hw ?? -1);
        break;
      case "leader":
      case "isr":
        this.onPartition(event);
        break;
      case "elr":
        this.elr = String(detail.elr ?? "")
          .split(",")
          .filter(Boolean)
          .map(Number);
        break;
      case "fetched":
        this.readTracker.onFetched(event);
        break;
      case "read":
        this.readTracker.onRead(event);
        break;
      case "refused":
        if (detail.client === this.run?.client && isNotEnoughReplicas(event)) this.onRejected(event, true);
        break;
      case "answer":
        if (this.run !== null && detail.run === this.run.id && event.cause !== undefined)
          this.onRejected(event, detail.again === true);
        break;
      case "offset-committed":
        this.readTracker.onCommitted(event);
        break;
      case "fault":
        if (event.cause === "remove-folder") this.onLogRemoved(event);
        break;
      case "store":
        this.store = storeAfter(this.store, event);
        if (event.cause === "recovered") this.onRecovered(event);
        break;
      case "violation":
        this.violation = { promise: String(detail.promise ?? ""), found: String(detail.found ?? event.cause ?? "") };
        break;
      default:
    }
  }

  private begin(event: ConsoleEvent): void {
    const { detail = {} } = event;
    this.run = {
      id: String(detail.run),
      client: String(detail.client),
      acks: Number(detail.acks),
      value: String(detail.value),
      bytes: Number(detail.bytes),
      crc: Number(detail.crc),
      seq: event.seq,
      tNs: event.tNs,
      offset: null,
      leader: -1,
    };
    this.fault = null;
    this.outage = null;
    this.loss = null;
    this.readTracker.clear();
    this.replicasWithoutRecord.clear();
    this.endsBeforeRun = new Map(this.replicaBrokers.map(({ id, end }) => [id, end]));
    this.received.clear();
    this.returnTracker.clear();
    this.journey.clear();
    this.transcript.splice(0, this.transcript.length - 1);
    this.board.darken(0, 0);
    // If a broker was already down when the record was sent, its failure is part of this record's
    // story.
    const [broken] = this.downBrokers;
    for (const lane of this.downBrokers) this.returnTracker.onFailed(lane.id, lane.end);
    if (broken !== undefined) this.onFailure(broken.id, broken.state, event);
  }

  private onReceived(event: ConsoleEvent): void {
    const { detail = {} } = event;
    const run = this.run as Run;
    run.leader = event.broker;
    this.received.add(event.broker);
    if (this.rows[0].light !== "dark") return;
    this.board.setLight(0, "lit", event, `received by broker ${event.broker}`);
    this.progress.fillRow(0, "lit", event, "Message created", `Sent to the leader, broker ${event.broker}`, [
      { label: "Broker", value: String(event.broker) },
      ...(detail.connection === undefined ? [] : [{ label: "Connection", value: String(detail.connection) }]),
      ...(detail.correlation === undefined ? [] : [{ label: "Correlation id", value: String(detail.correlation) }]),
      { label: "Bytes", value: String(detail.bytes) },
      { label: "acks", value: run.acks === -1 ? "all" : run.acks === 0 ? "0: no response" : String(run.acks) },
      ...(detail.via === "protocol" ? [{ label: "Known by", value: "the broker's response" }] : []),
    ]);
    this.progress.updateTracker(0);
  }

  /** The leader has the record, even if it dies before it is next asked for the end of its log. */
  private onAcknowledgedWithoutFeed({ broker, offset = -1, seq }: ConsoleEvent): void {
    const lane = this.lane(broker);
    if (offset >= 0 && lane.end <= offset) this.extendLog(lane, offset, offset + 1, seq);
  }

  private onAppended(event: ConsoleEvent, lane: Lane | null): void {
    const offset = event.offset ?? -1;
    const records = Number(event.detail?.records ?? 1);
    if (lane !== null) this.extendLog(lane, offset, offset + records, event.seq);
    // A broker appends the records of a request immediately after reading the request, so the next
    // append belongs to this producer.
    if (this.run === null || this.run.offset !== null || !this.received.has(event.broker)) return;
    this.run.offset = offset;
    // A former leader may have an older record at the same offset, until it truncates its log.
    for (const { id, end } of this.lanes.values())
      if (id !== event.broker && Math.min(end, this.endsBeforeRun.get(id) ?? -1) > offset)
        this.replicasWithoutRecord.add(id);
  }

  /**
   * Called when the producer's request is rejected. The row turns amber while the producer retries,
   * and red when it gives up.
   */
  private onRejected(event: ConsoleEvent, isRetrying: boolean): void {
    if (this.rows[1].light !== "dark" && this.rows[1].light !== "amber") return;
    const light: Light = isRetrying ? "amber" : "red";
    const result = `The producer got an error${isRetrying ? " and is retrying" : ""}`;
    const evidence = [
      { label: "Response", value: event.cause ?? "" },
      { label: "ISR", value: formatBrokerIds(this.isr) },
      { label: "min.insync.replicas", value: this.minInsync < 0 ? "unknown" : String(this.minInsync) },
      ...(event.detail?.attempts === undefined ? [] : [{ label: "Attempts", value: String(event.detail.attempts) }]),
    ];
    this.board.setLight(2, light, event, isRetrying ? "rejected, retrying" : "not acknowledged");
    this.progress.fillRow(1, light, event, `Not acknowledged${isRetrying ? " yet" : ""}`, result, evidence);
    this.progress.updateTracker(1);
  }

  private onConfig({ detail }: ConsoleEvent): void {
    if (typeof detail?.minInsync === "number") this.minInsync = detail.minInsync;
  }

  private onCopied(event: ConsoleEvent, lane: Lane): void {
    const from = Number(event.detail?.from ?? lane.end);
    this.extendLog(lane, from, event.offset ?? -1, event.seq);
    const record = this.run?.offset ?? null;
    const isFromHolder = this.loss === null && this.leader !== lane.id && !this.replicasWithoutRecord.has(this.leader);
    // The replica had lost the record and has now fetched it again.
    if (record !== null && isFromHolder && from <= record && lane.end > record)
      this.replicasWithoutRecord.delete(lane.id);
  }

  private onTruncated(event: ConsoleEvent): void {
    const offset = this.run?.offset ?? null;
    if (offset !== null && (event.offset ?? 0) <= offset) this.replicasWithoutRecord.add(event.broker);
  }

  /**
   * Records the cause of the record's loss: a broker that lacked the record was elected leader, or
   * the last disk that had the record was wiped.
   */
  private recordLoss(how: string, event: ConsoleEvent): void {
    if (this.run === null || this.run.offset === null || this.loss !== null) return;
    this.loss = how;
    this.board.setLight(4, "red", event, "lost");
    if (this.fault !== null) this.progress.describeFault(event);
  }

  private onPartition(event: ConsoleEvent): void {
    // A proposal contains the reason for a change, but the change is not committed yet.
    if (event.detail?.proposed === true) {
      this.isrCause = event.cause ?? "";
      return;
    }
    const version = Number(event.detail?.partitionEpoch ?? -1);
    if (version < this.partitionEpoch) return;
    this.partitionEpoch = version;
    const before = this.leader;
    const { leader, epoch, isr } = this;
    const hasChanged = event.leader !== leader || event.epoch !== epoch;
    // The death of a leader causes one metadata record but two events, which count as a single
    // change.
    if (hasChanged || this.previous === null || event.tNs - this.previous.tNs > SAME_CHANGE_NS)
      this.previous = { leader, epoch, isr, tNs: event.tNs };
    if (event.kind === "leader") this.leaderCause = event.cause ?? "";
    else if (event.cause !== undefined) this.isrCause = event.cause;
    this.leader = event.leader ?? this.leader;
    this.epoch = event.epoch ?? this.epoch;
    if (event.detail?.unclean === true || this.lacksCommittedRecord(event)) this.onUncleanElection(event);
    this.isr = event.isr ?? this.isr;
    for (const id of this.isr) {
      this.lane(id);
      if (!isr.includes(id)) this.returnTracker.onInSync(id, event.tNs);
    }
    if (this.replicas.length === 0) this.replicas = [...this.isr].sort((a, b) => a - b);
    if (
      this.outage !== null &&
      this.leader >= 0 &&
      (before !== this.leader || this.leader !== this.fault?.leaderBefore || this.fault.isOver)
    )
      this.outage.leaderNs ??= Math.max(event.tNs, this.outage.fromNs);
    if (this.fault !== null) this.progress.describeFault(event);
  }

  /**
   * Returns whether the new leader lacks the committed record. Without an event feed, this is the
   * only sign of an unclean election.
   */
  private lacksCommittedRecord({ kind, leader = -1 }: ConsoleEvent): boolean {
    const offset = this.run?.offset ?? null;
    if (this.base.source !== "protocol" || kind !== "leader" || offset === null || this.hw <= offset) return false;
    const end = this.lanes.get(leader)?.end ?? -1;
    return end >= 0 && end <= offset;
  }

  private onUncleanElection(event: ConsoleEvent): void {
    const offset = this.run?.offset ?? null;
    const elected = this.lanes.get(this.leader);
    if (
      offset === null ||
      elected === undefined ||
      (elected.end > offset && !this.replicasWithoutRecord.has(elected.id))
    )
      return;
    this.replicasWithoutRecord.add(elected.id);
    this.hw = elected.end;
    this.recordLoss(
      `broker ${elected.id} was elected uncleanly; its log ends at ${elected.end}, before the record`,
      event,
    );
  }

  private onProcess(event: ConsoleEvent): void {
    const state = String(event.detail?.state ?? "unknown");
    // A running broker fetches the metadata from the other brokers, unless all disks were wiped.
    if (state === "running" && !this.isClusterWiped) this.wiped.delete(event.broker);
    const lane = this.lanes.get(event.broker) ?? this.brokersWithoutReplica.get(event.broker);
    if (lane === undefined) return;
    const before = lane.state;
    lane.state = state;
    lane.pid = lane.state === "running" || lane.state === "paused" ? Number(event.detail?.pid ?? 0) : null;
    if (state === "running" && !["running", "paused", "unknown"].includes(before)) this.waitingForMajority.add(lane.id);
    if (this.isMajority(this.allBrokers.filter((each) => each.state === "running").length))
      this.waitingForMajority.clear();
    if (!this.lanes.has(lane.id)) return;
    if (lane.state === "running") {
      this.onBack(lane.id);
      this.returnTracker.onReturning(lane.id, event.tNs, before === "paused" ? "it resumed" : "its process started");
      return;
    }
    if (before === "running") this.returnTracker.onFailed(lane.id, lane.end);
    this.onFailure(lane.id, event.cause || lane.state, event);
  }

  private onFault(event: ConsoleEvent): void {
    if (event.cause === "wipe") this.onWiped(event);
    const lane = this.lanes.get(event.broker);
    if (lane === undefined) return;
    if (event.cause === "partition") lane.faultLabel = "cut off";
    else if (event.cause === "slow-disk") lane.faultLabel = "slow disk";
    else if (event.cause === "heal" || event.cause === "restart") lane.faultLabel = "";
  }

  private onTopic({ cause }: ConsoleEvent): void {
    this.isDeleted = cause === "deleted";
    if (!this.isDeleted) return;
    for (const lane of this.lanes.values()) Object.assign(lane, { end: 0, hw: -1, appendedFrom: -1, appendedSeq: 0 });
    Object.assign(this, { leader: -1, isr: [], elr: [], hw: -1 });
  }

  private onWiped(event: ConsoleEvent): void {
    this.wiped.add(event.broker);
    if (!this.lanes.has(event.broker)) return;
    this.onLogRemoved(event);
    // When the last disk is wiped, the cluster's metadata is lost, and with it the topic.
    if (this.isClusterWiped)
      Object.assign(this, { leader: -1, epoch: -1, isr: [], elr: [], hw: -1, partitionEpoch: -1 });
  }

  /** Continues with a recovered cluster, whose logs end where the remote store does. */
  private onRecovered({ offset = 0, leader = -1, epoch = -1, isr = [], hw = -1 }: ConsoleEvent): void {
    this.wiped.clear();
    for (const lane of this.lanes.values()) Object.assign(lane, { end: offset, fenced: false });
    Object.assign(this, { leader, epoch, isr, hw });
  }

  private onLogRemoved(event: ConsoleEvent): void {
    const lane = this.lanes.get(event.broker);
    if (lane === undefined) return;
    const offset = this.run?.offset ?? null;
    const hadIt = offset !== null && lane.end > offset;
    Object.assign(lane, { end: 0, hw: -1, appendedFrom: -1, appendedSeq: 0 });
    this.replicasWithoutRecord.add(lane.id);
    if (hadIt && this.holders.length === 0) this.recordLoss("every disk that had it was wiped", event);
  }

  /** Whether the disks of all brokers were wiped. If so, the topic no longer exists. */
  get isClusterWiped(): boolean {
    return this.base.brokers.length > 0 && this.base.brokers.every((id) => this.wiped.has(id));
  }

  private onUnfenced({ tNs }: ConsoleEvent, broker: number): void {
    const lane = this.lanes.get(broker) ?? this.brokersWithoutReplica.get(broker);
    if (lane !== undefined) lane.fenced = false;
    if (lane !== undefined && this.isUp(lane)) this.onBack(broker);
    if (this.lanes.has(broker)) this.returnTracker.onUnfenced(broker, tNs);
  }

  /** Ends a broker's failure, so that its next one is not taken for the same. */
  private onBack(broker: number): void {
    if (this.fault?.broker === broker) this.fault.isOver = true;
    if (this.previous?.isr.includes(broker)) this.previous = null;
  }

  private onFenced(event: ConsoleEvent, broker: number): void {
    const lane = this.lanes.get(broker) ?? this.brokersWithoutReplica.get(broker);
    if (lane === undefined) return;
    lane.fenced = true;
    if (!this.lanes.has(broker)) return;
    this.returnTracker.onFenced(broker, lane.end);
    if (this.fault?.broker === broker) {
      this.board.addEvidence(2, "Fenced", event.cause ?? "");
      return;
    }
    this.onFailure(broker, `fenced: ${event.cause ?? "unknown reason"}`, event);
  }

  private onFailure(broker: number, signal: string, event: ConsoleEvent): void {
    const { previous, focus, fault } = this;
    if (this.run === null || event.seq > (focus?.faultSeq ?? event.seq)) return;
    const known = fault?.broker === broker && !fault.isOver && event.tNs - fault.tNs < SAME_FAULT_NS ? fault : null;
    // The last rows of the table start again if all brokers had recovered from the previous failure, or if that is not
    // the one that the story is about.
    if (this.rows[4].light === "lit" || (focus !== null && known === null)) {
      this.board.darken(3, 2);
      Object.assign(this, { fault: null, outage: null });
      this.readTracker.prepareReread();
    }
    const isLate = previous !== null && !this.isr.includes(broker) && previous.isr.includes(broker);
    const isSameFailure = isLate && event.kind !== "run" && Math.abs(event.tNs - previous.tNs) < SAME_FAULT_NS;
    const earlierState = isSameFailure ? previous : null;
    const stateBefore = earlierState ?? this;
    this.fault = {
      broker,
      seq: known?.seq ?? event.seq,
      tNs: Math.min(known?.tNs ?? event.tNs, event.tNs),
      signal: known === null ? signal : `${signal}, ${known.signal}`,
      isrBefore: known?.isrBefore ?? stateBefore.isr,
      epochBefore: known?.epochBefore ?? stateBefore.epoch,
      leaderBefore: known?.leaderBefore ?? stateBefore.leader,
      isEarlier: event.kind === "run",
      isOver: false,
    };
    // Without an event feed, a failure is detected only when the broker is fenced, so the time of
    // the broker's death is unknown.
    const isTimed = event.kind !== "fenced" || this.base.source === "events";
    if (broker === this.fault.leaderBefore && isTimed) {
      const leaderNs = earlierState === null ? null : Math.max(event.tNs, earlierState.tNs);
      this.outage = { fromNs: event.tNs, leaderNs: this.leader < 0 ? null : leaderNs, writeNs: null };
    }
    const note = signal === "SIGKILL" ? `broker ${broker} was killed` : `broker ${broker}: ${signal}`;
    this.board.setLight(3, "lit", event, note);
    // The controller may report the fencing before the supervisor reports the kill.
    if (known !== null && signal === "SIGKILL") this.stations[3].note = note;
    this.progress.describeFault(event);
  }

  /** Text that gives the time without a leader, or the reason why that time is unknown or zero. */
  get outageText(): string {
    if (this.outage === null && this.fault?.isEarlier) return "none since the record was sent";
    if (this.outage === null)
      return this.fault?.broker === this.fault?.leaderBefore
        ? "unknown: without an event feed, a failure shows only when the broker is fenced"
        : "never: a follower failed";
    if (this.outage.leaderNs === null) return "no leader yet";
    return `${formatMs(this.outage.leaderNs - this.outage.fromNs)} ms`;
  }

  private extendLog(lane: Lane, from: number, end: number, seq: number): void {
    Object.assign(lane, { end, appendedFrom: from, appendedSeq: seq });
  }

  private lane(id: number): Lane {
    const known = this.lanes.get(id);
    if (known !== undefined) return known;
    const lane = this.brokersWithoutReplica.get(id) ?? this.newLane(id);
    this.brokersWithoutReplica.delete(id);
    this.lanes.set(id, lane);
    return lane;
  }

  private newLane(id: number): Lane {
    const process = this.base.processes.find((each) => each.broker === id);
    return {
      id,
      state: process?.state ?? "unknown",
      pid: process?.pid ?? null,
      fenced: false,
      faultLabel: "",
      end: this.base.view?.ends[id] ?? -1,
      hw: -1,
      appendedFrom: -1,
      appendedSeq: 0,
    };
  }
}

/** Window within which leader, epoch and ISR events count as one change, in ns. */
const SAME_CHANGE_NS = 50e6;
/**
 * Window within which a process exit and the fencing of its broker count as one failure, in ns. The
 * broker may not be fenced until its session times out.
 */
const SAME_FAULT_NS = 15e9;
/** Kinds of events that come only from brokers with a replica of the partition. */
const REPLICA_EVENTS: ReadonlySet<string> = new Set([
  "appended",
  "replica-appended",
  "high-watermark",
  "truncated",
  "caught-up",
]);
