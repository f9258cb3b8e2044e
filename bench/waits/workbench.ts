import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { MAIN, NO_NAMED_CLUSTERS, startMain } from "../../test/support/main-process.ts";
import { cpuSeconds } from "../instruments.ts";

/** The processor time of Holdfast and of its peer for each task, in s. */
export type Comparisons = Record<string, { readonly ours: number; readonly peer: number }>;

/** What `up --json` prints, as far as these rows need it. */
interface Started {
  readonly bootstrapServers: string;
  readonly registryUrl: string;
  readonly brokers: readonly { readonly pid: number }[];
  readonly security?: { readonly librdkafka: Readonly<Record<string, string>> };
}

/** A running broker, and a temporary folder in which shell commands run. */
export class Workbench {
  readonly folder: string;
  readonly cluster: Started;

  private constructor(folder: string, cluster: Started) {
    this.folder = folder;
    this.cluster = cluster;
  }

  /** Runs `work` beside `holdfast up` with these options. The brokers' data is in the subfolder `data`. */
  static async run<R>(options: readonly string[], work: (bench: Workbench) => Promise<R>, brokers = 1): Promise<R> {
    await using folder = await mkdtempDisposable(join(tmpdir(), "holdfast-bench-"));
    const up = [
      "up",
      "-n",
      `${brokers}`,
      "--any-port",
      "--no-console",
      "--json",
      "--data-dir",
      join(folder.path, "data"),
    ];
    const { child, lines, ended } = startMain([...up, ...options]);
    try {
      return await work(new Workbench(folder.path, JSON.parse((await lines(1))[0])));
    } finally {
      child.kill();
      await ended;
    }
  }

  /**
   * Runs a line of bash, in which `holdfast` and `kcat` use the broker. Returns its output, and the processor time of
   * all its processes in s.
   */
  async shell(line: string): Promise<{ seconds: number; output: string }> {
    const script = `holdfast() { "$NODE" "$MAIN" "$@"; }; kcat() { command kcat -q -b "$KAFKA_BROKERS" "$@"; }
      TIMEFORMAT='%3U %3S'; time { ${line}; }`;
    const variables = { KAFKA_BROKERS: this.cluster.bootstrapServers, NODE: process.execPath, MAIN };
    const options = { cwd: this.folder, env: { ...process.env, ...NO_NAMED_CLUSTERS, ...variables } };
    const { stdout, stderr } = await promisify(execFile)("bash", ["-e", "-o", "pipefail", "-c", script], options);
    const [user, system] = stderr.trim().split(/\s/).slice(-2).map(Number);
    return { seconds: user + system, output: stdout };
  }

  /** Returns the processor time of a line, in s. */
  async cost(line: string): Promise<number> {
    return (await this.shell(`{ ${line}; } > /dev/null`)).seconds;
  }

  /** Returns the processor time of a line that has to print `count` lines, in s. */
  async costOfPrinting(count: number, line: string): Promise<number> {
    const { seconds, output } = await this.shell(`{ ${line}; } | wc -l`);
    assert.equal(Number(output), count, line);
    return seconds;
  }

  /** Returns the broker's processor time during an action, in s. */
  async brokerCost(action: () => Promise<unknown>): Promise<number> {
    const before = cpuSeconds(this.cluster);
    await action();
    return cpuSeconds(this.cluster) - before;
  }

  write(name: string, content: string | Iterable<string>): Promise<void> {
    return writeFile(join(this.folder, name), content);
  }
}
