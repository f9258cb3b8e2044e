import assert from "node:assert/strict";
import { test } from "node:test";
import { buildContenders } from "../../bench/against.ts";
import { parseArguments } from "../../bench/arguments.ts";
import { noteTurn, takeLongestTurn, turnIn } from "../../bench/longest-turns.ts";
import { type Contender, measureRows, turnFigures } from "../../bench/measure.ts";
import { writeReport } from "../../bench/report.ts";
import { warmUp } from "../../bench/warm/warm-up.ts";
import { Exposition } from "../../src/runtime/metrics/exposition.ts";
import { exposeTurns } from "../../src/runtime/metrics/turn-metrics.ts";
import { NodeClock } from "../../src/runtime/time/clock.ts";
import { NodeLoop } from "../../src/runtime/time/loop.ts";

const FIGURE = { unit: "ms", better: "lower", bound: "" } as const;
const ROWS = { first: { figures: { one: FIGURE } }, second: { figures: { two: FIGURE } } };

test("a failed benchmark row is reported with exit code 1 without discarding the other rows' results", async () => {
  const tried: string[] = [];
  const contender: Contender = {
    name: "holdfast",
    measure(row) {
      tried.push(row);
      const { wall } = turnFigures(row);
      return row === "first"
        ? Promise.resolve({ one: 17, [wall]: 33 })
        : Promise.reject(new Error("no broker is running"));
    },
  };
  const measured = await measureRows([contender], ["second", "first"], 2, ROWS, () => {});
  assert.deepEqual(tried, ["second", "first", "first"], "a failed row is not repeated");
  const output: string[] = [];
  const errors: string[] = [];
  const write = (json: boolean) =>
    writeReport(
      ["holdfast"],
      measured,
      { json, rounds: 2 },
      { write: (text) => output.push(text) },
      { write: (text) => errors.push(text) },
    );
  assert.equal(write(false), 1);
  assert.match(output[0], /^one +ms +17\.0/m);
  assert.match(output[0], /^first: longest turn of a broker's event loop +ms +33\.0/m);
  assert.match(errors[0], /The row second failed for holdfast, in round 1: no broker is running/);
  assert.equal(write(true), 1);
  const { lines, failures } = JSON.parse(output[1]);
  assert.deepEqual(lines[0].samples, [[17, 17]]);
  assert.equal(failures[0].row, "second");
});

test("a warm-up continues through a noisy pass and a slow fall, and ends when the cost stays flat", async () => {
  const costs = [Number.POSITIVE_INFINITY, 292, 180, 190, 100, 98, 96, 94, 92, 93, 91, 5];
  await warmUp(() => Promise.resolve(costs.shift() as number));
  assert.deepEqual(costs, [5]);
  await assert.rejects(
    warmUp((pass) => Promise.resolve(0.5 ** pass)),
    /not warm after 30 passes/,
  );
});

test("a warm-up whose cost is flat continues until it may end", async () => {
  let passes = 0;
  const pass = (number: number) => {
    passes = number;
    return Promise.resolve(10);
  };
  await warmUp(pass, () => passes === 40);
  assert.equal(passes, 40);
});

test("the report has the median and the range of each contender's rounds", async () => {
  const contender = (name: string, values: number[]): Contender => ({
    name,
    measure: () => Promise.resolve({ one: values.shift() as number }),
  });
  const contenders = [contender("holdfast", [300, 100, 200]), contender("kafka", [400, 900, 350])];
  const measured = await measureRows(contenders, ["first"], 3, ROWS, () => {});
  const output: string[] = [];
  const sink = { write: (text: string) => output.push(text) };
  writeReport(["holdfast", "kafka"], measured, { json: false, rounds: 3 }, sink, sink);
  assert.match(output[0], /^one +ms +200 \(100–300\) +400 \(350–900\) +2\.00 ×/m);
});

test("a row that measures builds side by side runs once per round, and each build gets its own figures", async () => {
  let runs = 0;
  const measureBuilds = (roots: readonly string[]) => {
    runs++;
    return Promise.resolve(roots.map((root) => ({ one: Number(root) + runs })));
  };
  const builds = ["10", "20"].map((root) => ({ name: root, root }));
  const contenders = buildContenders(builds, { first: { measureBuilds } }, () => assert.fail());
  const { lines } = await measureRows(contenders, ["first"], 2, ROWS, () => {});
  assert.deepEqual(lines[0].samples, [
    [11, 12],
    [21, 22],
  ]);
});

test("comparing a commit with itself shows no difference, even if the first run of each round is slower", async () => {
  const parsed = parseArguments(["--against", "HEAD", "--rounds", "3"], ["first"], ["first"]);
  assert(typeof parsed !== "string");
  let runs = 0;
  const build = (name: string): Contender => ({
    name,
    measure: () => Promise.resolve({ one: runs++ % 2 === 0 ? 33 : 32 }),
  });
  const contenders = [build("this tree"), build("HEAD")];
  const { lines } = await measureRows(contenders, parsed.rows, parsed.rounds, ROWS, () => {});
  assert.deepEqual(lines[0].medians, [32.5, 32.5]);
});

test("a comparison with a commit includes Apache Kafka only if --engines names it", () => {
  const enginesOf = (...words: string[]) => {
    const parsed = parseArguments(["--against", "HEAD", ...words], [], []);
    return typeof parsed === "string" ? parsed : parsed.engines.join();
  };
  assert.equal(enginesOf(), "holdfast");
  assert.equal(enginesOf("--engines", "holdfast,kafka"), "holdfast,kafka");
  assert.match(enginesOf("--engines", "kafka"), /must include holdfast, but is kafka$/);
});

test("a benchmark row reports the longest event loop turn across its brokers", () => {
  const { watch } = new NodeLoop(new NodeClock());
  watch.longestMs = 250;
  watch.longestCpuMs = 125;
  const exposition = new Exposition();
  exposeTurns(watch, exposition);
  const turn = turnIn(exposition.take());
  assert.deepEqual(turn, { ms: 250, cpuMs: 125 });
  noteTurn({ ms: 250, cpuMs: 125 });
  noteTurn({ ms: 90, cpuMs: 130 });
  assert.deepEqual(takeLongestTurn(), { ms: 250, cpuMs: 130 });
  assert.equal(takeLongestTurn(), null);
  assert.equal(turnIn("kafka_brokers 3\n"), null);
});
