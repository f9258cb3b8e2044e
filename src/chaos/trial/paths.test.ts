import assert from "node:assert/strict";
import { test } from "node:test";
import { RecordMaker } from "../inputs/record-maker.ts";
import { FIRST_ID } from "../inputs/templates.ts";
import { planOf } from "../plan/plan.ts";
import { SCENARIO_NAMES } from "../report.ts";
import { combine, type PathResult } from "../verdicts/coverage.ts";
import { experimentsOf, type Path, pathsOf } from "./paths.ts";

function withTemplates(...record: string[]): { records: RecordMaker; paths: Path[] } {
  const plan = planOf({ command: ["app"], input: "orders", output: "invoices", record }, String);
  const records = new RecordMaker(plan.sources);
  return { records, paths: pathsOf(plan, records.outputCounts([1])) };
}

test("a program with one path gets each fault once", () => {
  const { paths } = withTemplates("a{{id}}", "a{{id}}");
  for (const name of SCENARIO_NAMES) assert.deepEqual(experimentsOf(name, paths), [{ name, path: null }]);
});

test("each template gets a fault by itself, and then all get it together", () => {
  const { records, paths } = withTemplates("a{{id}}", "b{{id}}", "c{{id}}");
  const fed = experimentsOf("send-fails", paths).map(({ path }) =>
    [...new Set(records.take(2, [1], path).map(({ value }) => value[0]))].sort().join(""),
  );
  assert.deepEqual(fed, ["a", "b", "c", "abc"]);
});

test("a scenario gets the same keys and templates, whatever ran before it", () => {
  const [alone, later] = [0, 1].map((earlier) => {
    const { records } = withTemplates("a{{id}}", "b{{id}}");
    if (earlier > 0) records.take(13, [1], null);
    records.alignWith(FIRST_ID, [1]);
    return records.take(10, [1], null).map(({ key, partition, value }) => [key, partition, value[0]]);
  });
  assert.deepEqual(later, alone);
});

test("a scenario does not pass if its fault missed one path", () => {
  const rest = { name: "send-fails", findings: [], notes: [], programOutput: [], durationMs: 1 } as const;
  const results: PathResult[] = [
    { ...rest, path: "sales", status: "passed", reason: null },
    { ...rest, path: "refunds", status: "not-triggered", reason: "No write came." },
  ];
  const { status, reason } = combine(results);
  assert.deepEqual([status, reason], ["not-triggered", "With refunds: No write came."]);
});
