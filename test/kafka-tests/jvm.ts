// A JVM that runs Apache Kafka's tests, one selection after another, in a network of its own.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, openSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { findJava, runProgram } from "../../src/cluster/engines/kafka.ts";
import { repositoryRoot } from "../support/repository.ts";
import { FOLDER } from "./harness.ts";
import type { Result } from "./results.ts";

/**
 * The arguments of `unshare` that precede a command. Kafka's tests use fixed ports and invented host
 * names, so they get a network that has only loopback. Their nodes end with the process namespace.
 */
const ISOLATED = [
  ...["--user", "--map-root-user", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"],
  ...["sh", "-c", 'PATH="$PATH:/usr/sbin:/sbin" ip link set lo up && exec "$@"', "sh"],
];

const JVM_FLAGS = [
  ...["-Xmx2g", "-Xmn128m", "-XX:+UseSerialGC", "-XX:-UsePerfData"],
  // Verifying Kafka's classes only costs processor time.
  ...["-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote", "-Djava.net.preferIPv4Stack=true"],
  // The optimizing compiler pays off only for the RSA keys that tests with TLS generate.
  `-XX:CompilerDirectivesFile=${join(FOLDER, "resources", "compiler.json")}`,
  "-XX:-DisplayVMOutput",
  ...["--add-opens=java.base/java.util=ALL-UNNAMED", "--add-opens=java.base/java.lang=ALL-UNNAMED"],
];

/** A JVM that reports nothing for this long hangs. Kafka's own limit for a test is ten minutes at most. */
const SILENCE_MS = 660_000;

/** Throws if Java or the means to isolate it are missing. */
export async function checkTools(): Promise<void> {
  const { problem } = await findJava();
  if (problem !== null) throw problem;
  const { code, output } = await runProgram("unshare", [...ISOLATED, "true"]);
  if (code !== 0) {
    throw new Error(
      `Kafka's tests need Linux with \`unshare\` and \`ip\`, and the right to create namespaces: ${output.trim()}`,
    );
  }
}

export class Jvm {
  private readonly child: ChildProcess;
  private readonly closed: Promise<unknown[]>;
  private readonly lines: AsyncIterator<string>;
  private readonly log: string;

  /** Starts a JVM with these additional flags, in a new folder below `parent`. */
  constructor(flags: readonly string[], parent: string) {
    const directory = mkdtempSync(join(parent, "jvm-"));
    const bin = join(repositoryRoot(), "bin", "holdfast.js");
    const paths = [`-Djava.io.tmpdir=${directory}`, `-Dholdfast.node=${process.execPath}`, `-Dholdfast.bin=${bin}`];
    this.log = join(directory, "jvm.log");
    this.child = spawn("unshare", [...ISOLATED, "java", ...JVM_FLAGS, ...paths, ...flags, "holdfast.Runner"], {
      cwd: directory,
      stdio: ["pipe", "pipe", openSync(this.log, "w")],
    });
    this.closed = once(this.child, "close");
    // `run` reports the end of the JVM, which is what makes a write fail.
    this.child.stdin!.on("error", () => this.kill());
    this.lines = createInterface({ input: this.child.stdout! })[Symbol.asyncIterator]();
  }

  /** Runs CLASS or CLASS#METHOD, except some methods. If the JVM ends early, the selection is reported as failed. */
  async run(selection: string, except: readonly string[], onResult: (result: Result) => void): Promise<void> {
    const watchdog = setTimeout(() => this.kill(), SILENCE_MS);
    try {
      this.child.stdin!.write(`${[selection, ...except].join(" ")}\n`);
      for (let line = await this.lines.next(); !line.done; line = await this.lines.next()) {
        if (line.value === "done") return;
        watchdog.refresh();
        // The JVM writes its own warnings to standard output.
        if (line.value.startsWith("{")) onResult(JSON.parse(line.value));
        else console.log(line.value);
      }
      const [code, signal] = await this.closed;
      const detail = `The JVM ended early, with ${code ?? signal}. See ${this.log}.`;
      onResult({ name: selection, outcome: "failed", detail, logs: [], ms: 0 });
    } finally {
      clearTimeout(watchdog);
    }
  }

  /** Ends the JVM and its nodes. `unshare` ignores other signals while it waits for its child. */
  kill(): Promise<unknown> {
    this.child.kill("SIGKILL");
    return this.closed;
  }
}
