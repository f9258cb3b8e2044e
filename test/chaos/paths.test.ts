import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { CommandLine } from "../support/command-line.ts";
import { sample, unlessAllVariants } from "../support/variants.ts";
import { PROGRAMS } from "./samples.ts";

const INPUTS = ["--input", "orders", "--input", "refunds"];
const OUTPUT = ["--output", "invoices"];
const TOPICS = [...INPUTS, ...OUTPUT];
const TEMPLATES = ["--input", "orders", "--record", "sale-{{id}}", "--record", "refund-{{id}}", ...OUTPUT];
const REFUNDS = 'records of "refunds"';
const VARIANT = { skip: unlessAllVariants };

let cli: CommandLine;
before(async () => {
  cli = await CommandLine.open();
});
after(() => cli.close());

async function run(args: string[], expectedCode: number): Promise<string> {
  const { code, stdout, stderr } = await cli.start(["chaos", ...args]).ended;
  assert.equal(code, expectedCode, stdout + stderr);
  return stdout;
}

const program = (mistake: string): string[] => ["--", process.execPath, join(PROGRAMS, "paths.mjs"), mistake];
const lossesIn = (report: string): string[] =>
  Array.from(report.matchAll(/LOST +(\S+): .*\n +Path: +(.*)/g), ([, scenario, path]) => `${scenario} ${path}`);

describe("the report names the one path that loses records, if it is", () => {
  const second = `output 2 of ${REFUNDS}`;
  const avro = ["--schema", join(PROGRAMS, "order.avsc")];
  const cases: [title: string, mistake: string, scenario: string, flags: string[], path: string][] = [
    ["the second call for one input", "ignores-second-send", "send-fails", [...INPUTS, "--output-http"], second],
    ["the second send, in Avro", "ignores-second-send", "send-fails", [...TOPICS, ...avro], second],
    ["a handler that commits first", "commits-first", "kill-after-commit", TOPICS, REFUNDS],
    ["a handler with acks=1", "acks-1", "leader-dies", TOPICS, REFUNDS],
  ];
  for (const [title, mistake, scenario, flags, path] of sample(cases)) {
    test(title, async () => {
      const report = await run(["--only", scenario, ...flags, ...program(mistake)], 1);
      assert.deepEqual(lossesIn(report), [`${scenario} ${path}`], report);
      if (mistake === "acks-1") assert.match(report, /Path: .*\n.*\n +Because: The producer uses acks=1/);
    });
  }
});

test("the Repeat command finds the loss of one template again", VARIANT, async () => {
  const report = await run(["--only", "first-batch-fails,send-fails", ...TEMPLATES, ...program("ignores-send")], 1);
  assert.deepEqual(lossesIn(report), ['send-fails records of "orders" like refund-{{id}}'], report);
  const [, command] = /Repeat: .*? chaos (.*)/.exec(report) ?? [];
  const words = Array.from(command.matchAll(/'([^']*)'|\S+/g), ([word, quoted]) => quoted ?? word);
  assert.deepEqual(lossesIn(await run(words, 1)), lossesIn(report));
});

test("a dependency fails for the path that uses it, and the other path is named", VARIANT, async (context) => {
  const server = createServer((request, response) => request.resume().on("end", () => response.end()));
  context.after(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const dependency = ["--dependency", `AUDIT_URL=http://127.0.0.1:${(server.address() as AddressInfo).port}`];
  const report = await run(["--only", "response-lost", ...TOPICS, ...dependency, ...program("skips-on-failure")], 1);
  assert.deepEqual(lossesIn(report), [`response-lost ${REFUNDS}`], report);
  assert.match(report, /With records of "orders": No request to AUDIT_URL had the id/);
});

test("a path that ends in another topic is untested", VARIANT, async () => {
  const junit = join(cli.scratch, "paths.xml");
  const report = await run(["--only", "baseline", "--junit", junit, ...TOPICS, ...program("other-topic")], 0);
  assert.match(
    report,
    /untested +records of "refunds": None .*\n +untested +writes to "credits".*Not tested: 2 paths/s,
  );
  assert.match(readFileSync(junit, "utf8"), /name="writes to &#34;credits&#34;".*\n *<skipped/);
});

test("a program with three careful paths passes every scenario", VARIANT, async () => {
  assert.match(await run([...TOPICS, ...program("none")], 0), /14 of 14 scenarios passed\. 5 more did not run\.\n/);
});
