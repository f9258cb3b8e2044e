import { type ChildProcess, fork } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { FloorTask } from "./floor-process.js";
import { cpuSeconds } from "./instruments.js";

const PROGRAM = fileURLToPath(new URL("floor-process.js", import.meta.url));
/** Size of a full batch from Kafka's producer with default settings, in bytes. */
const BATCH_BYTES = 16_200;
/** Number of batches per request, for 12 partitions on three brokers. */
const BATCHES = 4;
const FRAME_BYTES = BATCHES * BATCH_BYTES;
/** Size of a batch header, in bytes. */
const HEADER_BYTES = 61;
/** Bytes that the record format adds to the value of a record without a key. */
const RECORD_OVERHEAD_BYTES = 9;
const RESPONSE_BYTES = 60;
/** Maximum number of requests in flight from Kafka's producer to one broker. */
const IN_FLIGHT = 5;
const WARM_UP_DIVISOR = 4;

/**
 * Measures the minimum work that a cluster must do, with three bare Node processes. One receives
 * records, validates them, writes them and forwards them to the other two, which do the same. There
 * is no protocol, quorum or consumer. Returns the CPU time per GB of record values, in s.
 */
export async function floorSeconds(records: number, recordBytes: number): Promise<number> {
  const recordsPerBatch = (BATCH_BYTES - HEADER_BYTES) / (recordBytes + RECORD_OVERHEAD_BYTES);
  const frames = Math.ceil(records / (recordsPerBatch * BATCHES));
  const directory = await mkdtemp(join(tmpdir(), "holdfast-bench-"));
  const children: ChildProcess[] = [];
  const server = createServer({ noDelay: true });
  try {
    const port = await listen(server);
    const connected = new Promise<Socket>((resolve) => server.once("connection", resolve));
    const leader = startProcess(children, { directory: join(directory, "leader"), sourcePort: port, followers: 2 });
    const followersPort = await messageOf(leader);
    for (const name of ["follower-1", "follower-2"]) {
      startProcess(children, { directory: join(directory, name), sourcePort: followersPort, followers: 0 });
    }
    const feed = new Feed(await connected);
    await feed.send(Math.ceil(frames / WARM_UP_DIVISOR));
    const before = cpuSeconds({ brokers: children });
    await feed.send(frames);
    return (cpuSeconds({ brokers: children }) - before) / ((records * recordBytes) / 1e9);
  } finally {
    server.close();
    await Promise.all(children.map(endProcess));
    await rm(directory, { recursive: true, force: true });
  }
}

/** Sends frames, with a limited number of them in flight. */
class Feed {
  private readonly socket: Socket;
  private readonly frame = Buffer.alloc(FRAME_BYTES, 7);
  private remaining = 0;
  private inFlight = 0;
  private responseBytesReceived = 0;
  private onDone: () => void = () => {};

  constructor(socket: Socket) {
    this.socket = socket;
    socket.on("data", (bytes) => this.onResponseBytes(bytes.length));
  }

  send(frames: number): Promise<void> {
    this.remaining = frames;
    const done = new Promise<void>((resolve) => {
      this.onDone = resolve;
    });
    this.fill();
    return done;
  }

  private onResponseBytes(bytes: number): void {
    this.responseBytesReceived += bytes;
    const responses = Math.floor(this.responseBytesReceived / RESPONSE_BYTES);
    this.responseBytesReceived -= responses * RESPONSE_BYTES;
    this.inFlight -= responses;
    this.fill();
    if (this.inFlight === 0) this.onDone();
  }

  private fill(): void {
    for (; this.remaining > 0 && this.inFlight < IN_FLIGHT; this.remaining--, this.inFlight++)
      this.socket.write(this.frame);
  }
}

function startProcess(
  children: ChildProcess[],
  role: Pick<FloorTask, "directory" | "sourcePort" | "followers">,
): ChildProcess {
  const task: FloorTask = { ...role, batches: BATCHES, batchBytes: BATCH_BYTES, responseBytes: RESPONSE_BYTES };
  const child = fork(PROGRAM, [JSON.stringify(task)]);
  children.push(child);
  return child;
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

function endProcess(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return Promise.resolve();
  return new Promise((resolve) => {
    child.once("exit", () => resolve());
    child.kill();
  });
}
