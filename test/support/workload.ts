import { Admin } from "../../src/admin/admin.ts";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { pause } from "../../src/admin/readiness.ts";
import type { Isolation } from "../../src/admin/records/isolation.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import type { RunningCluster } from "./cluster.ts";
import { type Acknowledged, assertExactlyOnceInOrder, type Read } from "./history.ts";
import { allRecords } from "./records.ts";

/** Longer than the producer retries one record, so that its more precise error comes first. */
const PROGRESS_LIMIT_MS = 120_000;

/**
 * Acknowledged records of one partition, each with its acknowledgement time from
 * `performance.now()`, in ms.
 */
interface Lane {
  readonly acknowledged: (Acknowledged & { atMs: number })[];
}

/**
 * Sends records to all partitions of a topic at a steady rate. The producer is idempotent, uses
 * acks=all, and sends one record at a time per partition. Sequence numbers are assigned to
 * partitions as `assertExactlyOnceInOrder` expects.
 */
export class Workload {
  readonly topic: string;
  readonly partitions: number;
  private readonly cluster: RunningCluster;
  private readonly lanes: Lane[];
  private readonly sender: RecordSender;
  private stopAt: number | null = null;
  /** First error of the producer, which ends the load; null if there is none. */
  private failure: unknown = null;
  private running: Promise<unknown> = Promise.resolve();

  private constructor(cluster: RunningCluster, topic: string, partitions: number, sender: RecordSender) {
    this.cluster = cluster;
    this.topic = topic;
    this.partitions = partitions;
    this.sender = sender;
    this.lanes = Array.from({ length: partitions }, () => ({ acknowledged: [] }));
  }

  static async start(cluster: RunningCluster, topic: string, partitions: number, perSecond: number): Promise<Workload> {
    const admin = await Admin.connect(cluster.bootstrapServers);
    const sender = new RecordSender(admin, topic, await recordPorts(), 0);
    await sender.open();
    const workload = new Workload(cluster, topic, partitions, sender);
    const intervalMs = (1000 * partitions) / perSecond;
    const lanes = workload.lanes.map((lane, partition) =>
      workload.run(lane, partition, intervalMs).catch((error: unknown) => {
        workload.failure ??= error;
        workload.stopAt = 0;
      }),
    );
    workload.running = Promise.all(lanes).then(() => admin.close());
    return workload;
  }

  /**
   * Waits until `records` more records are acknowledged in every partition. Throws if the producer
   * fails, or if that takes longer than `PROGRESS_LIMIT_MS`.
   */
  async progress(records: number): Promise<void> {
    const targets = this.lanes.map((lane) => lane.acknowledged.length + records);
    const deadline = performance.now() + PROGRESS_LIMIT_MS;
    for (;;) {
      const behind = this.lanes.findIndex((lane, index) => lane.acknowledged.length < targets[index]);
      if (behind < 0) return;
      if (this.failure !== null) throw this.failure;
      if (performance.now() > deadline)
        throw new Error(`${this.topic}-${behind} did not get ${records} more records within ${PROGRESS_LIMIT_MS} ms`);
      await pause(5);
    }
  }

  /**
   * Stops when all partitions have the same number of records, so that no sequence number is
   * missing. Throws if the producer has failed.
   */
  async stop(): Promise<void> {
    this.stopAt ??= Math.max(...this.lanes.map((lane) => lane.acknowledged.length)) + 2;
    await this.running;
    if (this.failure !== null) throw this.failure;
  }

  /** Stops after the records in flight, and ignores failures. Used to clean up after a test. */
  async abandon(): Promise<void> {
    this.stopAt = 0;
    await this.running;
  }

  get acknowledged(): Acknowledged[] {
    return this.lanes.flatMap((lane) => lane.acknowledged);
  }

  /** Longest gap between two acknowledgements in any partition, in ms. */
  get longestGapMs(): number {
    let longest = 0;
    for (const { acknowledged } of this.lanes) {
      for (let i = 1; i < acknowledged.length; i++)
        longest = Math.max(longest, acknowledged[i].atMs - acknowledged[i - 1].atMs);
    }
    return longest;
  }

  /**
   * Reads all records from the running brokers, and compares them with the acknowledged records.
   */
  async verify(): Promise<void> {
    const { acknowledged } = this;
    assertExactlyOnceInOrder(
      acknowledged,
      await readAll(this.cluster, this.topic),
      acknowledged.length,
      this.partitions,
    );
  }

  private async run(lane: Lane, partition: number, intervalMs: number): Promise<void> {
    const begin = performance.now();
    for (let i = 0; this.stopAt === null || i < this.stopAt; i++) {
      const wait = begin + i * intervalMs - performance.now();
      if (wait > 0) await pause(wait);
      const sequence = i * this.partitions + partition;
      const [sent] = await this.sender.sendTo(partition, [
        { key: null, value: new TextEncoder().encode(`${sequence} a record`) },
      ]);
      lane.acknowledged.push({ partition, offset: sent.baseOffset, sequence, atMs: performance.now() });
    }
  }
}

/** Reads all records of a topic. Their values must begin with a sequence number. */
export async function readAll(cluster: RunningCluster, topic: string, isolation?: Isolation): Promise<Read[]> {
  const records = await allRecords(cluster, topic, isolation);
  return records.map(({ partition, offset, value }) => ({ partition, offset, sequence: Number.parseInt(value, 10) }));
}
