import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { read, root } from "../house/source.ts";
import { until } from "../support/cluster.ts";

const USER_FOLDER = `holdfast-${userInfo().username}`;

export const unlessOnLinux =
  process.platform !== "linux" && "it needs a POSIX shell, and finds processes through /proc";

/** Returns the code blocks of a guide that have this language. */
export function blocksOf(guide: string, language: string): string[] {
  const blocks = [...read(`docs/guide/${guide}.md`).matchAll(/^```(\w*)\n([\s\S]*?)^```$/gm)];
  return blocks.filter(([, name]) => name === language).map(([, , code]) => code);
}

/** A project outside the checkout. Next to it are the clone, `../holdfast`, and a copy of `bindings`. */
export class UserProject {
  private readonly scratch = mkdtempSync(join(tmpdir(), "holdfast-user-"));
  readonly folder = join(this.scratch, "shop");
  readonly environment: NodeJS.ProcessEnv = { ...process.env, HOLDFAST_BIN: "", HOLDFAST_NODE: "" };

  constructor() {
    mkdirSync(this.folder);
    symlinkSync(root, join(this.scratch, "holdfast"));
    cpSync(join(root, "bindings"), join(this.scratch, "bindings"), { recursive: true });
  }

  write(path: string, content: string): void {
    mkdirSync(dirname(join(this.folder, path)), { recursive: true });
    writeFileSync(join(this.folder, path), content);
  }

  /** Saves each example under the name in its first comment. */
  writeExamples(examples: readonly string[]): void {
    for (const code of examples) this.write(code.split(/\s/)[1], code);
  }

  /** Copies a folder of `examples/` to `target` in the project. */
  copyExample(folder: string, target = "."): void {
    cpSync(join(root, "examples", folder), join(this.folder, target), { recursive: true });
  }

  /** Runs a shell script that must succeed, and returns its output. */
  async run(script: string): Promise<string> {
    const child = this.start(script);
    const [output, [code]] = await Promise.all([text(child.stdout), once(child, "exit")]);
    assert.equal(code, 0, `${script}\n${output.slice(-20_000)}`);
    return output;
  }

  /** Kills `command` once it prints "started", and asserts that its broker processes and their directories go away. */
  async assertKillLeavesNothing(command: string): Promise<void> {
    const temporary = mkdtempSync(join(this.scratch, "tmp-"));
    const child = this.start(`exec ${command}`, { TMPDIR: temporary });
    const processes = () => readdirSync("/proc").filter((pid) => variablesOf(pid).includes(`TMPDIR=${temporary}`));
    // All clusters of a user share the folder holdfast-USER, which stays.
    const files = () => readdirSync(temporary, { recursive: true }).filter((path) => path !== USER_FOLDER);
    try {
      let output = "";
      for await (const line of createInterface(child.stdout)) {
        output += `${line}\n`;
        if (line.endsWith("started")) break;
      }
      assert.ok(processes().length >= 3, output);
      assert.notDeepEqual(files(), []);
    } finally {
      child.kill("SIGKILL");
    }
    await until("all processes have ended", 60_000, async () => processes().length === 0);
    assert.deepEqual(files(), []);
  }

  close(): void {
    rmSync(this.scratch, { recursive: true, force: true });
  }

  private start(script: string, variables: NodeJS.ProcessEnv = {}) {
    const env = { ...this.environment, ...variables };
    return spawn("/bin/sh", ["-ec", `exec 2>&1\n${script}`], { cwd: this.folder, env });
  }
}

function variablesOf(pid: string): string[] {
  try {
    return readFileSync(`/proc/${pid}/environ`, "utf8").split("\0");
  } catch {
    // The entry is not a process, has ended, or belongs to another user.
    return [];
  }
}
