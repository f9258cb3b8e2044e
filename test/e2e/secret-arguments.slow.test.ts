import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { parseScramArguments } from "../../src/runtime/process/scram-arguments.ts";
import { until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";

const shell = await CommandLine.open();
after(() => shell.close());

test("neither a running cluster's arguments nor its browser's have a lasting secret", {
  skip: process.platform !== "linux" && "it reads /proc",
}, async (context) => {
  const opened = join(shell.scratch, "opened");
  writeFileSync(opened, "");
  writeFileSync(join(shell.scratch, "xdg-open"), `#!/bin/sh\necho "$@" > ${opened}\n`, { mode: 0o755 });
  const words = "up --json --any-port --brokers 1 --secure --open --set delegation.token.secret.key=canary".split(" ");
  const up = shell.start(words, "", { PATH: `${shell.scratch}:${process.env.PATH}` });
  context.after(() => shell.stop(up));
  const ready = JSON.parse((await up.lines(1))[0]);
  for (const pid of [up.child.pid, ready.brokers[0].pid])
    assert.doesNotMatch(readFileSync(`/proc/${pid}/cmdline`, "utf8"), /canary/);
  await until("the browser has started", 60_000, async () => readFileSync(opened, "utf8").endsWith("\n"));
  const address = readFileSync(opened, "utf8").trim();
  assert.ok(!address.includes(String(new URL(ready.console).searchParams.get("token"))));
  const visit = async () => (await fetch(address, { redirect: "manual" })).status;
  assert.deepEqual([await visit(), await visit()], [303, 401]);
});

test("on macOS, where the console cannot tell who has opened a link, no program gets it as an argument", {
  skip: process.platform !== "linux" && "it needs the emulator",
}, async (context) => {
  const calls = join(shell.scratch, "calls");
  writeFileSync(calls, "");
  for (const name of ["open", "osascript"])
    writeFileSync(join(shell.scratch, name), `#!/bin/sh\necho "${name} $* <$(cat)>" > ${calls}\n`, { mode: 0o755 });
  const up = shell.start("up --json --any-port --brokers 1 --secure --open".split(" "), "", {
    PATH: `${shell.scratch}:${process.env.PATH}`,
    EMULATE: "darwin",
    NODE_OPTIONS: `--require ${JSON.stringify(join(import.meta.dirname, "../platform/emulator.cjs"))}`,
  });
  context.after(() => shell.stop(up));
  await until("the browser has started", 60_000, async () => readFileSync(calls, "utf8").endsWith("\n"));
  assert.match(readFileSync(calls, "utf8"), /^osascript - <open location "http:\S+\?ticket=\S+">\n$/);
});

test("--add-scram reads a password from a file, which must have one", () => {
  const file = join(shell.scratch, "password");
  const parse = (more: string) => parseScramArguments([`SCRAM-SHA-256=[name=ann,salt=AAAA,${more}]`]);
  assert.throws(() => parse(`passwordfile=${file}`), /passwordfile=.*password: .*not exist/);
  writeFileSync(file, "\n");
  assert.throws(() => parse(`passwordfile=${file}`), /it is empty/);
  writeFileSync(file, "tea for two\r\n");
  assert.deepEqual(parse(`passwordfile=${file}`), parse("password=tea for two"));
  assert.throws(() => parse(`passwordfile=${file},password=other`), /cannot be combined/);
});
