import { ErrorCode } from "../../protocol/errors.ts";
import type {
  CoordinatorAppend,
  CoordinatorObserver,
  CoordinatorPort,
  TransactionOptions,
} from "../../replication/coordinator-port.ts";
import type { Log } from "../../storage/log.ts";
import { DEFAULT_LOG_CONFIG } from "../../storage/log-config.ts";
import type { LogManager } from "../../storage/log-manager.ts";
import { openManager, TEST_TOPIC_ID } from "../../storage/testing/opened.ts";
import { TestPorts } from "../../storage/testing/ports.ts";

/**
 * A `CoordinatorPort` whose logs are on an in-memory disk. The test controls which partitions this
 * broker leads and when records are committed.
 */
export class TestCoordinatorLogs implements CoordinatorPort {
  readonly ports: TestPorts;
  /**
   * Whether appended records are committed at the end of each turn of the event loop. If false, the
   * test must call `commit`.
   */
  autoCommits = true;
  /** Error that `appendError` returns for all partitions that this broker leads; 0 for none. */
  appendErrorCode = 0;
  /** Error that the next `append` returns, even if `appendError` returned none; 0 for none. */
  nextAppendError = 0;
  /** Value of the topic's `max.message.bytes`. */
  maxMessageBytes = 1048588;
  /** Sizes of the appended batches in bytes. */
  readonly batches: number[] = [];
  private readonly manager: LogManager;
  private readonly topic: string;
  private readonly ledPartitions = new Map<number, number>();
  private observer: CoordinatorObserver | null = null;

  constructor(topic: string, ports = new TestPorts()) {
    this.ports = ports;
    this.topic = topic;
    this.manager = openManager(ports);
  }

  observe(topic: string, observer: CoordinatorObserver): void {
    if (topic !== this.topic) throw new Error(`this test has no logs of ${topic}`);
    this.observer = observer;
  }

  lead(partition: number, epoch: number): void {
    this.ledPartitions.set(partition, epoch);
    const log = this.logOf(partition);
    log.startEpoch(epoch);
    this.observer?.onLeading(partition, epoch, log);
    this.settle();
  }

  resign(partition: number): void {
    this.ledPartitions.delete(partition);
    this.observer?.onStoppedLeading(partition);
    this.settle();
  }

  /** Commits all appended records. */
  commit(): void {
    for (const partition of this.ledPartitions.keys()) {
      const log = this.logOf(partition);
      if (log.highWatermark === log.appendEndOffset) continue;
      log.setHighWatermark(log.appendEndOffset);
      this.observer?.onHighWatermark(partition, log.highWatermark);
    }
  }

  /** Runs the event loop until there is no work left. */
  settle(): void {
    for (let i = 0; i < 10; i++) {
      this.ports.settle();
      if (this.autoCommits) this.commit();
    }
  }

  /** Advances the clock in small steps to simulate a running event loop. */
  advance(ms: number): void {
    for (let left = ms; left > 0; left -= 100) {
      this.ports.advance(Math.min(left, 100));
      this.settle();
    }
  }

  logOf(partition: number): Log {
    return (
      this.manager.log(this.topic, partition) ??
      this.manager.create(this.topic, TEST_TOPIC_ID, partition, { config: DEFAULT_LOG_CONFIG })
    );
  }

  append(
    _topic: string,
    partition: number,
    leaderEpoch: number,
    records: Uint8Array,
    terms: TransactionOptions = {},
  ): CoordinatorAppend {
    const rejection = this.nextAppendError || this.appendError(this.topic, partition, leaderEpoch);
    this.nextAppendError = 0;
    if (rejection !== 0) return { error: rejection, message: null, firstOffset: -1, endOffset: -1 };
    this.batches.push(records.length);
    const { error, message, firstOffset, lastOffset } = this.logOf(partition).appendAsLeader(
      records,
      leaderEpoch,
      "coordinator",
      undefined,
      terms.transactionVersion,
      terms.guard,
    );
    return { error, message, firstOffset, endOffset: lastOffset + 1 };
  }

  appendError(_topic: string, partition: number, leaderEpoch: number): number {
    return this.ledPartitions.get(partition) === leaderEpoch ? this.appendErrorCode : ErrorCode.NOT_LEADER_OR_FOLLOWER;
  }

  mayBeReplaced(_topic: string, partition: number): boolean {
    return !this.ledPartitions.has(partition);
  }

  maxBatchBytes(): number {
    return this.maxMessageBytes;
  }

  log(_topic: string, partition: number): Log | null {
    return this.logOf(partition);
  }

  highWatermark(_topic: string, partition: number): number {
    return this.logOf(partition).highWatermark;
  }

  leaderEpoch(_topic: string, partition: number): number {
    return this.ledPartitions.get(partition) ?? -1;
  }
}
