import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { createConnection, createServer, type Server, type Socket } from "node:net";
import { ExitCode, Failure, messageOf } from "../runtime/failure.ts";
import { isDiskDelay } from "../runtime/faults/faultable-disk.ts";
import { setTimeout } from "../runtime/time/real-time.ts";
import { type CorruptionSpec, DAMAGES } from "./faults/corruption.ts";
import {
  type ControlRequest,
  DATA_FAULTS,
  delayedDirectory,
  executeCommand,
  FAULTS,
  type ProcessReport,
  targetBrokers,
} from "./faults/faults.ts";
import type { RunningCluster } from "./running-cluster.ts";
import type { SnapshotSummary } from "./snapshots/snapshot-file.ts";

export type ControlReply =
  | { readonly processes: readonly ProcessReport[] }
  | { readonly saved: SnapshotSummary }
  | { readonly now: number }
  | { readonly error: string; readonly advice: string; readonly exitCode: ExitCode };

/** A request to save a snapshot of the cluster in `file`, an absolute path. */
interface SaveRequest {
  readonly file: string;
}

/** A request to reset the cluster to the snapshot in the file `restore`, an absolute path. */
interface RestoreRequest {
  readonly restore: string;
}

/** A request to skip time on the brokers' clocks. */
interface SkipRequest {
  readonly skipMs: number;
  /** Whether to expire the sessions of all group members first. */
  readonly areSilent: boolean;
}

type Request = ControlRequest | SaveRequest | RestoreRequest | SkipRequest;

const MAX_LINE_LENGTH = 1_048_576;

/**
 * Accepts commands from this user's other processes. Each connection carries one request and one
 * response, each as a line of JSON. After responding to an `end` request, the server calls `end`,
 * which must stop this process and thereby close the connection.
 */
export async function serveControl(cluster: RunningCluster, path: string, end: () => void): Promise<Server> {
  if (process.platform !== "win32") await rm(path, { force: true });
  const server = createServer((socket) => {
    socket.on("error", () => socket.destroy());
    let isEndRequest = false;
    readLine(socket)
      .then(async (line): Promise<ControlReply> => {
        const { file, restore, skipMs, areSilent } = JSON.parse(line) as Partial<
          SaveRequest & RestoreRequest & SkipRequest
        >;
        if (typeof file === "string") return { saved: await saveTo(cluster, file) };
        if (typeof restore === "string") return { now: await restoreFrom(cluster, restore) };
        if (typeof skipMs === "number") return { now: await skipTimeOn(cluster, skipMs, areSilent === true) };
        const request = parseRequest(line);
        requireDelayedDirectory(cluster, request);
        isEndRequest = request.verb === "end";
        return { processes: await executeCommand(cluster, request) };
      })
      .then(
        (reply) => reply,
        (error): ControlReply => ({
          error: messageOf(error),
          advice: error instanceof Failure ? error.advice : "",
          exitCode: error instanceof Failure ? error.exitCode : ExitCode.failure,
        }),
      )
      .then((reply) => {
        const text = `${JSON.stringify(reply)}\n`;
        if (!isEndRequest) return socket.end(text);
        socket.unref();
        socket.write(text);
        return end();
      });
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(path, resolve);
  });
  server.unref();
  return server;
}

/** Returns whether a supervisor listens at `path`. */
export function acceptsControl(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createConnection(path);
    socket.once("connect", () => {
      socket.destroy();
      resolve(true);
    });
    socket.once("error", () => resolve(false));
  });
}

async function saveTo(cluster: RunningCluster, file: string): Promise<SnapshotSummary> {
  if (cluster.snapshot === undefined) throw new Failure("This cluster does not support snapshots.");
  const { writeSnapshotFile } = await import("./snapshots/snapshot-file.ts");
  return writeSnapshotFile(await cluster.snapshot(), file);
}

/** Resets the cluster to the snapshot in a file. Returns the time on the brokers' clocks. */
async function restoreFrom(cluster: RunningCluster, file: string): Promise<number> {
  if (cluster.restore === undefined || cluster.now === undefined)
    throw inProcessFailure("Only a cluster started with --in-process can be restored.");
  const { readSnapshotFile } = await import("./snapshots/snapshot-file.ts");
  await cluster.restore(await readSnapshotFile(file));
  return cluster.now();
}

/** Skips time. Returns the time on the brokers' clocks. */
async function skipTimeOn(cluster: RunningCluster, ms: number, areSilent: boolean): Promise<number> {
  if (cluster.advance === undefined || cluster.now === undefined)
    throw inProcessFailure("Only a cluster started with --in-process can skip time.");
  await cluster.advance(ms, areSilent);
  return cluster.now();
}

function inProcessFailure(problem: string): Failure {
  return new Failure(
    problem,
    "Use `holdfast up --in-process`, or run your tests with `holdfast exec --in-process -- COMMAND`.",
    ExitCode.usage,
  );
}

/** Sends one command to the supervisor that listens at `path`. */
export async function sendControl(path: string, request: ControlRequest): Promise<readonly ProcessReport[]> {
  return (await send<{ processes: readonly ProcessReport[] }>(path, request)).processes;
}

/** Saves a snapshot of the cluster whose supervisor listens at `path`. */
export async function saveSnapshot(path: string, file: string): Promise<SnapshotSummary> {
  return (await send<{ saved: SnapshotSummary }>(path, { file })).saved;
}

/**
 * Resets the cluster whose supervisor listens at `path` to the snapshot in the file `restore`.
 * Returns the time on the brokers' clocks.
 */
export function restoreSnapshot(path: string, restore: string): Promise<number> {
  return requestTimeChange(path, { restore });
}

/**
 * Skips time in the cluster whose supervisor listens at `path`. Returns the time on the brokers'
 * clocks.
 */
export function skipTime(path: string, skipMs: number, areSilent: boolean): Promise<number> {
  return requestTimeChange(path, { skipMs, areSilent });
}

async function requestTimeChange(path: string, request: RestoreRequest | SkipRequest): Promise<number> {
  return (await send<{ now: number }>(path, request)).now;
}

async function send<Reply extends SuccessReply>(path: string, request: Request): Promise<Reply> {
  const socket = createConnection(path);
  try {
    return (await requestReply(socket, request)) as Reply;
  } finally {
    socket.destroy();
  }
}

/**
 * Requests that the supervisor stop its cluster and exit. Resolves to true when the supervisor has
 * exited, or to false after `limitMs`.
 */
export async function endSupervisor(path: string, limitMs: number): Promise<boolean> {
  const socket = createConnection(path);
  const closed = new Promise<true>((resolve) => socket.once("close", () => resolve(true)));
  try {
    await requestReply(socket, { verb: "end", broker: null });
    const late = new Promise<false>((resolve) => setTimeout(() => resolve(false), limitMs).unref());
    return await Promise.race([closed, late]);
  } finally {
    socket.destroy();
  }
}

type SuccessReply = Exclude<ControlReply, { readonly error: string }>;

async function requestReply(socket: Socket, request: Request): Promise<SuccessReply> {
  socket.write(`${JSON.stringify(request)}\n`);
  let line: string;
  try {
    line = await readLine(socket);
  } catch (error) {
    throw new Failure(
      `The cluster's supervisor is not responding: ${messageOf(error)}.`,
      "Is its `holdfast up` still running?",
    );
  }
  const reply = JSON.parse(line) as ControlReply;
  if ("error" in reply) throw new Failure(reply.error, reply.advice, reply.exitCode);
  return reply;
}

/** Refuses a disk fault that would have no effect, because its directory is misspelled. */
function requireDelayedDirectory(cluster: RunningCluster, request: ControlRequest): void {
  if (request.diskDelay === undefined) return;
  for (const broker of targetBrokers(cluster, request)) {
    const directory = delayedDirectory(broker, request.diskDelay);
    if (directory === null || existsSync(directory) || !existsSync(broker.plan.dataDir)) continue;
    const advice = `Use one of its log directories, or a folder in ${broker.plan.dataDir}.`;
    throw new Failure(`Broker ${broker.plan.id} has no directory ${directory}.`, advice, ExitCode.usage);
  }
}

function parseRequest(line: string): ControlRequest {
  const { verb, broker, partition, msPerWrite, diskDelay, corruption, requests } = JSON.parse(line) as Partial<
    Record<keyof ControlRequest, unknown>
  >;
  const isKnown = [...FAULTS, ...DATA_FAULTS, "requests", "processes", "end"].some((known) => known === verb);
  if (!isKnown) throw new Failure(`Unknown supervisor command: ${JSON.stringify(verb)}.`);
  if (broker !== null && !Number.isSafeInteger(broker))
    throw new Failure(`Invalid broker id: ${JSON.stringify(broker)}.`);
  const request = { verb: verb as ControlRequest["verb"], broker: broker as number | null };
  if (verb === "partition") return { ...request, partition: parsePartition(partition) };
  if (verb === "corrupt") return { ...request, corruption: parseCorruption(corruption) };
  if (verb === "requests") return { ...request, requests: parseRequestFaults(requests) };
  if (verb === "hang-disk" || (verb === "slow-disk" && diskDelay !== undefined)) {
    if (isDiskDelay(diskDelay)) return { ...request, diskDelay };
    throw new Failure(`Invalid disk fault: ${JSON.stringify(diskDelay)}.`, "", ExitCode.usage);
  }
  if (verb !== "slow-disk") return request;
  if (typeof msPerWrite !== "number" || !(msPerWrite >= 0)) {
    throw new Failure(`Invalid number of milliseconds: ${JSON.stringify(msPerWrite)}.`, "", ExitCode.usage);
  }
  return { ...request, msPerWrite };
}

function parsePartition(given: unknown): NonNullable<ControlRequest["partition"]> {
  const { a, b, oneWay } = (given ?? {}) as { a?: unknown; b?: unknown; oneWay?: unknown };
  const isGroup = (ids: unknown): ids is number[] =>
    Array.isArray(ids) && ids.length > 0 && ids.every((id) => Number.isSafeInteger(id));
  if (!isGroup(a) || !isGroup(b) || a.some((id) => b.includes(id))) {
    throw new Failure(
      "A network partition needs two groups of brokers, and no broker may be in both.",
      "",
      ExitCode.usage,
    );
  }
  return { a, b, oneWay: oneWay === true };
}

function parseCorruption(given: unknown): CorruptionSpec {
  const spec = (given ?? {}) as CorruptionSpec;
  const { damage, topic, partition = 0, offset = 0 } = spec;
  const areWhole = [partition, offset].every((each) => Number.isSafeInteger(each) && each >= 0);
  if (DAMAGES.includes(damage) && typeof topic === "string" && areWhole) return spec;
  throw new Failure(`Invalid corruption: ${JSON.stringify(given)}.`, "", ExitCode.usage);
}

function parseRequestFaults(given: unknown): NonNullable<ControlRequest["requests"]> {
  const isValid = (fault: NonNullable<ControlRequest["requests"]>[number] | null): boolean =>
    fault !== null &&
    ["error", "delay", "reset"].includes(fault.type) &&
    [fault.apiKey, fault.errorCode, fault.ms, fault.times ?? 0].every(Number.isFinite);
  if (Array.isArray(given) && given.every(isValid)) return given;
  throw new Failure(`Invalid request faults: ${JSON.stringify(given)}.`, "", ExitCode.usage);
}

function readLine(socket: Socket): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = "";
    socket.setEncoding("utf8");
    socket.on("data", (chunk: string) => {
      text += chunk;
      const end = text.indexOf("\n");
      if (end >= 0) resolve(text.slice(0, end));
      else if (text.length > MAX_LINE_LENGTH) reject(new Failure("The line is too long."));
    });
    socket.once("error", reject);
    socket.once("close", () => reject(new Failure("The connection was closed.")));
  });
}
