// The processes that run the consumers of one client library. Each reads lines, and ends with its standard input:
//
//   start ID KEY=VALUE…   starts a consumer. A key with a dot is a config of the client, and any other is from `Plan`
//   stop ID               closes it
//
// It prints a consumer's id when that has ended. A record's value is the time that its handler takes in ms, or:
//
//   hang    the handler never returns
//   crash   the handler throws
//   exit    the process dies (librdkafka)
//   retry   the consumer seeks back to the record, for ever (Java)
//   pause   the consumer pauses the partition, and never resumes it (Java)

import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { frameworkArguments } from "../../support/java.ts";
import { repositoryRoot } from "../../support/repository.ts";
import { pythonClients, pythonPath } from "../../support/tools.ts";

export type Client = "java" | "librdkafka" | "kafkajs";

export interface Plan {
  /** "one-less" commits a record's own offset, and "streams" runs a Kafka Streams application. */
  readonly commit?: "auto" | "each" | "batch" | "one-less" | "streams";
  /** Whether the consumer assigns itself partition 0. */
  readonly assigns?: boolean;
  /** Age at which a record is handled. */
  readonly delayMs?: number;
  /** Whether a handler of kafkajs sends heartbeats. */
  readonly beats?: boolean;
  /** Whether it blocks the event loop instead. */
  readonly blocks?: boolean;
  readonly config?: Readonly<Record<string, string | number>>;
}

export interface Instance {
  /** Resolves when the consumer has closed or crashed, or its process has ended. */
  readonly ended: Promise<void>;
  stop(): Promise<void>;
}

export class Host {
  private readonly child: ChildProcess;
  private readonly waiting = new Map<string, () => void>();
  private count = 0;

  private constructor(command: string, args: readonly string[], env: Record<string, string> = {}) {
    this.child = spawn(command, args, { stdio: ["pipe", "pipe", "inherit"], env: { ...process.env, ...env } });
    createInterface({ input: this.child.stdout as NodeJS.ReadableStream }).on("line", (id) => this.waiting.get(id)?.());
    this.child.once("close", () => {
      for (const resolve of this.waiting.values()) resolve();
    });
  }

  static async start(client: Client): Promise<Host> {
    if (client === "java") return new Host("java", await frameworkArguments("TracedConsumers", []));
    if (client === "kafkajs")
      return new Host(process.execPath, [fileURLToPath(new URL("kafkajs-consumers.ts", import.meta.url))]);
    const script = join(repositoryRoot(), "test", "interop", "traces", "librdkafka_consumers.py");
    return new Host("python3", [script], pythonPath(await pythonClients()));
  }

  run(topic: string, { config, ...plan }: Plan): Instance {
    const id = `${topic}-${++this.count}`;
    const pairs = Object.entries({ topic, commit: "auto", assigns: false, delayMs: 0, ...plan, ...config });
    const ended = new Promise<void>((resolve) => this.waiting.set(id, resolve));
    this.child.stdin?.write(`start ${id} ${pairs.map((pair) => pair.join("=")).join(" ")}\n`);
    const stop = (): Promise<void> => {
      this.child.stdin?.write(`stop ${id}\n`);
      return ended;
    };
    return { ended, stop };
  }

  kill(): void {
    this.child.kill("SIGKILL");
  }
}
