import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../core/protocol/errors.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import { Violation } from "../checkers/violation.ts";
import { isCompacted } from "../scenario-compaction.ts";
import { buildFetchRequest, type ClusterClient, FETCH_VERSION } from "./client.ts";
import { endOffsetOf, type ReadRecord, readRecords } from "./records.ts";

const LIST_OFFSETS_VERSION = 7;

/**
 * The fetch mode of a reader. "leader" reads from the leader, and "anywhere" reads from any
 * replica. "verifies" reads from the leader as fast as possible, and "member" reads from the leader
 * with a pause after each response.
 */
export type ReaderKind = "leader" | "anywhere" | "verifies" | "member";

/** Reads one partition, from offset 0 unless `position` is changed. */
export class PartitionReader {
  private readonly world: CheckedCluster;
  private readonly client: ClusterClient;
  readonly topic: string;
  readonly partition: number;
  private readonly kind: ReaderKind;
  position = 0;
  /** High watermark in the leader's last response; −1 before the first response. */
  highWatermark = -1;
  private isBusy = false;
  private isStopped = false;
  /** Number of responses from the partition's leader. */
  responseCount = 0;

  constructor(world: CheckedCluster, client: ClusterClient, topic: string, partition: number, kind: ReaderKind) {
    this.world = world;
    this.client = client;
    this.topic = topic;
    this.partition = partition;
    this.kind = kind;
  }

  stop(): void {
    this.isStopped = true;
  }

  poll(): void {
    if (this.isBusy || this.isStopped) return;
    const info = this.client.partitionInfo(this.topic, this.partition);
    if (info === null) {
      this.client.refresh();
      this.pollAgain(200);
      return;
    }
    const random = this.client.ports.random;
    const follower = this.kind === "anywhere" && random.below(2) === 0;
    const broker = follower ? info.replicas[random.below(info.replicas.length)] : info.leader;
    const link = this.client.link(broker);
    if (link === null) {
      this.client.refresh();
      this.pollAgain(200);
      return;
    }
    this.isBusy = true;
    link.send(
      Apis.Fetch,
      FETCH_VERSION,
      // A verifier reads all partitions over one connection, on which the broker responds to
      // requests in order. Its requests must not wait for new records, or they would delay each
      // other.
      buildFetchRequest(info, this.partition, this.position, 0, this.kind === "verifies" ? 0 : 500),
      5000,
      (response) => {
        if (response.throttleTimeMs > 0) this.world.count("client throttled");
        this.isBusy = false;
        if (response.errorCode !== 0) {
          this.pollAgain(200);
          return;
        }
        const partition = response.responses[0]?.partitions[0];
        if (partition === undefined) this.pollAgain(100);
        else this.onPartitionResponse(partition, broker, broker === info.leader);
      },
      () => {
        this.isBusy = false;
        this.client.refresh();
        this.pollAgain(100);
      },
    );
  }

  private onPartitionResponse(
    partition: { errorCode: number; highWatermark: number; records: unknown },
    broker: number,
    fromLeader: boolean,
  ): void {
    const error = partition.errorCode;
    if (error === ErrorCode.OFFSET_OUT_OF_RANGE) {
      this.onOutOfRange(broker, fromLeader);
      return;
    }
    if (error !== 0) {
      this.world.count(`fetch: ${errorName(error)}`);
      this.client.refresh();
      this.pollAgain(100);
      return;
    }
    const records = partition.records as Uint8Array | null;
    let advanced = false;
    if (records !== null && records.length > 0) advanced = this.checkRecords(records, partition.highWatermark, broker);
    if (fromLeader) {
      this.responseCount++;
      this.highWatermark = partition.highWatermark;
    }
    if (advanced) this.world.count("fetch with records");
    if (this.kind === "verifies") this.pollAgain(advanced ? 0 : 200);
    // A fetch returns only one of the tiny remote segments.
    else if (
      this.kind === "member" &&
      this.world.scenario.tiers !== undefined &&
      this.position + 10 < this.highWatermark
    )
      this.pollAgain(advanced ? 20 : 400);
    else if (this.kind === "member") this.pollAgain(400);
    else this.pollAgain(advanced ? 100 : 150);
  }

  private checkRecords(bytes: Uint8Array, highWatermark: number, broker: number): boolean {
    const records: ReadRecord[] = [];
    readRecords(bytes, records, this.position); // The first batch may start before this offset.
    const before = this.position;
    const truth = this.world.checker.checkerNamed(this.topic, this.partition);
    const hasGaps = isCompacted(this.world.scenario, this.topic);
    for (const record of records) {
      if (record.offset >= highWatermark) {
        throw new Violation(
          10,
          `${this.topic}-${this.partition}: broker ${broker} served offset ${record.offset} with high watermark ${highWatermark}`,
        );
      }
      if (!hasGaps && record.offset > this.position && !truth?.tainted) {
        throw new Violation(
          30,
          `${this.topic}-${this.partition}: broker ${broker} skipped from offset ${this.position} to ${record.offset}`,
        );
      }
      truth?.onServed(broker, record.offset);
      this.world.judge.onRead({ ...record, partition: `${this.topic}-${this.partition}` });
      this.position = record.offset + 1;
    }
    if (hasGaps) this.position = Math.max(this.position, endOffsetOf(bytes));
    return this.position > before;
  }

  /**
   * Handles an offset that is out of range, either because its records were deleted or because the
   * replica is lagging. Requests the log start offset if the error came from the leader or if the
   * partition may have lost records.
   */
  private onOutOfRange(broker: number, fromLeader: boolean): void {
    const truth = this.world.checker.checkerNamed(this.topic, this.partition);
    if (!fromLeader || truth === null || truth.tainted) {
      this.client.refresh();
      if (truth?.tainted) this.position = 0;
      else this.pollAgain(100);
      if (!truth?.tainted) return;
    }
    const link = this.client.link(broker);
    if (link === null) {
      this.pollAgain(100);
      return;
    }
    this.isBusy = true;
    link.send(
      Apis.ListOffsets,
      LIST_OFFSETS_VERSION,
      {
        replicaId: -1,
        isolationLevel: 0,
        topics: [
          { name: this.topic, partitions: [{ partitionIndex: this.partition, timestamp: -2, currentLeaderEpoch: -1 }] },
        ],
      },
      3000,
      (response) => {
        this.isBusy = false;
        const result = response.topics[0]?.partitions[0];
        if (result !== undefined && result.errorCode === 0) {
          if (result.offset > this.position) this.position = result.offset;
          this.world.judge.onLogStart(`${this.topic}-${this.partition}`, result.offset);
        }
        this.pollAgain(100);
      },
      () => {
        this.isBusy = false;
        this.pollAgain(200);
      },
    );
  }

  private pollAgain(delayMs: number): void {
    if (!this.isStopped) this.client.ports.timers.schedule(delayMs, this);
  }

  onTimer(): void {
    this.poll();
  }
}
