import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import type { Client, ClientSpec, Library } from "./library.ts";

export interface ProgramOptions {
  readonly command: string;
  readonly args: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  /** Returns the settings that only this library has, or that it names differently. */
  config(spec: ClientSpec): Readonly<Record<string, string>>;
}

/** Short pauses between attempts, so that sequences do not spend their time waiting. */
const COMMON_CONFIG = { "reconnect.backoff.max.ms": "200", "retry.backoff.ms": "20", "retry.backoff.max.ms": "200" };
const CONSUMER_CONFIG = {
  "auto.offset.reset": "earliest",
  "auto.commit.interval.ms": "200",
  "isolation.level": "read_committed",
};

/**
 * A library whose clients run in another process. The process reads one command per line, with
 * URL-encoded words, and answers each with "done" or "failed REASON":
 *
 *     producer NAME KEY VALUE …          creates a producer with these settings
 *     consumer NAME TOPIC KEY VALUE …    starts a consumer, which prints "record NAME VALUE" and "problem NAME TEXT"
 *     send NAME TOPIC VALUE …            writes the first value to partition 0, and so on
 *     begin NAME, commit NAME, abort NAME, close NAME
 */
export class ClientProgram implements Library {
  private readonly options: ProgramOptions;
  private readonly specs = new Map<string, ClientSpec>();
  private child: ChildProcessWithoutNullStreams | null = null;
  private readonly waiting: { resolve(): void; reject(error: Error): void }[] = [];

  constructor(options: ProgramOptions) {
    this.options = options;
  }

  async connect(spec: ClientSpec): Promise<Client> {
    const { name, kind, topic, bootstrapServers } = spec;
    const isConsumer = kind.role === "consumer";
    const config = {
      ...{ "bootstrap.servers": bootstrapServers, "client.id": name, ...COMMON_CONFIG },
      ...(isConsumer ? { "group.id": name, ...CONSUMER_CONFIG } : {}),
      ...kind.config(name),
      ...this.options.config(spec),
    };
    this.specs.set(name, spec);
    await this.call(kind.role, name, ...(isConsumer ? [topic] : []), ...Object.entries(config).flat());
    return {
      send: (values) => this.call("send", name, topic, ...values),
      transact: (action) => this.call(action, name),
      close: () => this.call("close", name),
    };
  }

  async abandon(): Promise<void> {
    const { child } = this;
    if (child === null) return;
    child.kill("SIGKILL");
    await once(child, "close");
  }

  private call(...words: string[]): Promise<void> {
    this.child ??= this.start();
    this.child.stdin.write(`${words.map(encodeURIComponent).join(" ")}\n`);
    return new Promise((resolve, reject) => this.waiting.push({ resolve, reject }));
  }

  private start(): ChildProcessWithoutNullStreams {
    const { command, args, environment } = this.options;
    const child = spawn(command, args, { env: { ...process.env, ...environment } });
    let stderr = "";
    child.stderr.on("data", (chunk: Buffer) => {
      stderr = (stderr + chunk.toString()).slice(-4000);
    });
    // The event "close" reports a program that has exited.
    child.stdin.on("error", () => undefined);
    createInterface({ input: child.stdout }).on("line", (line) => this.onLine(line));
    child.once("close", (code) => {
      this.child = null;
      for (const { reject } of this.waiting.splice(0)) reject(new Error(`${command} exited with ${code}: ${stderr}`));
    });
    return child;
  }

  private onLine(line: string): void {
    const [kind, name, ...text] = line.split(" ");
    if (kind === "record") this.specs.get(name)?.onRecord(text.join(" "));
    else if (kind === "problem") this.specs.get(name)?.onProblem(text.join(" "));
    else if (kind === "done") this.waiting.shift()?.resolve();
    else this.waiting.shift()?.reject(new Error(line));
  }
}
