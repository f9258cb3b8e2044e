import assert from "node:assert/strict";
import { PeerLink } from "../../src/core/client/peer-link.ts";
import type { HostPort } from "../../src/core/config/node-config.ts";
import { directoryOf } from "../../src/core/metadata/partition.ts";
import { type Disk, type DiskCompletion, DiskError, type DiskFile } from "../../src/core/ports/index.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { MOVE_RATE_CONFIG } from "../../src/core/replication/throttles/replication-throttles.ts";
import { CUT_TAIL, DESCRIPTION_FILE } from "../../src/core/storage/retained/copy-folders.ts";
import { StoryCluster } from "./story/cluster.ts";
import type { StoryOptions } from "./story/options.ts";
import { produceRequest } from "./story/records.ts";

/** The log directories. The first has the metadata log, so that both others can fail. */
const [META, FROM, TO] = ["/data", "/from", "/to"];

export { FROM, META, TO };
export const SMALL_SEGMENTS = { "internal.segment.bytes": "10000", "min.insync.replicas": "1" };

/** Called before each operation that changes a disk or locks a directory. Returns the code of its error, if any. */
export type DiskWatcher = (operation: string, path: string) => string | undefined;

const CHANGES = new Set(["makeDirectory", "rename", "remove", "writeSync", "truncate", "syncDirectorySync", "lock"]);
const ASYNC_CHANGES = new Set(["write", "sync", "syncDirectory", "writeFileAtomically", "removeTree"]);

/** Returns a disk or file whose changes go through `watch`. */
export function watched<T extends Disk | DiskFile>(target: T, watch: DiskWatcher): T {
  const invoke = (name: string, method: (...args: unknown[]) => unknown, args: unknown[]): unknown => {
    const path = "path" in target ? target.path : String(args[0]);
    const isChange = CHANGES.has(name) || ASYNC_CHANGES.has(name) || (name === "open" && args[1] === true);
    const code = isChange ? watch(name, path) : undefined;
    if (code !== undefined) {
      const error = new DiskError(code, path, `${name} failed with ${code}`);
      if (!ASYNC_CHANGES.has(name)) throw error;
      const completion = args.pop() as DiskCompletion;
      args.push({ onDiskDone: () => completion.onDiskDone(error) });
    }
    const result = method.apply(target, args);
    return name === "open" ? watched(result as DiskFile, watch) : result;
  };
  return new Proxy(target, {
    get(_, name) {
      const value = Reflect.get(target, name);
      return typeof value === "function" ? (...args: unknown[]) => invoke(String(name), value as never, args) : value;
    },
  });
}

const watchers = new WeakMap<StoryCluster, DiskWatcher | null>();

/** Returns a running cluster whose brokers have three log directories. The steps below use broker 1 and t-0. */
export function directoryCluster({ properties, ...options }: StoryOptions = {}): StoryCluster {
  const directories = { "log.dirs": [META, FROM, TO].join(), "log.segment.delete.delay.ms": "100" };
  const cluster = new StoryCluster({ nodes: 1, ...options, properties: { ...directories, ...properties } });
  const disk = cluster.disk(1);
  const portFor = disk.portFor.bind(disk);
  disk.portFor = (process) => watched(portFor(process), (operation, path) => watchers.get(cluster)?.(operation, path));
  return cluster.boot();
}

export function watchDisk(cluster: StoryCluster, watcher: DiskWatcher | null): void {
  watchers.set(cluster, watcher);
}

/** Creates the topic in `FROM`, with `count` records of about 1,000 bytes. */
export function withLog(
  cluster: StoryCluster,
  count: number,
  configs: Record<string, string> = {},
  brokerIds = [1],
): StoryCluster {
  assert.equal(moveTo(cluster, FROM), "UNKNOWN_TOPIC_OR_PARTITION");
  cluster.createTopic("t", brokerIds, { ...SMALL_SEGMENTS, ...configs });
  cluster.fill(count);
  cluster.run(20);
  assert.deepEqual(folders(cluster), [`${FROM}/t-0`]);
  return cluster;
}

/** Requests a directory for a replica. Returns the name of the error code. */
export function moveTo(cluster: StoryCluster, path: string, name = "t", partition = 0): string {
  const dirs = [{ path, topics: [{ name, partitions: [partition] }] }];
  return errorName(cluster.request(1, Apis.AlterReplicaLogDirs, 2, { dirs }).results[0].partitions[0].errorCode);
}

/** Like `moveTo`, but does not wait for the response, which a crash may prevent. */
export function requestMove(cluster: StoryCluster, path: string): void {
  const dirs = [{ path, topics: [{ name: "t", partitions: [0] }] }];
  newLink(cluster).call(Apis.AlterReplicaLogDirs, 2, { dirs, acceptLoss: [] }, { onResponse() {}, onNoResponse() {} });
}

function newLink(cluster: StoryCluster): PeerLink {
  const { ports, brokers } = cluster.createClient();
  return new PeerLink(ports, { ...(brokers.get(1) as HostPort), clientId: "other", requestTimeoutMs: 10_000 });
}

/** Appends records with acks=1 on a broker that believes that it leads. */
export function produceOn(cluster: StoryCluster, id: number, count: number, label: string): void {
  for (let i = 0; i < count; i++) cluster.write(label.padEnd(900, "-"), { broker: id, acks: 1 });
  cluster.run(20);
}

export function throttle(cluster: StoryCluster, bytesPerSecond = Number.MAX_SAFE_INTEGER): void {
  cluster.setConfigs({ [MOVE_RATE_CONFIG]: String(bytesPerSecond) }, 1);
}

/** Starts a move, and stops it with the throttle after a second. */
export function moveHalfway(cluster: StoryCluster, bytesPerSecond = 15_000): void {
  throttle(cluster, bytesPerSecond);
  assert.equal(moveTo(cluster, TO), "NONE");
  cluster.run(1000);
  throttle(cluster, 0);
  cluster.run(500);
  assert.deepEqual(folders(cluster), [`${FROM}/t-0`, `${TO}/t-0.*-future`]);
}

/** Returns the partition's folders apart from cut tails, with `*` for the random part of a name. */
export function folders(cluster: StoryCluster, name = "t-0"): string[] {
  const isCutTail = (path: string): boolean => {
    const description = cluster.disk(1).find(`${path}/${DESCRIPTION_FILE}`);
    return description?.isDirectory === false && Buffer.from(description.contents()).includes(CUT_TAIL.reason);
  };
  return [META, FROM, TO].flatMap((path) =>
    cluster
      .files(1, path)
      .filter((each) => each === name || (each.startsWith(`${name}.`) && !isCutTail(`${path}/${each}`)))
      .map((each) => `${path}/${each.replace(/[0-9a-f]{32}/, "*")}`),
  );
}

/** Returns what DescribeLogDirs says about the partition's future log, if it has one. */
export function futureLog(cluster: StoryCluster): { path: string; bytes: number; lag: number } | undefined {
  const { results } = cluster.request(1, Apis.DescribeLogDirs, 4, { topics: [{ topic: "t", partitions: [0] }] });
  return results.flatMap(({ logDir: path, topics }) =>
    (topics[0]?.partitions ?? [])
      .filter(({ isFutureKey }) => isFutureKey)
      .map(({ partitionSize: bytes, offsetLag: lag }) => ({ path, bytes, lag })),
  )[0];
}

/** Waits until the log's only folder is in `path`, and the metadata says so. */
export function untilIn(cluster: StoryCluster, path: string): void {
  const isThere = (): boolean =>
    folders(cluster).join() === `${path}/t-0` && directoryOf(cluster.partition(), 1) === cluster.log(1).directoryId;
  cluster.until(isThere, 30_000, `the log is only in ${path}`);
  assert.equal(cluster.log(1).directory, `${path}/t-0`);
}

/** Asserts that no broker has taken anything for damage. */
export function assertNoDamage(cluster: StoryCluster, where = ""): void {
  assert.doesNotMatch(cluster.transcript(2000), /damaged|set aside|was lost/, where);
}

/**
 * Sends the records from offset `from` on, one every `pauseMs`, as an idempotent
 * producer. Returns a function that stops the producer.
 */
export function keepProducing(cluster: StoryCluster, from: number, pauseMs: number): () => void {
  const { timers } = cluster.createClient().ports;
  const link = newLink(cluster);
  let isStopped = false;
  const send = (offset: number): void => {
    if (isStopped) return;
    const value = `record ${offset}`.padEnd(900, "-");
    const request = produceRequest(value, { producerId: 7, producerEpoch: 0, baseSequence: offset });
    link.call(Apis.Produce, 9, request as never, {
      onResponse: ({ responses }) => {
        const [{ errorCode, baseOffset }] = responses[0].partitionResponses;
        if (isStopped && errorCode !== 0) return;
        assert.deepEqual([errorName(errorCode), baseOffset], ["NONE", offset]);
        cluster.written[offset] = value;
        timers.schedule(pauseMs, { onTimer: () => send(offset + 1) });
      },
      onNoResponse: (why) => assert.ok(isStopped, why),
    });
  };
  send(from);
  return () => {
    isStopped = true;
  };
}
