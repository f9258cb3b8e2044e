import type { ConsoleEvent } from "../../console/event.ts";

/**
 * A second topic of a chapter, to which the learner copies one message with acks=all. The page gets
 * no events about this topic's records, so the replicas' contents are derived from the producer's
 * response and the ISR.
 */
export class TopicCopy {
  readonly topic: string;
  readonly replicas: readonly number[];
  /** The copied message; null until it is sent. */
  value: string | null = null;
  /** Offset of the message; null until it is acknowledged. */
  offset: number | null = null;
  /** Current leader; −1 if there is none. */
  leader: number;
  isr: readonly number[];
  /** Whether the consumer has read the same bytes from this topic; null until it has read any. */
  isReadEqual: boolean | null = null;
  /** Brokers whose disks were wiped, and that have not rejoined the ISR since. */
  private readonly wiped = new Set<number>();
  private partitionEpoch = -1;

  constructor(topic: string, replicas: readonly number[]) {
    this.topic = topic;
    this.replicas = replicas;
    this.leader = replicas[0];
    this.isr = replicas;
  }

  /** Returns whether a broker's disk has the message. */
  isOn(broker: number): boolean {
    return this.offset !== null && this.replicas.includes(broker) && !this.wiped.has(broker);
  }

  apply(event: ConsoleEvent): void {
    const { kind, broker, detail = {} } = event;
    if (kind === "run" && event.topic === this.topic) this.value = String(detail.value);
    // Earlier events may be about a topic of the same name from a previous attempt.
    if (this.value === null) return;
    if (kind === "fault" && event.cause === "wipe") this.wiped.add(broker);
    if (event.topic !== this.topic) return;
    if (kind === "answer") this.offset = event.offset ?? null;
    else if (kind === "read" && detail.failed !== true) this.isReadEqual = detail.equal === true;
    else if ((kind === "leader" || kind === "isr") && detail.proposed !== true) this.onPartitionChange(event);
  }

  private onPartitionChange({ leader = this.leader, isr = this.isr, detail }: ConsoleEvent): void {
    const partitionEpoch = Number(detail?.partitionEpoch ?? -1);
    if (partitionEpoch < this.partitionEpoch) return;
    for (const broker of isr) if (!this.isr.includes(broker)) this.wiped.delete(broker);
    this.partitionEpoch = partitionEpoch;
    this.leader = leader;
    this.isr = isr;
  }
}
