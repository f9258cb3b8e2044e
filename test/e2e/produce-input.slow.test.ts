import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdir, open, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { CommandLine } from "../support/command-line.ts";
import { MAIN, NO_NAMED_CLUSTERS, type Running } from "../support/main-process.ts";
import { unlessOnWindows } from "../support/windows.ts";

// Tests that `produce` accepts common input file formats, and that `consume` returns their
// contents.

let cli: CommandLine;
let cluster: Running;
let ready: { readonly bootstrapServers: string; readonly brokers: readonly { readonly pid: number }[] };

before(async () => {
  cli = await CommandLine.open();
  cluster = cli.start(["up", "-n", "1", "--any-port", "--no-console", "--json"]);
  ready = JSON.parse((await cluster.lines(1))[0]);
});
after(async () => {
  cluster?.child.kill("SIGTERM");
  await cluster?.ended;
  await cli?.close();
});

/**
 * Produces the input to a new topic with one partition. Returns the output of `produce` and the
 * topic's records.
 */
async function produceAndConsume(topic: string, input: string | Uint8Array, ...args: string[]) {
  await cli.out("topic", "create", topic);
  const { code, stderr } = await cli.run(["produce", topic, ...args], input);
  const text = await cli.out("consume", topic, "--from-beginning", "--json");
  const records = text
    .split("\n")
    .slice(0, -1)
    .map((each) => JSON.parse(each));
  return { code, stderr, records: records.map(({ key, value, headers }) => ({ key, value, headers })) };
}

test("`--keep-partitions` sends JSON records to the partitions that they name", async () => {
  await cli.run(["topic", "create", "placed:3"]);
  const produce = (input: string) => cli.run(["produce", "placed", "--input", "json", "--keep-partitions"], input);
  assert.equal(
    (await produce([2, 0, 2].map((partition, at) => JSON.stringify({ key: "k", value: at, partition })).join("\n")))
      .code,
    0,
  );
  assert.equal((await cli.run(["consume", "placed", "--from-beginning", "--partition", "2"])).stdout, "0\n2\n");
  assert.match((await produce('{"value":1}')).stderr, /"partition" is missing, but must be a partition number/);
  assert.match((await produce('{"value":1,"partition":3}')).stderr, /has no partition 3; its last partition is 2/);
});

test("a large file arrives whole, even without a temporary folder, and leaves nothing behind", async () => {
  const lines = Array.from({ length: 600 }, (_, at) => `"${at} ${"x".repeat(10_000)}"\n`).join("");
  const [path, folder] = [join(cli.scratch, "large.json"), join(cli.scratch, "spool")];
  await Promise.all([writeFile(path, lines), mkdir(folder)]);
  for (const [topic, TMPDIR] of [
    ["spooled", folder],
    ["reread", path],
  ]) {
    await cli.out("topic", "create", topic);
    await using file = await open(path);
    const args = [MAIN, "produce", topic, "--input", "json-values", "--bootstrap-server", ready.bootstrapServers];
    const env = { ...process.env, ...NO_NAMED_CLUSTERS, XDG_RUNTIME_DIR: cli.scratch, TMPDIR };
    const { status, stderr } = spawnSync(process.execPath, args, { stdio: [file.fd], env, encoding: "utf8" });
    assert.equal(status, 0, stderr);
    assert.ok((await cli.out("consume", topic, "--from-beginning")) === lines, topic);
  }
  assert.deepEqual(await readdir(folder), []);
});

test("each row of a spreadsheet export becomes a keyed record", async () => {
  const csv = `Customers, export of 23/12/2026

id;name;city;balance;since
17;"Müller; Anna";Köln;1.234,50;03/02/2021
18;"O'Brien ""Bob""";Cork;0,00;17/11/2024

`;
  const expected = [
    { key: "17", value: { id: "17", name: "Müller; Anna", city: "Köln", balance: "1.234,50", since: "03/02/2021" } },
    { key: "18", value: { id: "18", name: 'O\'Brien "Bob"', city: "Cork", balance: "0,00", since: "17/11/2024" } },
  ];
  const inputs = { utf8: csv, utf16: Buffer.from(`\uFEFF${csv}`, "utf16le"), latin1: Buffer.from(csv, "latin1") };
  for (const [name, input] of Object.entries(inputs)) {
    const { code, stderr, records } = await produceAndConsume(
      `customers-${name}`,
      input,
      "--input",
      "csv",
      "--key",
      "id",
      ...(name === "latin1" ? ["--encoding", "windows-1252"] : []),
    );
    assert.equal(code, 0, stderr);
    assert.match(stderr, /2 records acknowledged/);
    assert.deepEqual(
      records.map(({ key, value }) => ({ key, value: JSON.parse(value) })),
      expected,
      name,
    );
  }
});

test("JSON input may be one record per line or an array, with values of any type and headers given as an object", async () => {
  const records = [
    '{"key":"alice","value":{"city":"Köln","amount":12.50},"headers":{"source":"shop"}}',
    '{"key":"bob","value":"plain text","headers":{}}',
    '{"key":null,"value":9007199254740993}',
  ];
  const expected = [
    { key: "alice", value: '{"city":"Köln","amount":12.50}', headers: [{ key: "source", value: "shop" }] },
    { key: "bob", value: "plain text", headers: [] },
    { key: null, value: "9007199254740993", headers: [] },
  ];
  for (const [topic, input] of [
    ["lines", `\uFEFF${records.join("\r\n")}\r\n\r\n`],
    ["list", `[\n  ${records.join(",\n  ")}\n]\n`],
  ]) {
    const { code, stderr, records: found } = await produceAndConsume(topic, input, "--input", "json");
    assert.equal(code, 0, stderr);
    assert.deepEqual(found, expected);
  }
});

test("trailing blank lines are ignored, while other blank lines are empty values, or errors if a key is expected", async () => {
  const values = async (topic: string, input: string, ...args: string[]) => {
    const { code, stderr, records } = await produceAndConsume(topic, input, ...args);
    return { code, stderr, values: records.map(({ value }) => value) };
  };
  assert.deepEqual((await values("plain", "a\n\nb\n\n\r\n")).values, ["a", "", "b"]);
  const keyed = await values("keyed", "k:a\nk:b\n  \n\n", "--key-separator", ":");
  assert.deepEqual([keyed.code, keyed.values], [0, ["a", "b"]]);
  const wrong = await values("wrong", "k:a\n\nk:b\n", "--key-separator", ":");
  assert.deepEqual([wrong.code, wrong.values], [1, ["a"]]);
  assert.match(wrong.stderr, /line 2: the key separator ":" is missing\.\n1 record acknowledged/);
});

test("neither an input without records nor a dry run creates a topic", async () => {
  for (const input of ["", "\n\n"]) assert.equal((await cli.run(["produce", "none"], input)).code, 0);
  const dry = await cli.run(["produce", "none", "--input", "csv", "--key", "id", "--dry-run"], "id,name\n7,a\n");
  assert.deepEqual(JSON.parse(dry.stdout), { key: "7", value: '{"id":"7","name":"a"}', headers: [] });
  assert.doesNotMatch(await cli.out("topic", "list"), /none/);
});

test("`produce` reports that it created a topic, in case the name is misspelled", async () => {
  // On a busy machine, the command also reports that it is waiting.
  const notes = async (topic: string, ...options: string[]): Promise<string> =>
    (await cli.run(["produce", topic, "hello", ...options])).stderr.replace(/^Retrying\. Still waiting .*\n/gm, "");
  assert.match(await notes("payment"), /^Created topic payment \(1 partition, 1 replica\)\.\n1 record acknowledged/);
  assert.match(await notes("payment"), /^1 record acknowledged/);
  assert.equal(await notes("payments", "--json"), "");
});

test("with all brokers down, `produce` first reports that it is waiting and then reports how many records were acknowledged", {
  skip: unlessOnWindows("Ctrl-C for one program"),
}, async () => {
  const args = ["produce", "waiting", "--json", "--bootstrap-server", ready.bootstrapServers];
  const child = spawn(process.execPath, [MAIN, ...args]);
  const ended = once(child, "close");
  let printed = "";
  const untilPrinted = async (what: RegExp): Promise<void> => {
    while (!what.test(printed)) printed += String((await once(child.stderr, "data"))[0]);
  };
  child.stdin.write("one\ntwo\n");
  const [sent] = await once(child.stdout, "data");
  assert.equal(JSON.parse(String(sent)).records, 2);
  for (const { pid } of ready.brokers) process.kill(pid, "SIGKILL");
  child.stdin.write("three\n");
  await untilPrinted(/Retrying\./);
  child.kill("SIGINT");
  await untilPrinted(/2 records acknowledged by all in-sync replicas of waiting\./);
  assert.deepEqual(await ended, [null, "SIGINT"]);
});
