import type { ConsoleEvent, StoryBase } from "../../console/event.ts";
import { Reads } from "./reads.ts";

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

/** The end or pause of a broker's process. */
export interface BrokerFailure {
  readonly broker: number;
  readonly state: string;
  readonly wasLeader: boolean;
  readonly tNs: number;
}

/** Maximum time between a leader's death and the election that it causes, in ns. Either may be reported first. */
const MAX_FAILOVER_NS = 15e9;

/**
 * Counts the messages that all programs have written to and read from the first partition of a
 * topic, based on the brokers' events.
 */
export class Account {
  readonly acknowledgements: Acknowledgement[] = [];
  readonly elections: Election[] = [];
  readonly failures: BrokerFailure[] = [];
  reads = new Reads();
  /** Values of the messages from the console's own producer whose last attempt was not acknowledged. */
  failedValues: string[] = [];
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
  private readonly isSupervised: boolean;

  constructor(topic: string, base: Pick<StoryBase, "view" | "processes"> | null) {
    const view = base?.view;
    this.isSupervised = base?.processes.length !== 0;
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
    for (const list of [this.acknowledgements, this.elections, this.failedValues, this.failures]) list.length = 0;
    this.reads = new Reads();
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
        this.failures.push({ broker, state: String(detail.state), wasLeader: broker === this.leader, tNs });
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
      default:
        this.reads.apply(event);
    }
  }

  /** Number of messages that were acknowledged with acks=all. One that was acknowledged twice counts once. */
  get acknowledgedCount(): number {
    const offsets = new Set<number>();
    for (const { offset, records, acks } of this.acknowledgements)
      for (let at = 0; at < records && acks === -1; at++) offsets.add(offset + at);
    return offsets.size;
  }

  /** The elections whose previous leader was killed. Where no supervisor reports that, all elections count. */
  get failovers(): Election[] {
    const kills = this.failures.filter(({ state }) => state === "killed" || state === "died");
    return this.elections.filter(
      ({ previousLeader, tNs }) =>
        !this.isSupervised ||
        kills.some((kill) => kill.broker === previousLeader && Math.abs(kill.tNs - tNs) < MAX_FAILOVER_NS),
    );
  }

  /** First failover with acknowledgements for acks=all both before and after it; null if there is none. */
  get survivedElection(): Election | null {
    const times = this.acknowledgements.filter(({ acks }) => acks === -1).map(({ tNs }) => tNs);
    return this.failovers.find(({ tNs }) => times.some((at) => at < tNs) && times.some((at) => at > tNs)) ?? null;
  }

  /** Drops all data, because the topic was deleted or recreated. */
  private clear(): void {
    this.clearPrograms();
    this.records.clear();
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
