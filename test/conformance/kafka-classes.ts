import { type ChildProcess, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { JARS } from "./kafka-jars.ts";

const SOURCES = join("test", "conformance", "java");

/**
 * A Java process that runs Apache Kafka's own classes. Each request is one line, and responses
 * arrive in the same order.
 */
export class KafkaClasses {
  private readonly child: ChildProcess;
  private readonly waiting: { resolve(response: string): void; reject(error: Error): void }[] = [];
  private stderr = "";

  /**
   * Starts the process. `source` is a file in the `java` folder, whose header comment describes the
   * requests.
   */
  constructor(source: string) {
    const classPath = join(JARS, "*");
    const java = ["-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", classPath, sourcePath(source)];
    this.child = spawn("java", java, { stdio: ["pipe", "pipe", "pipe"] });
    this.child.stderr!.on("data", (chunk: Buffer) => {
      this.stderr = (this.stderr + chunk.toString()).slice(-4000);
    });
    createInterface({ input: this.child.stdout! }).on("line", (line) => this.waiting.shift()?.resolve(line));
    const fail = (reason: string) => {
      for (const each of this.waiting.splice(0)) each.reject(new Error(`${reason}: ${this.stderr}`));
    };
    this.child.once("error", (error) => fail(error.message));
    this.child.once("close", (code) => fail(`the Java process exited with code ${code}`));
    // The "close" handler reports the reason for a broken pipe.
    this.child.stdin!.on("error", () => undefined);
  }

  /** Sends a request and resolves with the columns of the response. */
  request(...columns: string[]): Promise<string[]> {
    return new Promise((resolve, reject) => {
      this.waiting.push({ resolve: (line) => resolve(line.split("\t")), reject });
      this.child.stdin!.write(`${columns.join("\t")}\n`);
    });
  }

  close(): void {
    this.child.stdin!.end();
  }
}

function sourcePath(source: string): string {
  const path = join(SOURCES, source);
  for (let folder = dirname(fileURLToPath(import.meta.url)); ; folder = dirname(folder)) {
    if (existsSync(join(folder, path))) return join(folder, path);
    if (folder === dirname(folder)) return join(process.cwd(), path);
  }
}
