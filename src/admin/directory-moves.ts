import { nameOf } from "../core/base/topic-partition.ts";
import { Apis } from "../core/protocol/apis.ts";
import { ErrorCode } from "../core/protocol/errors.ts";
import { MOVE_RATE_CONFIG } from "../core/replication/throttles/replication-throttles.ts";
import { Failure } from "../runtime/failure.ts";
import { DeniedFailure, onCluster } from "./access/rights.ts";
import { type Admin, throwIfError } from "./admin.ts";
import { alterConfigs, describeConfigs } from "./configs.ts";
import { describeLogDirectories, type LogDirectory } from "./log-directories.ts";
import { ClusterLogs, OUTAGE_LIMIT_MS, POLL_MS, REPORT_MS } from "./reassignments/progress.ts";

/** Longest wait for a broker to apply a rate, and the interval between the looks, in ms. */
const RATE_WAIT_MS = 5000;
const RATE_POLL_MS = 50;

const TIMEOUT_MS = 30_000;

/** A move of one replica between the log directories of its broker. */
export interface DirectoryMove {
  readonly topic: string;
  readonly partition: number;
  readonly broker: number;
  /** Paths of the log directories. If they are equal, the move cancels one that is running. */
  readonly before: string;
  readonly after: string;
}

/** A log of a topic, with the path of its log directory. */
type PlacedLog = LogDirectory["logs"][number] & { readonly path: string };

function logsOf(directories: readonly LogDirectory[], topic: string, isFuture: boolean): Map<number, PlacedLog> {
  const logs = directories.flatMap(({ path, logs }) => logs.map((log) => ({ ...log, path })));
  return new Map(
    logs.filter((log) => log.topic === topic && log.isFuture === isFuture).map((log) => [log.partition, log]),
  );
}

async function directoriesOf(admin: Admin, broker: number): Promise<LogDirectory[]> {
  return describeLogDirectories(await admin.broker(broker));
}

/**
 * Returns the moves that put a broker's replicas of `partitions`, or of the whole topic if that is
 * null, into the log directory `path`. Throws a `Failure` if the broker cannot do that.
 */
export async function planDirectoryMoves(
  admin: Admin,
  topic: string,
  partitions: readonly number[] | null,
  { broker, path }: { readonly broker: number; readonly path: string },
): Promise<DirectoryMove[]> {
  const directories = await directoriesOf(admin, broker);
  const target = directories.find((each) => each.path === path);
  if (target === undefined)
    throw new Failure(
      `Broker ${broker} has no log directory ${path}.`,
      `Use one of: ${directories.map((each) => each.path).join(", ")}.`,
    );
  const [current, future] = [false, true].map((isFuture) => logsOf(directories, topic, isFuture));
  const absent = partitions?.find((partition) => !current.has(partition));
  if (absent !== undefined || current.size === 0)
    throw new Failure(
      `Broker ${broker} has no online replica of ${absent === undefined ? topic : `${topic}-${absent}`}.`,
    );
  const moving = [...current.values()]
    .filter(({ partition }) => partitions?.includes(partition) ?? true)
    .filter((log) => log.path !== path || future.has(log.partition))
    .sort((a, b) => a.partition - b.partition);
  return moving.map(({ partition, path: before }) => ({ topic, partition, broker, before, after: path }));
}

/** Returns the moves that cancel a topic's running moves between log directories. */
export async function planDirectoryCancels(admin: Admin, topic: string): Promise<DirectoryMove[]> {
  return [...(await ClusterLogs.fetch(admin)).directories].flatMap(([broker, directories]) => {
    const future = logsOf(directories, topic, true);
    const moving = [...logsOf(directories, topic, false).values()].filter(({ partition }) => future.has(partition));
    return moving.map(({ partition, path }) => ({ topic, partition, broker, before: path, after: path }));
  });
}

/** Sends the moves of one topic to their brokers. Throws a `Failure` for the first one that is rejected. */
export async function startDirectoryMoves(admin: Admin, moves: readonly DirectoryMove[]): Promise<void> {
  for (const broker of new Set(moves.map((move) => move.broker))) {
    const own = moves.filter((move) => move.broker === broker);
    const dirs = [...new Set(own.map(({ after }) => after))].map((path) => {
      const partitions = own.filter(({ after }) => after === path).map(({ partition }) => partition);
      return { path, topics: [{ name: own[0].topic, partitions }] };
    });
    const { results } = await (await admin.broker(broker)).call(Apis.AlterReplicaLogDirs, { dirs }, TIMEOUT_MS);
    for (const { partitionIndex, errorCode } of results.flatMap(({ partitions }) => partitions)) {
      const move = own.find(({ partition }) => partition === partitionIndex) as DirectoryMove;
      const what = `Broker ${broker} cannot put ${nameOf(move)} into ${move.after}`;
      const reason = REASONS.get(errorCode);
      if (reason !== undefined) throw new Failure(`${what}: ${reason}.`);
      throwIfError(errorCode, null, what, onCluster("alter"));
    }
  }
}

const REASONS = new Map<number, string>([
  [ErrorCode.INVALID_TOPIC_EXCEPTION, "the topic's name is too long for the folder of a future log"],
  [ErrorCode.INVALID_REPLICA_ASSIGNMENT, "the directory is cordoned (cordoned.log.dirs)"],
  [ErrorCode.KAFKA_STORAGE_ERROR, "the directory is offline or too full, or the replica is offline"],
]);

/**
 * Waits until the moves of one topic have ended, even if brokers restart meanwhile, and reports the
 * open ones at intervals. Throws a `Failure` if a replica has ended up in another directory.
 */
export async function waitForDirectoryMoves(
  admin: Admin,
  moves: readonly DirectoryMove[],
  onProgress: (openMoves: number, remainingBytes: number) => void,
): Promise<void> {
  const nowMs = (): number => admin.runtime.monotonicNs() / 1e6;
  let [reportedMs, respondedMs] = [nowMs(), nowMs()];
  let misplaced: DirectoryMove | undefined;
  for (; ; await admin.runtime.pause(POLL_MS)) {
    let open: OpenMove[];
    try {
      open = await findOpenMoves(admin, moves);
      respondedMs = nowMs();
    } catch (error) {
      if (!(error instanceof Failure) || error instanceof DeniedFailure) throw error;
      if (nowMs() - respondedMs < OUTAGE_LIMIT_MS) continue;
      throw new Failure(error.message, "The broker continues the move when it runs. Repeat the command to wait again.");
    }
    if (open.length === 0) return;
    // While a broker redirects a move, it may briefly have no future log.
    if (open.some(({ move, isRunning }) => move === misplaced && !isRunning)) {
      const { broker, after } = misplaced as DirectoryMove;
      const message = `The move of ${nameOf(misplaced as DirectoryMove)} to ${after} has failed, or was cancelled or replaced.`;
      throw new Failure(message, `The log of broker ${broker} has the reason.`);
    }
    misplaced = open.find(({ isRunning }) => !isRunning)?.move;
    if (nowMs() - reportedMs < REPORT_MS) continue;
    reportedMs = nowMs();
    onProgress(
      open.length,
      open.reduce((sum, { remainingBytes }) => sum + remainingBytes, 0),
    );
  }
}

interface OpenMove {
  readonly move: DirectoryMove;
  readonly isRunning: boolean;
  readonly remainingBytes: number;
}

async function findOpenMoves(admin: Admin, moves: readonly DirectoryMove[]): Promise<OpenMove[]> {
  const open: OpenMove[] = [];
  for (const broker of new Set(moves.map((move) => move.broker))) {
    const directories = await directoriesOf(admin, broker);
    const [current, future] = [false, true].map((isFuture) => logsOf(directories, moves[0].topic, isFuture));
    for (const move of moves.filter((each) => each.broker === broker)) {
      const [log, copy] = [current.get(move.partition), future.get(move.partition)];
      if (log?.path === move.after) continue;
      const remainingBytes = Math.max(0, (log?.bytes ?? 0) - (copy?.bytes ?? 0));
      open.push({ move, isRunning: copy?.path === move.after, remainingBytes });
    }
  }
  return open;
}

/**
 * Limits all moves between a broker's log directories to `rate` bytes per second. Null removes the limit.
 * Apache Kafka responds before the broker has the config, so a move that started next would not be limited.
 */
export async function setDirectoryMoveRate(admin: Admin, broker: number, rate: number | null): Promise<void> {
  const resource = { type: "broker", name: String(broker) } as const;
  const value = rate === null ? null : String(rate);
  await alterConfigs(admin, resource, [{ name: MOVE_RATE_CONFIG, value }]);
  if (value === null) return;
  const { runtime } = admin;
  try {
    for (
      const deadline = runtime.wallMs() + RATE_WAIT_MS;
      runtime.wallMs() < deadline;
      await runtime.pause(RATE_POLL_MS)
    )
      if (
        (await describeConfigs(admin, resource)).some((each) => each.name === MOVE_RATE_CONFIG && each.value === value)
      )
        return;
  } catch (error) {
    // The right to alter configs implies that to describe them, unless that one is denied.
    if (!(error instanceof DeniedFailure)) throw error;
  }
}

/** Returns whether a broker has a limit of its own. */
export async function hasDirectoryMoveRate(admin: Admin, broker: number): Promise<boolean> {
  const configs = await describeConfigs(admin, { type: "broker", name: String(broker) });
  return configs.some(({ name, source }) => name === MOVE_RATE_CONFIG && source === "broker");
}

/** Removes a broker's limit, unless it is still moving a replica. Returns whether it did. */
export async function releaseDirectoryMoveRate(admin: Admin, broker: number): Promise<boolean> {
  const isMoving = (await directoriesOf(admin, broker)).some(({ logs }) => logs.some(({ isFuture }) => isFuture));
  if (!isMoving) await setDirectoryMoveRate(admin, broker, null);
  return !isMoving;
}
