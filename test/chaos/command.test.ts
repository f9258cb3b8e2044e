import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { pathToFileURL } from "node:url";
import type { ChaosReport } from "../../src/chaos/report.ts";
import { isAlive } from "../../src/cluster/process-identity.ts";
import { read, root } from "../house/source.ts";
import { until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { freePorts } from "../support/node-group.ts";
import { pythonClients, pythonPath, pythonSkipReason } from "../support/tools.ts";
import { sample, unlessAllVariants } from "../support/variants.ts";
import { PROGRAMS } from "./samples.ts";

const TOPICS = ["--input", "orders", "--output", "invoices"];
const BILLING = [process.execPath, join(PROGRAMS, "billing.mjs"), "plain"];
const script = (code: string): string[] => [process.execPath, "-e", code];

let cli: CommandLine;
before(async () => {
  cli = await CommandLine.open();
});
after(() => cli.close());

test("the guide's faulty example loses a record, and the report says why", { skip: pythonSkipReason() }, async () => {
  const junit = join(cli.scratch, "reports", "chaos.xml");
  const program = ["python3", join(root, "examples", "chaos", "faulty.py")];
  const { code, stdout, stderr } = await cli.run(
    ["chaos", "--only", "kill-after-commit", "--junit", junit, ...TOPICS, "--", ...program],
    "",
    pythonPath(await pythonClients()),
  );
  assert.equal(code, 1, stdout + stderr);
  assert.equal(stderr, "[1/2] baseline\n[2/2] kill-after-commit\n");
  const [, documented] = /```text\n\$ .*\n([^`]*)/.exec(read("docs/guide/chaos.md")) ?? [];
  const general = (text: string): string => text.replace(/\d+/g, "N").replace(/ -- .*/, "");
  assert.equal(general(stdout), general(documented));
  const xml = readFileSync(junit, "utf8");
  assert.match(xml, /<testsuite name="holdfast chaos" tests="19" failures="1" errors="0" skipped="17"/);
  assert.match(xml, /name="kill-after-commit".*\n *<failure type="lost" message="1 of 12 records never reached &#34;/);
});

test("duplicates that a stall of the machine caused are not blamed on the program", {
  skip: process.platform === "win32" && "Windows cannot pause a process with a signal",
}, async () => {
  // The program pauses the brokers for longer than its request timeout, so it sends a record again.
  const program = script(`
    const { Kafka } = require(${JSON.stringify(join(root, "node_modules", "kafkajs"))});
    const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(",") });
    const [consumer, producer] = [kafka.consumer({ groupId: "billing" }), kafka.producer()];
    let count = 0;
    async function eachMessage({ message: { key, value } }) {
      const send = () => producer.send({ topic: "invoices", messages: [{ key, value }] });
      if (++count !== 3) return void (await send());
      process.kill(process.ppid, "SIGSTOP");
      const late = send();
      await new Promise((resolve) => setTimeout(resolve, 3500));
      process.kill(process.ppid, "SIGCONT");
      await Promise.all([late, send()]);
    }
    producer.connect().then(() => consumer.subscribe({ topic: "orders", fromBeginning: true })).then(() => consumer.run({ eachMessage }));`);
  const { code, stdout } = await cli.start([
    "chaos",
    "--only",
    "baseline",
    "--expect",
    "exactly-once",
    "--json",
    ...TOPICS,
    "--",
    ...program,
  ]).ended;
  assert.equal(code, 3, stdout);
  assert.match(String((JSON.parse(stdout) as ChaosReport).scenarios[0].reason), /^The machine stalled for \d+ s/);
});

test("the report names the faults that were not injected, and why", async () => {
  const program = script(`
    const { Kafka } = require(${JSON.stringify(join(root, "node_modules", "kafkajs"))});
    const consumer = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(",") }).consumer({ groupId: "billing" });
    const eachMessage = async ({ message }) => require("fs").appendFileSync(process.argv[1], message.value + "\\n");
    consumer.subscribe({ topic: "orders", fromBeginning: true }).then(() => consumer.run({ eachMessage }));`);
  const file = join(cli.scratch, "untested.txt");
  const args = ["--only", "baseline", "--input", "orders", "--output-file", file, "--", ...program, file];
  const { code, stdout } = await cli.run(["chaos", ...args]);
  assert.equal(code, 0, stdout);
  assert.match(
    stdout,
    /untested +dependency-down, write-fails, .*: No write to a database or service was made to fail\./,
  );
  assert.doesNotMatch(stdout, /--dependency/);
  assert.match(stdout, /untested +kill-after-commit, .*: Left out by --only\./);
  assert.match(stdout, /1 of 1 scenario passed\. 18 more did not run\./);
});

test("invalid options are rejected before anything starts", async () => {
  const cases: [string[], RegExp][] = [
    [["--input", "orders"], /output is unknown/],
    [[...TOPICS, "--output-file", "x"], /--output and --output-file cannot be combined/],
    [[...TOPICS, "--record", "{}"], /--record.*\{\{id\}\}/],
    [["--output", "orders", "--only", "zombie"], /zombie needs --input/],
    [[...TOPICS, "--schema", "missing.avsc"], /missing\.avsc/],
  ];
  for (const [args, message] of sample(cases, 2)) {
    const { code, stderr } = await cli.run(["chaos", ...args, "--", "program"]);
    assert.equal(code, 2, stderr);
    assert.match(stderr, message);
  }
});

test("a command that does not exist is a usage error", { skip: unlessAllVariants }, async () => {
  const { code, stderr } = await cli.run(["chaos", ...TOPICS, "--", "no-such-program"]);
  assert.equal(code, 2);
  assert.match(stderr, /no-such-program could not be started: it was not found/);
});

test("a record in the topic of --dead-letter is not lost", { skip: unlessAllVariants }, async () => {
  const args = ["--only", "send-fails", ...TOPICS, "--", ...BILLING.with(-1, "dead-letters")];
  const named = await cli.run(["chaos", "--dead-letter", "failed-orders", ...args]);
  assert.equal(named.code, 0, named.stdout + named.stderr);
  assert.match(named.stdout, /note +send-fails: 1 record went to "failed-orders"/);
  const unnamed = await cli.run(["chaos", ...args]);
  assert.equal(unnamed.code, 1, unnamed.stdout + unnamed.stderr);
  assert.match(unnamed.stdout, /LOST +send-fails: 1 of 12 records.*--dead-letter/s);
});

test("--seed creates records and schemas, and --schema can name its subjects", {
  skip: unlessAllVariants,
}, async () => {
  const file = join(cli.scratch, "seed.json");
  const schemas = [
    { subject: "order", file: join(PROGRAMS, "order.avsc") },
    { subject: "customer", schema: '"string"' },
  ];
  writeFileSync(file, JSON.stringify({ schemas, topics: [{ name: "prices", records: ["tea costs 3"] }] }));
  const holdfast = [process.execPath, join(root, "bin", "holdfast.js")];
  const prices = [...holdfast, "consume", "prices", "--from-beginning", "--max-messages", "1"];
  const program = script(
    `const run = ([name, ...args]) => require("child_process").execFileSync(name, args, { stdio: "inherit" });
    ${JSON.stringify([prices, BILLING.with(-1, "copies")])}.forEach(run);`,
  );
  const flags = ["--seed", file, "--schema", "order", "--key-schema", "customer", "--key", '"c-{{key}}"'];
  const { code, stdout, stderr } = await cli.run([
    ...["chaos", "--only", "poison", "--show-output", ...flags],
    ...[...TOPICS, "--", ...program],
  ]);
  assert.equal(code, 0, stdout + stderr);
  assert.match(stderr, /\| .*tea costs 3/);

  writeFileSync(file, '{"topics":["orders:5"]}');
  const conflict = await cli.run(["chaos", "--seed", file, ...TOPICS, "--", "program"]);
  assert.equal(conflict.code, 2, conflict.stderr);
  assert.match(conflict.stderr, /--seed.*orders/s);
});

test("--port serves a program with a fixed address, and names a port in use", {
  skip: unlessAllVariants,
}, async (context) => {
  const { brokers } = await freePorts(12);
  const port = brokers.find((each) => brokers.includes(each + 1) && brokers.includes(each + 2)) as number;
  const program = script(
    `process.env.KAFKA_BROKERS = "localhost:${port}"; import(${JSON.stringify(pathToFileURL(BILLING[1]))});`,
  );
  const args = ["chaos", "--only", "baseline", "--port", String(port), ...TOPICS, "--", ...program, "-", "plain"];
  const { code, stdout, stderr } = await cli.run(args);
  assert.equal(code, 0, stdout + stderr);

  const server = createServer().listen(port + 1, "127.0.0.1");
  context.after(() => server.close());
  await once(server, "listening");
  const taken = await cli.run(args);
  assert.equal(taken.code, 4, taken.stderr);
  assert.match(taken.stderr, new RegExp(`Port ${port + 1} is taken`));
});

describe("the run is inconclusive, and names the cause, if the program", () => {
  const cases: [string, string[], RegExp][] = [
    [
      "exits",
      [...TOPICS, "--", ...script('console.error("no licence"); process.exit(7)')],
      /exited with code 7 before it connected.*no licence/s,
    ],
    [
      "never connects",
      [...TOPICS, "--patience", "1s", "--", ...script("setInterval(() => {}, 1000)")],
      /did not connect.*KAFKA_BROKERS/,
    ],
    [
      "reads another topic",
      ["--input", "payments", "--output", "invoices", "--patience", "10s", "--", ...BILLING],
      /connected, but did not read "payments"/,
    ],
    [
      "writes another topic",
      ["--input", "orders", "--output", "bills", "--patience", "10s", "--", ...BILLING],
      /wrote to "invoices", but not to "bills"/,
    ],
    [
      "commits, but writes nothing to its file",
      [
        "--input",
        "orders",
        "--output-file",
        "none.txt",
        "--record",
        "order {{id}}",
        "--patience",
        "10s",
        "--",
        ...BILLING,
      ],
      /committed the records, but wrote nothing.*flush before each commit/,
    ],
    [
      "writes nothing",
      [...TOPICS, "--record", "order {{id}}", "--patience", "10s", "--", ...BILLING],
      /wrote nothing to "invoices".*--record/,
    ],
  ];
  for (const [title, args, message] of sample(cases)) {
    test(title, async () => {
      const { code, stdout, stderr } = await cli.run(["chaos", "--json", ...args]);
      assert.equal(code, 3, stdout + stderr);
      const { ok, scenarios }: ChaosReport = JSON.parse(stdout);
      assert.equal(ok, false);
      assert.deepEqual(new Set(scenarios.map(({ status }) => status)), new Set(["inconclusive"]));
      assert.match([scenarios[0].reason, ...scenarios[0].programOutput].join("\n"), message);
    });
  }
});

const withoutSignals = process.platform === "win32" && "Windows has no signals";

test("an interrupted run reports the scenarios that have finished", { skip: withoutSignals }, async () => {
  const junit = join(cli.scratch, "interrupted.xml");
  const { child, ended } = cli.start(["chaos", "--junit", junit, ...TOPICS, "--", ...BILLING]);
  let progress = "";
  child.stderr?.on("data", (chunk) => {
    progress += chunk;
  });
  await until("the baseline has finished", 120_000, async () => progress.includes("[2/14]"));
  child.kill("SIGTERM");
  const { code, stdout } = await ended;
  assert.equal(code, 143);
  assert.match(stdout, /ok +baseline.*\n +UNKNOWN +.*poison: The run was interrupted\./s);
  assert.match(readFileSync(junit, "utf8"), /name="baseline".*\n *<\/testcase>.*message="The run was interrupted/s);
});

for (const signal of sample(["SIGINT", "SIGKILL"] as const)) {
  test(`${signal} ends the program and its children`, { skip: withoutSignals }, async () => {
    const file = join(cli.scratch, signal);
    const program = ["sh", "-c", `trap '' INT TERM; sleep 1000 & echo $$ $! > "$0"; wait`, file];
    const { child, ended } = cli.start(["chaos", ...TOPICS, "--", ...program]);
    await until("the program runs", 60_000, async () => readFileSync(file, "utf8").endsWith("\n"));
    const pids = readFileSync(file, "utf8").split(" ").map(Number);
    child.kill(signal);
    assert.equal((await ended).code, signal === "SIGINT" ? 130 : null);
    await until("all have ended", 60_000, async () => !pids.some((pid) => isAlive({ pid, started: "" })));
  });
}
