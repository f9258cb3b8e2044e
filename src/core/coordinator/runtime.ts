import type { MetadataDelta } from "../metadata/delta.ts";
import { emptyImage, type MetadataImage } from "../metadata/image.ts";
import type { Ports } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";
import type { CoordinatorObserver, CoordinatorPort } from "../replication/coordinator-port.ts";
import type { Log } from "../storage/log.ts";
import type { Coordinator } from "./coordinator.ts";
import type { Completion } from "./coordinator-result.ts";
import { ReplayQueue } from "./replay-queue.ts";
import type { CoordinatorShard, ShardOperation } from "./shard.ts";
import { type HostOptions, ShardHost, type TransactionalWriter, type TransactionEnd } from "./shard-host.ts";
import { SlicedWork } from "./sliced-work.ts";

/**
 * Runs a coordinator as a replicated state machine (Kafka: CoordinatorRuntime). It has a shard for
 * each partition of the coordinator's internal topic that this broker leads. A shard is loaded from
 * the log when leadership begins and discarded when it ends.
 *
 * A shard applies a request's records to its state immediately, and responds once they are committed. Reads wait in the
 * same queue, so no response exposes state that may still be lost. Apache Kafka instead keeps versions of the state,
 * and reverts failed writes. We keep plain maps, and load the shard again if an append fails, which only a disk failure
 * causes. Its waiting members then get NOT_COORDINATOR. After a timeout, the records stay in the log and in the state,
 * because the next coordinator will find them there.
 */
export class CoordinatorRuntime<S extends CoordinatorShard> implements Coordinator, CoordinatorObserver {
  /** Latest metadata, shared by all shards. */
  image: MetadataImage;
  /** Scheduler that runs the shards' long tasks in time slices. */
  readonly slicedWork: SlicedWork;
  readonly replayQueue: ReplayQueue;
  private readonly ports: Ports;
  private readonly logs: CoordinatorPort;
  private readonly options: HostOptions<S>;
  /** Shard hosts by partition. */
  private readonly hosts = new Map<number, ShardHost<S>>();
  private isStopped = false;

  constructor(ports: Ports, logs: CoordinatorPort, options: HostOptions<S>) {
    this.ports = ports;
    this.logs = logs;
    this.options = options;
    this.image = emptyImage();
    this.slicedWork = new SlicedWork(ports);
    this.replayQueue = new ReplayQueue(ports);
  }

  start(image: MetadataImage): void {
    this.image = image;
    this.logs.observe(this.options.topic, this);
  }

  /** Fails pending and new requests with NOT_COORDINATOR. */
  stop(): void {
    this.isStopped = true;
    for (const host of this.hosts.values()) host.close();
    this.hosts.clear();
  }

  onMetadata(delta: MetadataDelta, image: MetadataImage): void {
    this.image = image;
    for (const host of this.hosts.values()) if (host.isActive) host.run(() => host.shard.onMetadata(delta));
  }

  /** Runs the operation on the partition's shard, or fails it immediately. */
  write(partition: number, operation: ShardOperation<S>): void {
    const host = this.hosts.get(partition);
    if (host === undefined) operation.onFailed(ErrorCode.NOT_COORDINATOR, false);
    else if (!host.run(() => host.write(operation))) operation.onFailed(ErrorCode.UNKNOWN_SERVER_ERROR, true);
  }

  /**
   * Runs the operation like `write`, but within the producer's transaction (see
   * `ShardHost.writeTransactional`).
   */
  writeTransactional(partition: number, writer: TransactionalWriter, operation: ShardOperation<S>): void {
    const host = this.hosts.get(partition);
    if (host === undefined) operation.onFailed(ErrorCode.NOT_COORDINATOR, false);
    else if (!host.run(() => host.writeTransactional(writer, operation)))
      operation.onFailed(ErrorCode.UNKNOWN_SERVER_ERROR, true);
  }

  /**
   * Writes the marker that ends a transaction in the partition. All such markers must be written
   * here, so that the shard sees them in log order.
   */
  endTransaction(partition: number, end: TransactionEnd, completion: Completion): void {
    const host = this.hosts.get(partition);
    if (host === undefined) completion.onFailed(ErrorCode.NOT_COORDINATOR, false);
    else if (!host.run(() => host.endTransaction(end, completion)))
      completion.onFailed(ErrorCode.NOT_COORDINATOR, true);
  }

  /** Returns the shards on this broker, with null for each shard that is still loading. */
  shards(): (S | null)[] {
    return Array.from(this.hosts.values(), (host) => (host.state === "active" ? host.shard : null));
  }

  /**
   * Returns 0 if this broker coordinates the partition, otherwise NOT_COORDINATOR or
   * COORDINATOR_LOAD_IN_PROGRESS.
   */
  errorOf(partition: number): number {
    const host = this.hosts.get(partition);
    if (host === undefined) return ErrorCode.NOT_COORDINATOR;
    return host.state === "active" ? ErrorCode.NONE : ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
  }

  /** Returns a partition's shard, or null if the shard is not loaded on this broker. */
  shard(partition: number): S | null {
    const host = this.hosts.get(partition);
    return host !== undefined && host.state === "active" ? host.shard : null;
  }

  /** Returns the hosts of the loaded shards, for inspection. */
  activeHosts(): readonly ShardHost<S>[] {
    return [...this.hosts.values()].filter((host) => host.state === "active");
  }

  /**
   * Runs a check on all shards (see `ShardHost.runCheck`). Returns whether all shards have finished
   * it.
   */
  runCheck(check: (shard: S) => boolean): boolean {
    let isFinished = true;
    for (const host of this.hosts.values()) isFinished = host.runCheck(check) && isFinished;
    return isFinished;
  }

  onLeading(partition: number, leaderEpoch: number, log: Log): void {
    if (this.isStopped) return;
    const known = this.hosts.get(partition);
    if (known?.continueIn(leaderEpoch, log)) return;
    known?.close();
    this.addHost(partition, leaderEpoch, log).load();
  }

  replaceHost(partition: number, delayMs: number): void {
    const failed = this.hosts.get(partition);
    if (failed?.state === "closed") this.addHost(partition, failed.leaderEpoch, failed.log).loadAfter(delayMs);
  }

  private addHost(partition: number, leaderEpoch: number, log: Log): ShardHost<S> {
    const host = new ShardHost(this.ports, this.logs, this.options, this, partition, leaderEpoch, log);
    this.hosts.set(partition, host);
    return host;
  }

  onStoppedLeading(partition: number): void {
    const host = this.hosts.get(partition);
    if (host === undefined) return;
    this.hosts.delete(partition);
    host.close();
  }

  onHighWatermark(partition: number, offset: number): void {
    this.hosts.get(partition)?.onHighWatermark(offset);
  }
}
