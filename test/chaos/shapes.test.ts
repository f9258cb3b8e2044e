import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { FRAMEWORK_ADVICE } from "../../src/chaos/verdicts/advice.ts";
import { filesBelow, read, root } from "../house/source.ts";
import { CommandLine } from "../support/command-line.ts";
import { freePorts } from "../support/node-group.ts";
import { sample, unlessAllVariants } from "../support/variants.ts";
import { PROGRAMS } from "./samples.ts";

const TOPICS = ["--input", "orders", "--output", "invoices"];
const SHAPES = [process.execPath, join(PROGRAMS, "shapes.mjs")];
const STATUSES = ["paid", "open"].flatMap((status) => ["--record", `{"id":{{id}},"status":"${status}"}`]);

let cli: CommandLine;
before(async () => {
  cli = await CommandLine.open();
});
after(() => cli.close());

describe("the verdict is right on a program that", () => {
  const cases: [title: string, variant: string, flags: string[], code: number, report: RegExp][] = [
    [
      "filters by id, and ignores a failed send",
      "every-third-ignores-sends",
      ["--only", "send-fails"],
      1,
      /LOST +send-fails: 1 of /,
    ],
    ["skips a whole batch for one invalid record", "skips-batches", ["--only", "poison"], 1, /LOST +poison/],
    ["filters by id", "every-third", ["--only", "send-fails,idle-restart"], 0, /40 of 60 records had no output/],
    ["filters by content", "paid-only", ["--only", "send-fails", ...STATUSES], 0, /no output, such as .*"open"/],
    [
      "drops a record without a fault",
      "drops-one",
      ["--only", "baseline"],
      3,
      /between 0 and 1 outputs each, by no rule/,
    ],
    [
      "repeats a record in the baseline",
      "repeats-one",
      ["--only", "send-fails"],
      0,
      /note +baseline: 1 record reached "invoices" more than once/,
    ],
    [
      "spreads a key",
      "spreads-keys",
      ["--only", "baseline"],
      0,
      /note +Records with the key "key-\d+" went to several partitions/,
    ],
    [
      "reads two topics",
      "two-topics",
      ["--only", "kill-before-commit", "--input", "refunds", "--record", 'refunds={"refundId":{{id}}}'],
      0,
      /2 of 2 scenarios passed/,
    ],
    [
      "reads a topic that is not fed",
      "two-topics",
      ["--only", "baseline"],
      0,
      /untested +records of "refunds": This run fed none/,
    ],
    [
      "forgets its counts at a restart",
      "counts-in-memory",
      ["--only", "send-fails,idle-restart", "--aggregate"],
      1,
      /LOST +\S+ The state in "invoices" is behind/,
    ],
    [
      "puts the time into its state",
      "counts-with-time",
      ["--only", "baseline", "--aggregate"],
      3,
      /Two runs without faults gave different states/,
    ],
    [
      "commits first, and exits when a send fails",
      "commits-first",
      ["--only", "send-fails"],
      1,
      /Because: Your program committed past offset \d+ of orders-\d before/,
    ],
  ];
  for (const [title, variant, flags, expected, report] of sample(cases)) {
    test(title, async () => {
      const { code, stdout, stderr } = await cli.run(["chaos", ...TOPICS, ...flags, "--", ...SHAPES, variant]);
      assert.equal(code, expected, stdout + stderr);
      assert.match(stdout, report);
    });
  }
});

test("a request that got a 2xx without any fault, but has no record, is lost", {
  skip: unlessAllVariants,
}, async () => {
  const program = `
    const { Kafka } = require(${JSON.stringify(join(root, "node_modules", "kafkajs"))});
    const producer = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(",") }).producer();
    let count = 0;
    const server = require("http").createServer(async (request, response) => {
      const number = ++count;
      if (number === 3) response.statusCode = 503;
      else if (number !== 5) await producer.send({ topic: "orders", messages: [{ value: request.url }] });
      response.end();
    });
    producer.connect().then(() => server.listen(process.env.PORT, "127.0.0.1"));`;
  const flags = ["--input-http", "PUT /orders/{{id}}", "--output", "orders", "--patience", "5s"];
  const { code, stdout, stderr } = await cli.run(["chaos", ...flags, "--", process.execPath, "-e", program]);
  assert.equal(code, 1, stdout + stderr);
  assert.match(stdout, /LOST +baseline: 1 of 60 records/);
});

test("a file has the options, its commands run in its folder, and a flag replaces a field", async () => {
  const [port] = (await freePorts(1)).brokers;
  const file = join(cli.scratch, "holdfast-chaos.json");
  const options = {
    command: ["sh", "-c", 'cat registry; exec "$@" "$VARIANT"', "sh", ...SHAPES],
    ...{ input: "orders", output: "bills", "registry-port": port, showOutput: true, only: ["baseline"] },
    setup: "echo $HOLDFAST_REGISTRY_URL > registry",
    env: { VARIANT: "spreads-keys" },
  };
  writeFileSync(file, JSON.stringify(options));
  const { code, stdout, stderr } = await cli.run(["chaos", "--options", file, "--output", "invoices"]);
  assert.equal(code, 0, stdout + stderr);
  assert.ok(stderr.includes(`| http://127.0.0.1:${port}\n`), stderr);
});

test("a dependency that the program bypasses makes the run inconclusive, and one that is down is an error", async (context) => {
  const server = createServer().listen(0, "127.0.0.1");
  context.after(() => server.close());
  await once(server, "listening");
  const dependency = ["--dependency", `CACHE=127.0.0.1:${(server.address() as AddressInfo).port}`];
  const args = ["chaos", ...TOPICS, ...dependency, "--only", "write-fails", "--", ...SHAPES, "spreads-keys"];
  const bypassed = await cli.run(args);
  assert.equal(bypassed.code, 3, bypassed.stdout + bypassed.stderr);
  assert.match(bypassed.stdout, /UNKNOWN +write-fails: The program did not use the address in CACHE/);

  const [unused] = (await freePorts(1)).brokers;
  const down = await cli.run(args.with(args.indexOf(dependency[1]), `CACHE=127.0.0.1:${unused}`));
  assert.equal(down.code, 2, down.stderr);
  assert.match(down.stderr, /CACHE does not listen on port/);
});

test("each piece of advice for a framework is asserted on a sample", () => {
  const tests = filesBelow("test/chaos", /\.test\.ts$/)
    .map(read)
    .join("");
  const calls = Object.entries(FRAMEWORK_ADVICE).flatMap(([framework, advice]) =>
    Object.keys(advice).map((remedy) => `advises("${framework}", "${remedy}")`),
  );
  assert.deepEqual(
    calls.filter((call) => !tests.includes(call)),
    [],
  );
});
