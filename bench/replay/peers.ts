// Other servers that take single records. Both are built from the Go modules in peers/go.sum.
import { type ChildProcess, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { until } from "../../test/support/cluster.ts";
import { run, THIS_TREE } from "../../test/support/commit-build.ts";
import { freePorts } from "../../test/support/node-group.ts";
import { CACHE, createOnce } from "../../test/support/tools.ts";
import { endProcess } from "../floor.ts";
import { PARTITIONS } from "../instruments.ts";
import { produceFeed } from "./brokers.ts";
import { Feed } from "./feed.ts";
import { SMALL, type Target, TOPIC } from "./load.ts";

const SOURCE = join(THIS_TREE.root, "bench", "replay", "peers");
const HOST = "127.0.0.1";
const READY_TIMEOUT_MS = 60_000;
const RESPONSE_TIMEOUT_MS = 2000;

async function program(name: string, goPackage: string): Promise<string> {
  const hash = createHash("sha256");
  for (const file of readdirSync(SOURCE).sort()) hash.update(readFileSync(join(SOURCE, file)));
  const folder = await createOnce(join(CACHE, `${name}-${hash.digest("hex").slice(0, 12)}`), (target) =>
    run("go", ["build", "-mod=readonly", "-o", join(target, name), goPackage], SOURCE),
  );
  return join(folder, name);
}

/** Starts one broker of franz-go's mock, which keeps its records in memory. */
export async function startKfake(): Promise<Target> {
  const child = spawn(await program("kfake", "."), [TOPIC, String(PARTITIONS)], { stdio: ["pipe", "pipe", "inherit"] });
  for await (const address of createInterface(child.stdout)) {
    const feed = produceFeed(HOST, Number(address.split(":")[1]), SMALL);
    return { pids: [child.pid as number], send: (requests) => feed.send(requests), stop: () => endProcess(child) };
  }
  throw new Error("kfake exited without printing its address");
}

/** Starts three NATS servers with a JetStream stream that each of them keeps in files. */
export async function startNats(): Promise<Target> {
  const file = await program("nats-server", "github.com/nats-io/nats-server/v2");
  const { brokers: ports, controllers: routePorts } = await freePorts(3);
  const routes = routePorts.map((port) => `nats://${HOST}:${port}`);
  const directory = await mkdtemp(join(tmpdir(), "holdfast-bench-"));
  const children: ChildProcess[] = ports.map((port, at) => {
    const server = ["--addr", HOST, "--port", String(port), "--name", String(at)];
    const cluster = ["--cluster", routes[at], "--cluster_name", "bench", "--routes", routes.join()];
    const storage = ["--jetstream", "--store_dir", join(directory, String(at))];
    return spawn(file, [...server, ...cluster, ...storage], { stdio: "ignore" });
  });
  const stop = async (): Promise<void> => {
    await Promise.all(children.map(endProcess));
    await rm(directory, { recursive: true, force: true });
  };
  try {
    let leader: string | undefined;
    await until("the NATS stream has a leader", READY_TIMEOUT_MS, async () => {
      leader = await createStream(ports[0]);
      return leader !== undefined;
    });
    const socket = connectToNats(ports[Number(leader)]);
    const frame = publication(TOPIC, "x".repeat(SMALL.recordBytes));
    const read = responseReader(socket);
    const feed = new Feed(socket, [frame], SMALL.inFlight, (bytes) => {
      const responses = read(bytes);
      for (const { error } of responses) if (error !== undefined) throw new Error(`NATS: ${error.description}`);
      return responses.length;
    });
    return { pids: children.map(({ pid }) => pid as number), send: (requests) => feed.send(requests), stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

interface NatsResponse {
  readonly error?: { readonly description: string };
  readonly cluster?: { readonly leader?: string };
}

/** Returns the name of the stream's leader; undefined while the servers are not ready. */
async function createStream(port: number): Promise<string | undefined> {
  const socket = connectToNats(port);
  const read = responseReader(socket);
  let leader: string | undefined;
  socket.setTimeout(RESPONSE_TIMEOUT_MS, () => socket.destroy());
  socket.on("data", (bytes: Buffer) => {
    for (const { cluster } of read(bytes)) {
      leader = cluster?.leader;
      socket.destroy();
    }
  });
  socket.write(publication(`$JS.API.STREAM.CREATE.${TOPIC}`, JSON.stringify({ name: TOPIC, num_replicas: 3 })));
  await once(socket, "close").catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "ECONNREFUSED") throw error;
  });
  return leader;
}

function connectToNats(port: number): Socket {
  const socket = connect({ host: HOST, port, noDelay: true });
  socket.write('CONNECT {"verbose":false}\r\nSUB responses 1\r\n');
  return socket;
}

function publication(subject: string, text: string): Buffer {
  return Buffer.from(`PUB ${subject} responses ${text.length}\r\n${text}\r\n`);
}

/** Returns a function that extracts the responses from received bytes, and answers pings. */
function responseReader(socket: Socket): (bytes: Buffer) => NatsResponse[] {
  let partial = "";
  return (bytes) => {
    const lines = (partial + bytes.toString("latin1")).split("\r\n");
    partial = lines.pop() as string;
    if (lines.includes("PING")) socket.write("PONG\r\n");
    return lines.filter((line) => line.startsWith("{")).map((line) => JSON.parse(line));
  };
}
