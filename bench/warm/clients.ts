import { type ChildProcessByStdio, execFile, spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { promisify } from "node:util";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { THIS_TREE } from "../../test/support/commit-build.ts";
import { toolArguments } from "../../test/support/java.ts";
import { goProgram } from "../../test/support/tools.ts";
import { endProcess } from "../floor.ts";
import { RECORD_BYTES } from "../instruments.ts";

const GO_SOURCE = join(THIS_TREE.root, "bench", "warm", "client");

/** Only franz-go's producer reports times. */
export interface Counts {
  readonly records: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Longest time without an acknowledgement. */
  readonly stallMs: number;
}

/** A producer or consumer that runs until it is stopped. */
export interface Client {
  /** Returns what has happened since the previous call. Throws if a record has failed. "round" is for a crowd. */
  count(command?: "round"): Promise<Counts>;
  stop(): Promise<unknown>;
}

/** A process that responds to each command with a line of JSON. */
class ClientProcess implements Client {
  private readonly child: ChildProcessByStdio<Writable, Readable, null>;
  private readonly lines: AsyncIterator<string>;

  constructor(file: string, args: readonly string[], env: NodeJS.ProcessEnv = process.env) {
    this.child = spawn(file, args, { env, stdio: ["pipe", "pipe", "inherit"] });
    // `ask` reports the end of the process.
    this.child.stdin.on("error", () => undefined);
    this.lines = createInterface(this.child.stdout)[Symbol.asyncIterator]();
  }

  async ask(command: string): Promise<string> {
    this.child.stdin.write(`${command}\n`);
    const { done, value } = await this.lines.next();
    if (done) throw new Error(`the client failed before it responded to "${command}"; its error is above`);
    return value;
  }

  async count(command = "count"): Promise<Counts> {
    return JSON.parse(await this.ask(command));
  }

  stop(): Promise<void> {
    return endProcess(this.child);
  }
}

function franzSettings(
  { bootstrapServers, plan: { security } }: LocalCluster,
  topic: string,
): { args: string[]; env: NodeJS.ProcessEnv } {
  const args = ["-servers", bootstrapServers, "-topic", topic];
  if (!security) return { args, env: process.env };
  const env = { ...process.env, LOGIN: `${security.username}:${security.password}` };
  return { args: [...args, "-ca", join(security.directory as string, "ca.pem")], env };
}

/** Starts franz-go with the flags of client/main.go. */
export async function startFranz(cluster: LocalCluster, topic: string, flags: readonly string[]): Promise<Client> {
  const { args, env } = franzSettings(cluster, topic);
  return new ClientProcess(await goProgram(GO_SOURCE), [...args, ...flags], env);
}

/** Writes records to the topic's partitions in turn. */
export async function fillTopic(
  cluster: LocalCluster,
  topic: string,
  records: number,
  flags: readonly string[] = [],
): Promise<void> {
  const { args, env } = franzSettings(cluster, topic);
  await promisify(execFile)(await goProgram(GO_SOURCE), [...args, `-fill=${records}`, ...flags], { env });
}

/** All of Java's producers run in one JVM, which stays warm from one turn to the next. */
let jvm: ClientProcess | null = null;

export async function startJavaProducer(cluster: LocalCluster, topic: string): Promise<Client> {
  jvm ??= new ClientProcess("java", await toolArguments("ProducerRate", [String(RECORD_BYTES)], []));
  const own = jvm;
  await own.ask(`start ${cluster.bootstrapServers} ${topic}`);
  return { count: () => own.count(), stop: () => own.ask("stop") };
}

export async function stopJvm(): Promise<void> {
  await jvm?.stop();
  jvm = null;
}
