import { type ChildProcess, fork } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { FloorTask } from "./floor-process.ts";
import { Feed } from "./replay/feed.ts";
import { framesOf, type Load, type Target } from "./replay/load.ts";

const PROGRAM = fileURLToPath(new URL("floor-process.ts", import.meta.url));
const RESPONSE_BYTES = 60;

/**
 * Starts three bare Node processes that do the minimum work of a cluster. One receives the frames,
 * checksums them, writes them and forwards them to the other two, which do the same. There is no
 * protocol, quorum or consumer.
 */
export async function startFloor(load: Load): Promise<Target> {
  const frames = framesOf(load);
  const sizes = { frameBytes: frames[0].length, batches: load.batches, responseBytes: RESPONSE_BYTES };
  const directory = await mkdtemp(join(tmpdir(), "holdfast-bench-"));
  const children: ChildProcess[] = [];
  const server = createServer({ noDelay: true });
  const startProcess = (name: string, sourcePort: number, followers: number): void => {
    const task: FloorTask = { ...sizes, directory: join(directory, name), sourcePort, followers };
    children.push(fork(PROGRAM, [JSON.stringify(task)]));
  };
  const stop = async (): Promise<void> => {
    server.close();
    await Promise.all(children.map(endProcess));
    await rm(directory, { recursive: true, force: true });
  };
  try {
    const connected = new Promise<Socket>((resolve) => server.once("connection", resolve));
    startProcess("leader", await listen(server), 2);
    const leaderPort = await messageOf(children[0]);
    for (const name of ["follower-1", "follower-2"]) startProcess(name, leaderPort, 0);
    let partialBytes = 0;
    const feed = new Feed(await connected, frames, load.inFlight, ({ length }) => {
      const bytes = partialBytes + length;
      partialBytes = bytes % RESPONSE_BYTES;
      return Math.floor(bytes / RESPONSE_BYTES);
    });
    return { pids: children.map(({ pid }) => pid as number), send: (requests) => feed.send(requests), stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

function listen(server: Server): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    server.listen(0, "127.0.0.1", () => resolve((server.address() as AddressInfo).port));
  });
}

function messageOf(child: ChildProcess): Promise<number> {
  return new Promise((resolve, reject) => {
    child.once("message", (value) => resolve(value as number));
    child.once("exit", (code) => reject(new Error(`a process of the benchmark exited with code ${code}`)));
  });
}

export function endProcess(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return Promise.resolve();
  return new Promise((resolve) => {
    child.once("exit", () => resolve());
    child.kill();
  });
}
