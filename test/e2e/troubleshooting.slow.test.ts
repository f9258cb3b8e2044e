import assert from "node:assert/strict";
import { once } from "node:events";
import { cp, readFile, rm, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { pathToFileURL } from "node:url";
import { explainSystemError } from "../../src/core/base/system-error.ts";
import { openFilesAdvice } from "../../src/runtime/disk/open-file-limit.ts";
import { read, root } from "../house/source.ts";
import { CommandLine } from "../support/command-line.ts";
import type { Running } from "../support/main-process.ts";

// Triggers the error messages that docs/guide/troubleshooting.md quotes.

const [, section] = read("docs/guide/troubleshooting.md").split(/^## /m);
const quoted = [...section.matchAll(/^```text\n([\s\S]*?)\n```$/gm)].map(([, text]) => text);
const produced = new Set<string>();

/** Replaces everything that depends on the machine or the run: paths, numbers and cluster ids. */
function generalize(text: string): string {
  return text
    .replace(/(?<=[\s(])\/[^\s;,)]+(?<!\.)/g, "PATH")
    .replace(/^ {2}\S{22} /gm, "  ID ")
    .replace(/\d+/g, "N");
}

/** Asserts that the page quotes this output or a part of it. "…" on the page matches any text. */
function assertQuoted(output: string): void {
  const printed = generalize(output);
  const found = quoted.find((quotation) => {
    let at = 0;
    return generalize(quotation)
      .split("…")
      .every((part) => {
        const next = printed.indexOf(part.trim(), at);
        at = next + part.trim().length;
        return next >= 0;
      });
  });
  assert.ok(found, `docs/guide/troubleshooting.md does not quote:\n${output}`);
  produced.add(found);
}

// Readers of the guide run the commands with npx, so the messages must show them with that prefix.
process.env.npm_command = "exec";

let cli: CommandLine;
let cluster: Running;
let directory: string;
let port: number;

before(async () => {
  cli = await CommandLine.open();
  directory = join(cli.scratch, "data");
  cluster = cli.start(["up", "--any-port", "--json", "--no-console", "--data-dir", directory]);
  const [ready] = await cluster.lines(1);
  port = (JSON.parse(ready) as { brokers: { port: number }[] }).brokers[0].port;
});
after(async () => {
  cluster?.child.kill("SIGTERM");
  await cluster?.ended;
  await cli?.close();
});

async function assertFailureIsQuoted(...args: string[]): Promise<void> {
  const { code, stderr } = await cli.run(args);
  assert.notEqual(code, 0, args.join(" "));
  assertQuoted(stderr);
}

test("the troubleshooting guide quotes the errors for a taken port, a directory in use and an open listener", async () => {
  await assertFailureIsQuoted("up", "--strict-ports", "--port", String(port));
  await assertFailureIsQuoted("up", "--any-port", "--data-dir", directory);
  const copy = join(cli.scratch, "copy");
  await cp(join(directory, "cluster.json"), join(copy, "cluster.json"));
  await assertFailureIsQuoted("up", "--data-dir", copy);
  await assertFailureIsQuoted("up", "--any-port", "--advertise", "build-host.example");
});

test("the troubleshooting guide quotes the errors for no running cluster, several clusters and an unreachable broker", async () => {
  const other = await CommandLine.open();
  const { stderr } = await other.run(["status"]);
  await other.close();
  assertQuoted(stderr);

  const second = cli.start(["up", "--any-port", "--json", "--no-console"]);
  await second.lines(1);
  await assertFailureIsQuoted("status");
  await cli.stop(second);

  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port: free } = server.address() as AddressInfo;
  server.close();
  await once(server, "close");
  await assertFailureIsQuoted("topic", "list", "--bootstrap-server", `127.0.0.1:${free}`);
});

test("the troubleshooting guide quotes the error for a cluster that is not ready in time", async () => {
  // Brokers load this module first, and it blocks them forever.
  const stuck = join(cli.scratch, "stuck.mjs");
  await writeFile(
    stuck,
    'if (!process.argv.includes("up")) { setInterval(() => {}, 1000); await new Promise(() => {}); }',
  );
  const environment = { NODE_OPTIONS: `--import=${pathToFileURL(stuck).href}` };
  const { code, stderr } = await cli.run(["up", "--any-port", "--no-console", "--ready-timeout", "1"], "", environment);
  assert.equal(code, 3, stderr);
  assertQuoted(stderr);
});

test("the troubleshooting guide quotes the errors for too few open files, an old Node version and a full disk", () => {
  assertQuoted(openFilesAdvice(50) ?? "");
  assertQuoted(createRequire(import.meta.url)(join(root, "cjs", "installation.cjs")).nodeProblem("24.19.0"));
  const { problem, remedy } = explainSystemError("ENOSPC", "/srv/kafka-data") ?? {};
  const details = "(ENOSPC: no space left on device, write; /dev/sdb1 mounted at /srv)";
  assertQuoted(`Broker 2 died (exit code 1). ${problem} ${details}. ${remedy}`);
});

test("the troubleshooting guide quotes the error for a record that is too large", async () => {
  const { stderr } = await cli.run(["produce", "orders"], "a".repeat(2_000_000));
  assertQuoted(stderr);
});

test("the troubleshooting guide quotes the errors for another cluster's id and for data of a newer release", async () => {
  await cli.stop(cluster);
  const serve = ["serve", "--config", join(directory, "config", "broker-1.properties")];
  assertQuoted((await cli.run(serve, "", { CLUSTER_ID: "MkU3OEVBNTcwNTJENDM2Qg" })).stderr);

  const stamp = join(directory, "broker-1", "holdfast.version");
  await writeFile(stamp, (await readFile(stamp, "utf8")).replace(/^(format.*)=.*$/gm, "$1=1000"));
  await assertFailureIsQuoted("up", "--any-port", "--data-dir", directory);
  await rm(directory, { recursive: true });
});

test("every error that the troubleshooting guide quotes is triggered by a test above", () => {
  assert.deepEqual(
    quoted.filter((text) => !produced.has(text)),
    [],
  );
});
