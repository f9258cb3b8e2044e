import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { engine } from "./cluster.ts";
import { type Outcome, type Running, startMain } from "./main-process.ts";
import { runMain } from "./run-main.ts";

/**
 * Runs commands as a shell would. The commands use their own runtime directory, so that they do not
 * find the clusters of other tests.
 */
export class CommandLine {
  readonly scratch: string;

  private constructor(scratch: string) {
    this.scratch = scratch;
  }

  static async open(): Promise<CommandLine> {
    return new CommandLine(await mkdtemp(join(tmpdir(), "holdfast-cli-")));
  }

  close(): Promise<void> {
    return rm(this.scratch, { recursive: true, force: true, maxRetries: 5 });
  }

  /** Starts a command as a separate process. */
  start(args: readonly string[], input: string | Uint8Array = "", environment: Record<string, string> = {}): Running {
    return startMain(args, this.variables(environment), input);
  }

  /** Runs a command to completion, within this process unless it needs its own (see `runMain`). */
  run(args: readonly string[], input: string | Uint8Array = "", environment: NodeJS.ProcessEnv = {}): Promise<Outcome> {
    return runMain(args, this.variables(environment), input);
  }

  private variables(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
    return { XDG_RUNTIME_DIR: this.scratch, HOLDFAST_ENGINE: engine, KAFKA_BROKERS: "", ...environment };
  }

  /**
   * Stops `up --json` as a user would: with SIGTERM, or with `holdfast stop` on Windows, which has
   * no signals.
   */
  async stop({ child, lines, ended }: Running): Promise<Outcome> {
    if (process.platform === "win32") {
      const [line] = await lines(1);
      await this.out("stop", "--bootstrap-server", JSON.parse(line).bootstrapServers);
    } else child.kill("SIGTERM");
    return ended;
  }

  /** Runs a command and asserts that it succeeds. Returns its standard output. */
  async out(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run(args);
    assert.equal(code, 0, `holdfast ${args.join(" ")}: ${stderr}`);
    return stdout;
  }
}
