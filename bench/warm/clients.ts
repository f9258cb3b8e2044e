import { type ChildProcessByStdio, spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { run, THIS_TREE } from "../../test/support/commit-build.js";
import { toolArguments } from "../../test/support/java.js";
import { goProgram } from "../../test/support/tools.js";
import { endProcess } from "../floor.js";
import { RECORD_BYTES } from "../instruments.js";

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
  /** Returns what has happened since the previous call. Throws if a record has failed. */
  count(): Promise<Counts>;
  stop(): Promise<unknown>;
}

/** A process that responds to each command with a line of JSON. */
class ClientProcess implements Client {
  private readonly child: ChildProcessByStdio<Writable, Readable, null>;
  private readonly lines: AsyncIterator<string>;

  constructor(file: string, args: readonly string[]) {
    this.child = spawn(file, args, { stdio: ["pipe", "pipe", "inherit"] });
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

  async count(): Promise<Counts> {
    return JSON.parse(await this.ask("count"));
  }

  stop(): Promise<void> {
    return endProcess(this.child);
  }
}

/** Starts franz-go with the flags of client/main.go. */
export async function startFranz(servers: string, topic: string, flags: readonly string[]): Promise<Client> {
  return new ClientProcess(await goProgram(GO_SOURCE), ["-servers", servers, "-topic", topic, ...flags]);
}

/** Writes records to the topic's partitions in turn. */
export async function fillTopic(servers: string, topic: string, records: number): Promise<void> {
  await run(await goProgram(GO_SOURCE), ["-servers", servers, "-topic", topic, "-fill", String(records)], GO_SOURCE);
}

/** All of Java's producers run in one JVM, which stays warm from one turn to the next. */
let jvm: ClientProcess | null = null;

export async function startJavaProducer(servers: string, topic: string): Promise<Client> {
  jvm ??= new ClientProcess("java", await toolArguments("ProducerRate", [String(RECORD_BYTES)], []));
  const own = jvm;
  await own.ask(`start ${servers} ${topic}`);
  return { count: () => own.count(), stop: () => own.ask("stop") };
}

export async function stopJvm(): Promise<void> {
  await jvm?.stop();
  jvm = null;
}
