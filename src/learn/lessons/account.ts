import type { ConsoleEvent, PartitionView } from "../../console/event.ts";

/** An acknowledgement of one or more messages. */
export interface Acknowledgement {
  readonly offset: number;
  readonly records: number;
  readonly acks: number;
  readonly client: string;
  readonly broker: number;
  readonly tNs: number;
}

export interface Election {
  readonly leader: number;
  readonly previousLeader: number;
  readonly tNs: number;
  /** Time without a leader before the election, in ms; null if unknown. */
  readonly ms: number | null;
}

/**
 * Counts the messages that all programs have written to and read from the first partition of a
 * topic, based on the brokers' events.
 */
export class Account {
  readonly acknowledgements: Acknowledgement[] = [];
  readonly elections: Election[] = [];
  /** Committed offset of each consumer group. */
  readonly committedOffsets = new Map<string, number>();
  /** Values of the messages from the console's own producer whose last attempt was not acknowledged. */
  failedValues: string[] = [];
  /** Last broker whose process ended or was paused; null if there is none. */
  death: { readonly broker: number; readonly wasLeader: boolean } | null = null;
  /** Number of messages stored with acks=0, which brokers never acknowledge. */
  storedWithoutAcks = 0;
  /** Log start offset. */
  start: number;
  /** Log end offset. */
  end: number;
  /** Current leader; −1 if there is none. */
  leader: number;
  /** Number of replicas; 0 if the topic does not exist. */
  replicas: number;
  /** Number of partitions of the topic; null if unknown. */
  partitions: number | null = null;
  private readonly topic: string;
  private downNs: number | null = null;
  private pendingWithoutAcks = 0;
  private readonly records = new Map<number, number>();
  private readonly values = new Map<string, string>();
  private readonly readRanges: { from: number; to: number }[] = [];

  constructor(topic: string, view: PartitionView | null) {
    this.topic = topic;
    this.leader = view?.leader ?? -1;
    this.start = Math.max(0, view?.start ?? 0);
    this.end = Math.max(0, view?.highWatermark ?? 0);
    this.replicas = view?.replicas.length ?? 0;
  }

  /**
   * Discards the data collected about producers and consumers, but keeps the state of the topic.
   */
  clearPrograms(): void {
    for (const list of [this.acknowledgements, this.elections, this.failedValues, this.readRanges]) list.length = 0;
    this.storedWithoutAcks = 0;
  }

  apply(event: ConsoleEvent): void {
    const { kind, broker, offset = -1, detail = {}, tNs } = event;
    // An event without a topic concerns the whole cluster, so it is not skipped.
    if ((event.topic ?? this.topic) !== this.topic || (event.partition ?? 0) !== 0) return;
    switch (kind) {
      case "produce-received":
        if (detail.acks === 0) this.pendingWithoutAcks++;
        break;
      case "run":
        this.values.set(String(detail.run), String(detail.value));
        break;
      case "answer": {
        const value = this.values.get(String(detail.run)) ?? "";
        this.failedValues = this.failedValues.filter((each) => each !== value);
        if (event.offset === undefined) this.failedValues.push(value);
        break;
      }
      case "appended": {
        const records = Number(detail.records ?? 1);
        this.records.set(offset, records);
        this.end = Math.max(this.end, offset + records);
        if (this.pendingWithoutAcks > 0) {
          this.pendingWithoutAcks--;
          this.storedWithoutAcks += records;
        }
        break;
      }
      case "high-watermark":
        this.end = Math.max(this.end, event.hw ?? 0);
        break;
      case "acknowledged": {
        const { acks, client = "" } = detail;
        const records = this.records.get(offset) ?? 1;
        this.end = Math.max(this.end, offset + records);
        this.acknowledgements.push({ offset, records, acks: Number(acks), client: String(client), broker, tNs });
        break;
      }
      case "process":
        if (detail.state === "running") break;
        this.death = { broker, wasLeader: broker === this.leader };
        if (broker === this.leader) this.downNs ??= tNs;
        break;
      case "topic":
        this.clear();
        this.partitions = event.cause === "created" ? Number(detail.partitions) : null;
        break;
      case "isr":
        this.replicas = Math.max(this.replicas, event.isr?.length ?? 0);
        break;
      case "leader":
        this.onLeader(event.leader ?? -1, tNs);
        break;
      case "fetched":
        if (event.peer === undefined) this.readRanges.push({ from: offset, to: Number(detail.to ?? offset) });
        break;
      case "offset-committed":
        this.committedOffsets.set(String(detail.group), offset);
        break;
      default:
    }
  }

  /** Number of acknowledged messages. A message that was acknowledged twice counts once. */
  get acknowledgedCount(): number {
    const offsets = new Set<number>();
    for (const { offset, records } of this.acknowledgements)
      for (let at = 0; at < records; at++) offsets.add(offset + at);
    return offsets.size;
  }

  /** First election with acknowledgements both before and after it; null if there is none. */
  get survivedElection(): Election | null {
    const { acknowledgements } = this;
    return (
      this.elections.find(
        ({ tNs }) => acknowledgements.some((yes) => yes.tNs < tNs) && acknowledgements.some((yes) => yes.tNs > tNs),
      ) ?? null
    );
  }

  /** Number of messages in the log that at least one consumer has read. */
  get readCount(): number {
    let count = 0;
    let at = this.start;
    for (const { from, to } of this.readRanges.toSorted((a, b) => a.from - b.from)) {
      count += Math.max(0, to - Math.max(at, from));
      at = Math.max(at, to);
    }
    return count;
  }

  /** Drops all data, because the topic was deleted or recreated. */
  private clear(): void {
    this.clearPrograms();
    for (const map of [this.committedOffsets, this.records]) map.clear();
    this.start = 0;
    this.end = 0;
    this.replicas = 0;
    this.leader = -1;
    this.downNs = null;
  }

  private onLeader(leader: number, tNs: number): void {
    if (leader < 0) {
      this.downNs ??= tNs;
      return;
    }
    if (leader !== this.leader && this.leader >= 0) {
      const ms = this.downNs === null ? null : (tNs - this.downNs) / 1e6;
      this.elections.push({ leader, previousLeader: this.leader, tNs, ms });
    }
    this.leader = leader;
    this.downNs = null;
  }
}
