import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { read } from "../house/source.ts";
import { until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { MAIN } from "../support/main-process.ts";
import { freePorts } from "../support/node-group.ts";

const skip = process.platform === "win32" && "the drill needs a POSIX shell";

test("the drill of the backup guide works as printed", { skip }, async (context) => {
  const cli = await CommandLine.open();
  const { scratch } = cli;
  const { brokers, controllers, http } = await freePorts(2);
  const ports = { 19092: brokers[0], 19093: controllers[0], 29092: brokers[1], 29093: controllers[1], 29096: http[0] };
  writeFileSync(join(scratch, "holdfast"), `#!/bin/sh\nexec "${process.execPath}" "${MAIN}" "$@"\n`, { mode: 0o755 });
  const env = { ...process.env, PATH: `${scratch}:${process.env.PATH}`, XDG_RUNTIME_DIR: scratch };
  const shell = spawn("sh", [], { cwd: scratch, env, detached: true });
  context.after(() => {
    process.kill(-(shell.pid as number), "SIGKILL");
    return cli.close();
  });
  let output = "";
  for (const stream of [shell.stdout, shell.stderr]) stream.on("data", (chunk) => (output += chunk));
  const drill = read("docs/guide/disaster-recovery.md").split("\n## ")[1];
  const code = [...drill.matchAll(/```sh\n(.*?)```/gs)].map(([, block]) => block).join("");
  for (const [step] of code.matchAll(/^(\w+\(\) \{[\s\S]*?^\}|.+)$/gm)) {
    const from = output.length;
    shell.stdin.write(`${step.replace(/\b[12]909\d\b/g, (port) => Reflect.get(ports, port))}\necho "exit code $?"\n`);
    const expected = ["exit code", ...Array.from(step.split(" # ")[1]?.matchAll(/"(.*?)"/g) ?? [], ([, text]) => text)];
    await until(step, 90_000, async () => expected.every((text) => output.includes(text, from))).catch(() =>
      assert.fail(`${step}\n${output}`),
    );
    assert.match(output.slice(from), /exit code 0/, `${step}\n${output}`);
    if (step.includes("--http")) {
      const metrics = await (await fetch(`http://127.0.0.1:${http[0]}/metrics`)).text();
      assert.match(metrics, /^holdfast_standby_age_seconds \d{1,4}\b/m);
    }
  }
});
