import { type ChildProcessByStdio, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { toolArguments } from "../../test/support/java.js";
import { RECORD_BYTES } from "../instruments.js";

/** Java's producers in one JVM (KeyedRate.java), which stays warm from one load to the next. */
export class KeyedProducers {
  private readonly child: ChildProcessByStdio<Writable, Readable, null>;
  private readonly lines: AsyncIterator<string>;

  private constructor(args: readonly string[]) {
    this.child = spawn("java", args, { stdio: ["pipe", "pipe", "inherit"] });
    // `ask` reports the end of the JVM.
    this.child.stdin.on("error", () => undefined);
    this.lines = createInterface(this.child.stdout)[Symbol.asyncIterator]();
  }

  static async open(bootstrapServers: string): Promise<KeyedProducers> {
    return new KeyedProducers(await toolArguments("KeyedRate", [bootstrapServers, String(RECORD_BYTES)], []));
  }

  /** Writes a record to each partition, so that its files exist, and then starts to send at full speed. */
  async start(topic: string, producers: number): Promise<void> {
    await this.ask(`start ${topic} ${producers}`);
  }

  /** Returns the acknowledged records and the requests since `start`. Throws if a record has failed. */
  async count(): Promise<{ records: number; requests: number }> {
    const [records, requests] = (await this.ask("count")).split(" ").map(Number);
    return { records, requests };
  }

  async stop(): Promise<void> {
    await this.ask("stop");
  }

  close(): void {
    this.child.kill("SIGKILL");
  }

  private async ask(command: string): Promise<string> {
    this.child.stdin.write(`${command}\n`);
    const { done, value } = await this.lines.next();
    if (done) throw new Error(`Java's producers failed during "${command}"; their error is above`);
    return value;
  }
}
