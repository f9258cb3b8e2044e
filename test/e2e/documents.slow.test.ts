import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { rm, writeFile } from "node:fs/promises";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";
import { KINDS } from "../../src/cli/commands/events.ts";
import { METRICS, type MetricName } from "../../src/runtime/metrics/catalogue.ts";
import { read } from "../house/source.ts";
import { engine } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import type { Running } from "../support/main-process.ts";

// Checks the documentation's claims against a real cluster.

interface ReadyLine {
  readonly brokers: readonly { readonly httpPort?: number }[];
}

let cli: CommandLine;
let cluster: Running;
let ready = "";

before(async () => {
  cli = await CommandLine.open();
  cluster = cli.start(["up", "--any-port", "--json"]);
  [ready] = await cluster.lines(1);
});
after(async () => {
  cluster?.child.kill("SIGTERM");
  await cluster?.ended;
  await cli?.close();
});

interface Shape {
  readonly command: string;
  readonly example: unknown;
}

function documentedOutputs(): Shape[] {
  const found: Shape[] = [];
  for (const [, command, json] of read("docs/json.md").matchAll(/^## `holdfast ([^`]+)`\n[\s\S]*?```json\n(.*)\n```/gm))
    found.push({ command, example: JSON.parse(json) });
  return found;
}

/**
 * Returns the names of all fields, including nested ones. Only the first element of an array is
 * considered.
 */
function namesOf(value: unknown): unknown {
  if (Array.isArray(value)) return value.length === 0 ? [] : [namesOf(value[0])];
  if (value === null || typeof value !== "object") return typeof value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, namesOf(each)]));
}

/** Asserts that two values have the same fields. Null and empty arrays match any value. */
function assertSameShape(actual: unknown, documented: unknown, path: string): void {
  if (actual === null || documented === null) return;
  if (Array.isArray(documented)) {
    assert.ok(Array.isArray(actual), `${path} is not an array`);
    if (actual.length > 0 && documented.length > 0) assertSameShape(actual[0], documented[0], `${path}[0]`);
    return;
  }
  if (typeof documented !== "object") {
    assert.equal(typeof actual, typeof documented, path);
    return;
  }
  const fields = actual as Record<string, unknown>;
  assert.deepEqual(Object.keys(fields).sort(), Object.keys(documented).sort(), `fields of ${path}`);
  for (const [name, each] of Object.entries(documented)) assertSameShape(fields[name], each, `${path}.${name}`);
}

test("the output of --json has the documented fields", async () => {
  const documented = documentedOutputs();
  assert.ok(documented.length > 15, `only ${documented.length} shapes are documented`);
  for (const { command, example } of documented) {
    const output = command === "up --json" ? ready : await cli.out(...command.split(" "));
    const [first] = output.trim().split("\n");
    assertSameShape(JSON.parse(first), example, `${command}: ${JSON.stringify(namesOf(JSON.parse(first)))}`);
  }
});

test("every kind of event is documented", () => {
  const table = read("docs/metrics.md").match(/^\| kind \|[\s\S]*?\n\n/m)?.[0] ?? "";
  const described = [...table.matchAll(/^\| ([^|]+) \|/gm)].flatMap(([, names]) => names.match(/[a-z-]+(?=`)/g) ?? []);
  assert.deepEqual(described.sort(), [...KINDS].sort());
});

/** Returns the JavaScript examples of the getting-started guide, in order. */
function examples(): string[] {
  return [...read("docs/guide/getting-started.md").matchAll(/```js\n([\s\S]*?)```/g)].map(([, code]) => code);
}

/**
 * Runs a module until it prints `wanted` or exits. The module is placed inside the package, so that
 * its imports resolve.
 */
async function runModule(name: string, code: string, wanted: string | null): Promise<string> {
  const file = fileURLToPath(new URL(`../../dist/${name}.mjs`, import.meta.url));
  await writeFile(file, code);
  const child = spawn(process.execPath, [file], { stdio: ["ignore", "pipe", "inherit"] });
  let text = "";
  child.stdout.on("data", (chunk: Buffer) => {
    text += chunk.toString();
    if (wanted !== null && text.includes(wanted)) child.kill("SIGKILL");
  });
  const exitCode = await new Promise<number | null>((resolve) => child.once("close", resolve));
  await rm(file);
  if (wanted === null) assert.equal(exitCode, 0, text);
  return text;
}

test("the guide's first client example works with only the addresses changed", async () => {
  const { bootstrapServers } = JSON.parse(ready) as { bootstrapServers: string };
  const ours = JSON.stringify(bootstrapServers.split(","));
  const code = examples()[0].replace(/brokers: \[[^\]]*\]/, `brokers: ${ours}`);
  assert.match(await runModule("readme-client", code, "hello"), /hello/);
});

test("a cluster exposes exactly the documented metrics, with no other labels", {
  skip: engine === "kafka" && "Apache Kafka has no HTTP",
}, async () => {
  await cli.out("produce", "measured", "one");
  await cli.out("group", "create", "measured", "--topic", "measured");
  const { brokers } = JSON.parse(ready) as ReadyLine;
  const exposed = new Set<string>();
  for (const { httpPort } of brokers) {
    const text = await (await fetch(`http://127.0.0.1:${httpPort}/metrics`)).text();
    for (const [, name] of text.matchAll(/^# HELP ((?:kafka|holdfast)_\S+)/gm)) exposed.add(name);
    for (const [, name, labels] of text.matchAll(/^((?:kafka|holdfast)_\w+)\{(.*)\}/gm))
      for (const [, label] of labels.matchAll(/(\w+)="[^"]*"/g))
        assert.ok(METRICS[name as MetricName].labels.includes(label), `${name} has the label ${label}`);
  }
  const listed = [...read("docs/metrics.md").matchAll(/^\| `((?:kafka|holdfast)_\S+)`/gm)].map(([, name]) => name);
  // tiered.slow.test.ts compares the metrics of tiered storage.
  assert.deepEqual(listed.filter((name) => !name.startsWith("holdfast_remote_")).sort(), [...exposed].sort());
});
