import { type ConsoleEvent, isNotEnoughReplicas } from "../../console/event.ts";
import type { Lane } from "./parts.ts";
import type { Story } from "./story.ts";

/** A message that the learner has sent from the page. */
export interface SentMessage {
  readonly run: string;
  readonly client: string;
  readonly value: string;
  /** Key of the message; null if it has none. */
  readonly key: string | null;
  readonly bytes: number;
  readonly crc: number;
  readonly acks: number;
  /** Offset of the message in the log; null until it is known. */
  offset: number | null;
  /**
   * Time from the arrival of the request at the first broker to the acknowledgement, in ns; 0 if
   * unknown, and null if the message was not acknowledged.
   */
  ackDelayNs: number | null;
  /**
   * Whether the acknowledgement waited for other replicas. True if the producer used acks=all and
   * the ISR had more than one member.
   */
  isReplicatedFirst: boolean;
  /** In-sync replicas at the time of the acknowledgement. */
  isrAtAck: readonly number[];
  /** Reason why the message was rejected; "" if it was not. */
  rejection: string;
  /** Whether the producer has stopped retrying the message. */
  isGivenUp: boolean;
  reading: ReadResult | null;

  isLost: boolean;
}

export interface ReadResult {
  readonly broker: number;
  readonly crc: number;
  readonly isEqual: boolean;
  /** Reason why the message could not be read; "" on success. */
  readonly problem: string;
}

/** An exit of a broker process that occurs after the learner has sent a message. */
export interface Death {
  /** Sequence number of the event that reported it. */
  readonly seq: number;
  readonly broker: number;
  readonly pid: number | null;
  /** Cause of the death as reported by the supervisor, such as "SIGKILL". */
  readonly cause: string;
  readonly wasLeader: boolean;
  /** Number of messages that had been sent when the broker died. */
  readonly messagesBefore: number;
  /** Last message that had been acknowledged by then; null if there was none. */
  readonly message: SentMessage | null;
  /** The broker that was elected next, if the dead one was the leader; null until then. */
  successor: number | null;
  /**
   * Time without a leader, in ns. It is 0 if another broker became leader before the death was
   * reported, and null if there is no new leader yet or the dead broker was not the leader.
   */
  leaderlessNs: number | null;
  /** Whether the last read of `message` came after the death, and returned it. */
  isRead: boolean;
}

/** What the story is about: a message, and the leader's death that it has to survive. */
export interface Subject {
  readonly message: SentMessage;
  /** null if no leader has died since a message was acknowledged. */
  readonly death: Death | null;
}

export type MarkKind = "sent" | "has" | "fetches" | "yes" | "killed" | "noticed" | "leads" | "starts" | "in-sync";

/** An event on the time bar, which shows the events of a `Period` to scale. */
export interface Mark {
  readonly kind: MarkKind;
  /** Id of the broker that the event is about; −1 if there is none. */
  readonly broker: number;
  /** Time since the start of the `Period`, in ns. */
  readonly atNs: number;
}

/**
 * The period that the time bar shows. It lasts from a message's arrival at a broker to its
 * acknowledgement, from a broker's death to the election of the next leader, or from a broker's
 * start until the replicas of all running brokers are in sync.
 */
export interface Period {
  readonly kind: "send" | "death" | "return";
  readonly broker: number;
  readonly fromNs: number;
  readonly marks: Mark[];
  /** Duration of the period, in ns; null until it has ended. */
  durationNs: number | null;
}

/**
 * Everything that has happened to the learner's messages since the page was opened. `Story` covers
 * only the last message. Apply each event to the `Story` before applying it here.
 */
export class Play {
  messages: SentMessage[] = [];
  deaths: Death[] = [];
  period: Period | null = null;
  /** Followers that have fetched the last message but have not yet reported appending it. */
  readonly copying = new Set<number>();
  /** Producer run of each message in the brokers' logs, by broker and offset. */
  private readonly runsByOffset = new Map<string, string>();
  /** Messages that each broker's log contains or once contained, by broker and producer run. */
  private readonly appendedRuns = new Set<string>();
  private leader: number;
  /**
   * Previous leader, and the time at which it stopped leading. A broker's death may be reported
   * only after the next election.
   */
  private previous: { readonly leader: number; readonly untilNs: number } | null = null;

  constructor(leader: number) {
    this.leader = leader;
  }

  get last(): SentMessage | null {
    return this.messages.at(-1) ?? null;
  }

  /** Last message that was read; null if there is none. */
  get lastRead(): SentMessage | null {
    return this.messages.findLast((each) => each.reading !== null) ?? null;
  }

  /** Returns whether another message has been written at this message's offset. */
  isReplaced(message: SentMessage): boolean {
    return message.offset !== null && this.messages.findLast(({ offset }) => offset === message.offset) !== message;
  }

  /** Returns whether a broker's log contains the message. */
  isOn({ id, end }: Lane, message: SentMessage): boolean {
    const { offset, run } = message;
    if (offset === null || end <= offset) return false;
    const found = this.runsByOffset.get(`${id} ${offset}`);
    return found === undefined ? !this.isReplaced(message) : found === run;
  }

  /** Returns whether a broker's log contains the message, or contained it earlier. */
  hasEverHad(lane: Lane, message: SentMessage): boolean {
    return this.isOn(lane, message) || this.appendedRuns.has(`${lane.id} ${message.run}`);
  }

  /** Number of acknowledged messages that were lost. */
  get lostCount(): number {
    return this.messages.filter(
      (message) => message.ackDelayNs !== null && (message.isLost || this.isReplaced(message)),
    ).length;
  }

  /** Latest death of a broker; null if there is none. */
  get death(): Death | null {
    return this.deaths.at(-1) ?? null;
  }

  /**
   * The last death of a leader, with the message that was acknowledged before it. Later messages, and the deaths of
   * followers, do not change it. Without such a death, or if its message is lost, the subject is the last message.
   */
  get subject(): Subject | null {
    const death = this.deaths.findLast(({ wasLeader }) => wasLeader);
    if (death?.message && !death.message.isLost && !this.isReplaced(death.message))
      return { message: death.message, death };
    return this.last === null ? null : { message: this.last, death: null };
  }

  /** Drops all messages and deaths, but keeps the leader. */
  clear(): void {
    this.messages = [];
    this.deaths = [];
    this.period = null;
    this.copying.clear();
    this.runsByOffset.clear();
    this.appendedRuns.clear();
  }

  apply(event: ConsoleEvent, story: Story): void {
    const isOwn = event.topic === story.topic && event.partition === story.partition;
    if (event.kind === "process") this.onProcess(event, story);
    else if (event.kind === "fenced" && this.period !== null && event.peer === this.period.broker)
      this.mark("noticed", event, event.peer);
    else if (isOwn) this.onPartitionEvent(event, story);
    const { loss, store } = story;
    if (loss === null || this.last === null) return;
    if (store === null || !story.isClusterWiped) this.last.isLost = true;
    else for (const message of this.messages) message.isLost ||= (message.offset ?? -1) >= store.end;
  }

  private onPartitionEvent(event: ConsoleEvent, story: Story): void {
    const { detail = {}, broker } = event;
    const { last } = this;
    switch (event.kind) {
      case "run":
        this.onRun(detail);
        break;
      case "produce-received":
        if (detail.client === last?.client && this.period?.kind !== "send") this.begin("send", broker, "sent", event);
        break;
      case "appended":
        // Without an event feed, a poll can see the append before the producer gets its response.
        if (last?.offset === null && (this.isSending || (detail.via === "protocol" && !last.isGivenUp))) {
          last.offset = event.offset ?? null;
          this.mark("has", event, broker);
        }
        this.recordAppend(broker, event.offset, Number(event.offset) + 1);
        break;
      case "fetched":
        if (event.peer !== undefined && this.includesLastMessage(event.offset, detail.to)) {
          // The follower's own event may arrive before the leader's.
          const lane = story.lanes.get(event.peer);
          if (lane === undefined || last === null || !this.isOn(lane, last)) this.copying.add(event.peer);
          this.mark("fetches", event, event.peer);
        }
        break;
      case "replica-appended":
        this.recordAppend(broker, detail.from, event.offset);
        if (this.includesLastMessage(detail.from, event.offset)) {
          this.copying.delete(broker);
          this.mark("has", event, broker);
        }
        break;
      case "acknowledged":
        if (detail.client === last?.client) this.onAcknowledged(event, story);
        // The leader may die before a poll sees the append.
        if (detail.via === "protocol") this.recordAppend(broker, event.offset, Number(event.offset) + 1);
        break;
      case "refused":
        if (last !== null && detail.client === last.client && isNotEnoughReplicas(event))
          last.rejection = event.cause ?? "";
        break;
      case "answer":
        if (last !== null && detail.run === last.run && event.cause !== undefined) {
          last.rejection = event.cause;
          last.isGivenUp = detail.again !== true;
        }
        break;
      case "read":
        this.onRead(event);
        break;
      case "caught-up":
        // Without an event feed, a replica can truncate and fetch between two polls unnoticed.
        if (detail.via === "protocol") this.recordAppend(broker, 0, event.offset);
        break;
      case "compacted":
        this.onCompacted(broker, event.offset ?? 0);
        break;
      case "store":
        if (event.cause === "recovered") this.onRecovered(event, story);
        break;
      case "leader":
        this.onLeader(event);
        break;
      case "isr":
        if (detail.proposed !== true) this.onInSync(event, story);
        break;
      default:
    }
    if (event.kind === "leader") this.noteSuccessor(story);
  }

  /** Records that a broker has appended the page's messages in the offset range [`from`, `to`). */
  private recordAppend(broker: number, from: unknown, to: unknown): void {
    for (const { offset, run } of this.messages) {
      if (offset === null || offset < Number(from) || offset >= Number(to)) continue;
      this.runsByOffset.set(`${broker} ${offset}`, run);
    }
    // If several messages got the same offset, the broker appended the last one.
    for (const { offset, run } of this.messages)
      if (offset !== null && this.runsByOffset.get(`${broker} ${offset}`) === run)
        this.appendedRuns.add(`${broker} ${run}`);
  }

  /**
   * Records that a broker has compacted its log below offset `end`. Below that offset, only the
   * last message for each key remains.
   */
  private onCompacted(broker: number, end: number): void {
    const kept = new Set<string>();
    for (const { key, offset } of this.messages.toReversed()) {
      if (key === null || offset === null || offset >= end) continue;
      if (kept.has(key)) this.runsByOffset.set(`${broker} ${offset}`, COMPACTED);
      kept.add(key);
    }
  }

  /**
   * Returns whether compaction has removed the message in favour of a later one with the same key.
   */
  isCompacted({ id }: Lane, { offset }: SentMessage): boolean {
    return this.runsByOffset.get(`${id} ${offset}`) === COMPACTED;
  }

  /** Records that the disks of a recovered cluster have none of the messages, which stay in the remote store. */
  private onRecovered(event: ConsoleEvent, story: Story): void {
    for (const key of this.runsByOffset.keys()) this.runsByOffset.set(key, ONLY_REMOTE);
    this.onLeader(event);
    this.onInSync(event, story);
  }

  private onRun(detail: Readonly<Record<string, unknown>>): void {
    this.messages.push({
      run: String(detail.run),
      client: String(detail.client),
      value: String(detail.value),
      key: detail.key === undefined ? null : String(detail.key),
      bytes: Number(detail.bytes),
      crc: Number(detail.crc),
      acks: Number(detail.acks),
      offset: null,
      ackDelayNs: null,
      isReplicatedFirst: false,
      isrAtAck: [],
      rejection: "",
      isGivenUp: false,
      reading: null,
      isLost: false,
    });
    this.copying.clear();
    this.period = null;
  }

  private onAcknowledged(event: ConsoleEvent, { isr, run }: Story): void {
    const { last, period } = this;
    if (last === null) return;
    last.isReplicatedFirst = run?.acks === -1 && isr.length > 1;
    last.isrAtAck = isr;
    last.offset = event.offset ?? last.offset;
    last.rejection = "";
    // If no broker reported that it received the request, the duration is unknown.
    last.ackDelayNs = period?.kind === "send" ? event.tNs - period.fromNs : 0;
    this.mark("yes", event, -1);
    this.end(event);
  }

  private onRead(event: ConsoleEvent): void {
    const { detail = {}, broker, cause = "", offset } = event;
    // If several messages got the same offset, the consumer read the last of them, because the
    // earlier messages were truncated.
    const message = this.messages.findLast((each) => each.offset === offset);
    if (message === undefined) return;
    const problem = detail.failed === true ? cause || "no broker responded" : "";
    message.reading = { broker, crc: Number(detail.crc ?? 0), isEqual: detail.equal === true, problem };
    for (const death of this.deaths) if (death.message === message) death.isRead = problem === "";
  }

  private onProcess(event: ConsoleEvent, story: Story): void {
    const { detail = {}, broker, cause = "", seq } = event;
    if (detail.state === "running" && this.previous?.leader === broker) this.previous = null;
    if (this.messages.length === 0) return;
    if (detail.state === "running") {
      if (this.deaths.some((each) => each.broker === broker)) this.begin("return", broker, "starts", event);
      return;
    }
    if (detail.state === "paused") return;
    const { previous } = this;
    const isLate =
      previous?.leader === broker && !story.isr.includes(broker) && event.tNs - previous.untilNs < MAX_LATE_DEATH_NS;
    const wasLeader = this.leader === broker || isLate;
    const pid = detail.pid === null || detail.pid === undefined ? null : Number(detail.pid);
    this.deaths.push({
      seq,
      broker,
      pid,
      cause,
      wasLeader,
      messagesBefore: this.messages.length,
      message: this.messages.findLast(({ ackDelayNs }) => ackDelayNs !== null) ?? null,
      successor: null,
      leaderlessNs: null,
      isRead: false,
    });
    const { period } = this;
    const isTogether =
      period?.kind === "death" && period.durationNs === null && event.tNs - period.fromNs < TOGETHER_NS;
    if (isTogether) this.mark("killed", event, broker);
    else this.begin("death", broker, "killed", event);
    if (isLate) this.onNewLeader(Math.max(event.tNs, previous.untilNs), this.leader);
    if (isLate) this.noteSuccessor(story);
  }

  /** A dead leader may succeed itself, once it runs again. */
  private noteSuccessor({ leader, lanes }: Story): void {
    if (lanes.get(leader)?.state !== "running") return;
    for (const death of this.deaths) if (death.wasLeader) death.successor ??= leader;
  }

  private onLeader({ leader = -1, tNs }: ConsoleEvent): void {
    if (leader === this.leader) return;
    if (this.leader >= 0) this.previous = { leader: this.leader, untilNs: tNs };
    this.leader = leader;
    // Fetch responses from the previous leader that are still in flight will never be appended.
    this.copying.clear();
    if (leader >= 0) this.onNewLeader(tNs, leader);
  }

  private onNewLeader(tNs: number, leader: number): void {
    const { death, period } = this;
    if (death === null || !death.wasLeader || death.leaderlessNs !== null || period?.kind !== "death") return;
    // The new leader's event may have an earlier timestamp than the supervisor's report of the
    // death.
    death.leaderlessNs = Math.max(0, tNs - period.fromNs);
    period.marks.push({ kind: "leads", broker: leader, atNs: death.leaderlessNs });
    period.durationNs = death.leaderlessNs;
  }

  private onInSync(event: ConsoleEvent, story: Story): void {
    const { period } = this;
    if (period?.kind !== "return" || !(event.isr ?? []).includes(period.broker)) return;
    this.mark("in-sync", event, period.broker);
    // Do not wait for replicas whose brokers are still down.
    const starting = story.replicaBrokers.filter(({ id, state }) => state === "running" && !event.isr?.includes(id));
    if (starting.length === 0) this.end(event);
  }

  private get isSending(): boolean {
    return this.period?.kind === "send" && this.period.durationNs === null;
  }

  /** Returns whether the last message's offset is in the range [`from`, `to`). */
  private includesLastMessage(from: unknown, to: unknown): boolean {
    const offset = this.last?.offset ?? null;
    return offset !== null && Number(from) <= offset && Number(to) > offset;
  }

  private begin(kind: Period["kind"], broker: number, mark: MarkKind, { tNs }: ConsoleEvent): void {
    this.period = { kind, broker, fromNs: tNs, marks: [{ kind: mark, broker, atNs: 0 }], durationNs: null };
  }

  /**
   * Adds an event to the current period, unless the period has ended or already has an event of
   * this kind from this broker.
   */
  private mark(kind: MarkKind, { tNs }: ConsoleEvent, broker: number): void {
    const { period } = this;
    if (period === null || period.durationNs !== null) return;
    if (period.marks.some((each) => each.kind === kind && each.broker === broker)) return;
    period.marks.push({ kind, broker, atNs: Math.max(0, tNs - period.fromNs) });
  }

  private end({ tNs }: ConsoleEvent): void {
    if (this.period !== null) this.period.durationNs ??= Math.max(0, tNs - this.period.fromNs);
  }
}

/** Time within which the deaths of several brokers share a period, in ns. */
const TOGETHER_NS = 1e9;
/** Value in `runsByOffset` for a message that was compacted. No producer run has this name. */
const COMPACTED = "";
/** Value in `runsByOffset` for a message that a recovery has left in the remote store. */
const ONLY_REMOTE = " ";

/**
 * Maximum time between the election of a new leader and the report of the old leader's death, in
 * ns. Later reports count as a separate failure.
 */
const MAX_LATE_DEATH_NS = 5e9;
