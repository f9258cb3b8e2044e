import assert from "node:assert/strict";
import { type ChildProcessWithoutNullStreams, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { root } from "../../house/source.ts";

const PATH = "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
const NAMESPACES = ["--net", "--mount", "--pid", "--kill-child", "--mount-proc"];

export function canCreateMachines(): boolean {
  const probe = [...NAMESPACES, "ip", "link", "add", "bridge0", "type", "bridge"];
  return spawnSync("unshare", probe, { env: { PATH } }).status === 0;
}

/** A shell that reaches three machines and nothing else. They all end with the shell (see setup.sh). */
export class Workstation {
  private readonly scratch = mkdtempSync(join(tmpdir(), "holdfast-machines-"));
  private readonly shell: ChildProcessWithoutNullStreams;
  private readonly ended: Promise<unknown>;
  private readonly lines: AsyncIterator<string>;
  private hasFailed = false;

  constructor() {
    const { scratch } = this;
    const env = { PATH, SCRATCH: scratch, HOME: scratch, TMPDIR: scratch, CHECKOUT: root, NODE: process.execPath };
    this.shell = spawn("unshare", [...NAMESPACES, "bash", "--norc", "-e"], { env });
    this.ended = once(this.shell, "close");
    this.lines = createInterface(this.shell.stdout)[Symbol.asyncIterator]();
    this.shell.stderr.pipe(process.stderr);
    this.shell.stdin.write('. "$CHECKOUT/test/e2e/machines/setup.sh" < /dev/null\n');
  }

  /** Runs commands, and returns their output. The first failure ends the shell. */
  async run(commands: string): Promise<string> {
    assert.ok(!this.hasFailed, "an earlier command failed");
    writeFileSync(join(this.scratch, "commands"), commands);
    this.shell.stdin.write('. "$SCRATCH/commands" < /dev/null > "$SCRATCH/output" 2>&1; echo done\n');
    this.hasFailed = (await this.lines.next()).done === true;
    const output = this.read("output");
    assert.ok(!this.hasFailed, [commands, output, ...[1, 2, 3].map((id) => this.journal(id).slice(-2000))].join("\n"));
    return output;
  }

  journal(id: number): string {
    return this.read(`kafka-${id}/journal`);
  }

  private read(name: string): string {
    const path = join(this.scratch, name);
    return existsSync(path) ? readFileSync(path, "utf8") : "";
  }

  async close(): Promise<void> {
    this.shell.kill("SIGKILL");
    await this.ended;
    rmSync(this.scratch, { recursive: true });
  }
}
