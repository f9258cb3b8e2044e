import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { loadavg, tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { ChaosFramework, ChaosOptions } from "../../src/chaos/options.ts";
import type { ChaosFinding, ScenarioName } from "../../src/chaos/report.ts";
import { FRAMEWORK_ADVICE, type Remedy } from "../../src/chaos/verdicts/advice.ts";
import { reportText } from "../../src/cli/chaos/report-text.ts";
import { Holdfast } from "../../src/embedded/holdfast.ts";
import { repositoryRoot } from "../support/repository.ts";
import { unlessAllVariants } from "../support/variants.ts";

export const PROGRAMS = join(repositoryRoot(), "test", "chaos", "programs");
export const SERVICES = join(repositoryRoot(), "test", "chaos", "services");

/** How often each correct sample runs. Setting HOLDFAST_CHAOS_RUNS selects all samples, scenarios and ways to judge. */
const { HOLDFAST_CHAOS_RUNS: runs } = process.env;
assert.match(runs ?? "1", /^[1-9]\d*$/, `HOLDFAST_CHAOS_RUNS is "${runs}", but must be a count such as 10.`);

export interface Sample {
  readonly variant: string;
  readonly options?: Partial<ChaosOptions>;
  /** The scenario that finds the bug, the kind of finding, and a part of its cause or advice. Absent for a correct program. */
  readonly bug?: readonly [ScenarioName, ChaosFinding["kind"], RegExp];
  /** A note that the report must have. */
  readonly note?: RegExp;
  /** Set if a correct program can be judged only by the ids in its output, or only as an aggregate, by its state. */
  readonly judgedBy?: "ids" | "state";
  /** Whether `.ci/run` tests this sample. */
  readonly isInGate?: boolean;
}

/** Returns a pattern for a framework's advice, which the report gives only if it has recognized the framework. */
export function advises(framework: ChaosFramework, remedy: Remedy): RegExp {
  const advice = FRAMEWORK_ADVICE[framework][remedy];
  assert.ok(advice !== undefined, `${framework} has no advice for ${remedy}`);
  return new RegExp(advice.replace(/[.*+?^${}()|[\]\\]/g, "\\$&"));
}

/** Returns a correct sample without its choice of scenarios, once for each way in which it can be judged. */
function withEveryScenario(sample: Sample): Sample[] {
  const ways = sample.judgedBy === undefined ? [false, true] : [sample.judgedBy === "state"];
  return ways.map((aggregate) => ({ ...sample, options: { ...sample.options, only: undefined, aggregate } }));
}

/** Tests that each correct sample passes all scenarios, and that each faulty one fails the scenario for its bug. */
export function testSamples(
  language: string,
  skipReason: string | false,
  launch: (variant: string, context: TestContext) => Promise<ChaosOptions>,
  samples: readonly Sample[],
): void {
  const isCorrect = ({ bug, note }: Sample): boolean => !bug && !note;
  const thorough = samples.filter(isCorrect).flatMap(withEveryScenario);
  const all =
    runs === undefined
      ? samples
      : [samples.filter((each) => !isCorrect(each)), ...Array<Sample[]>(Number(runs)).fill(thorough)].flat();
  for (const { variant, options, bug, note, isInGate } of all) {
    const verdict = bug ? `fails ${bug[0]}` : note ? "gets a note" : "is correct";
    const title = `${language}: ${variant} ${verdict}${options?.aggregate ? " as an aggregate" : ""}`;
    test(title, { skip: (!isInGate && runs === undefined && unlessAllVariants) || skipReason }, async (context) => {
      const cwd = await mkdtemp(join(tmpdir(), "holdfast-chaos-"));
      context.after(() => rm(cwd, { recursive: true, force: true }));
      const report = await Holdfast.chaos({
        ...{ input: "orders", output: "invoices", cwd, only: bug && [bug[0]] },
        ...(await launch(variant, context)),
        ...options,
      });
      const text = reportText(report, (name) => name);
      const durations = report.scenarios.map(({ name, durationMs }) => `${name} ${durationMs} ms`);
      context.diagnostic(`load ${loadavg()[0].toFixed(1)}, ${durations.join(", ")}`);
      if (note !== undefined) assert.match(text, note);
      if (bug === undefined) {
        assert.ok(report.ok && report.scenarios.every(({ status }) => status === "passed"), text);
        return;
      }
      const [scenario, kind, explanation] = bug;
      const finding = report.scenarios
        .find(({ name }) => name === scenario)
        ?.findings.find((each) => each.kind === kind);
      assert.ok(finding !== undefined && !report.ok, text);
      assert.match(`${finding.because} ${finding.advice}`, explanation, text);
    });
  }
}
