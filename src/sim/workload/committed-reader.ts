import { AbortedBatches, type AbortedTransaction } from "../../core/client/aborted-batches.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { lastOffset } from "../../core/protocol/records/batch.ts";
import { RecordCursor } from "../../core/protocol/records/cursor.ts";
import { Violation } from "../checkers/violation.ts";
import type { Judge } from "../judge/judge.ts";
import { buildFetchRequest, type ClusterClient, FETCH_VERSION } from "./client.ts";
import { LEDGER } from "./ledger.ts";
import { readRecords, splitBatches } from "./records.ts";

/**
 * Reads one partition of the `ledger` topic like a consumer with isolation.level=read_committed,
 * starting at offset 0.
 */
export class CommittedReader {
  readonly partition: number;
  position = 0;
  /** Last stable offset in the latest response. */
  lastStableOffset = -1;
  /** High watermark in the latest response. */
  highWatermark = -1;
  private readonly client: ClusterClient;
  private readonly judge: Judge;
  private readonly cursor: RecordCursor;
  private isStopped = false;

  constructor(client: ClusterClient, judge: Judge, partition: number) {
    this.client = client;
    this.judge = judge;
    this.cursor = new RecordCursor(client.ports.compression);
    this.partition = partition;
  }

  stop(): void {
    this.isStopped = true;
  }

  onTimer(): void {
    this.poll();
  }

  poll(): void {
    if (this.isStopped) return;
    const info = this.client.partitionInfo(LEDGER, this.partition);
    const link = info === null ? null : this.client.link(info.leader);
    const pollAgain = (ms: number) => this.client.ports.timers.schedule(ms, this);
    if (info === null || link === null) {
      this.client.refresh();
      pollAgain(200);
      return;
    }
    link.send(
      Apis.Fetch,
      FETCH_VERSION,
      buildFetchRequest(info, this.partition, this.position, 1, 0),
      4000,
      (response) => {
        const partition = response.responses[0]?.partitions[0];
        if (partition === undefined || partition.errorCode !== 0) {
          this.client.refresh();
          pollAgain(150);
          return;
        }
        this.lastStableOffset = partition.lastStableOffset;
        this.highWatermark = partition.highWatermark;
        const before = this.position;
        if (partition.records !== null) this.readBatches(partition.records, partition.abortedTransactions ?? []);
        pollAgain(this.position > before ? 50 : 500);
      },
      () => {
        this.client.refresh();
        pollAgain(150);
      },
    );
  }

  private readBatches(bytes: Uint8Array, abortedTransactions: readonly AbortedTransaction[]): void {
    const aborted = new AbortedBatches(abortedTransactions, this.cursor);
    for (const batch of splitBatches(bytes)) {
      const last = lastOffset(batch, 0);
      if (last >= this.lastStableOffset) {
        throw new Violation(
          20,
          `ledger-${this.partition}: offset ${last} is served, but the last stable offset is ${this.lastStableOffset}`,
        );
      }
      if (!aborted.has(batch, 0)) {
        for (const record of readRecords(batch, [], this.position))
          this.judge.onRead({ ...record, partition: `${LEDGER}-${this.partition}` });
      }
      this.position = Math.max(this.position, last + 1);
    }
  }
}
