import type { ChaosFinding, ChaosReport, ScenarioName, ScenarioResult } from "../../chaos/report.ts";
import { counted } from "../../core/base/text.ts";

/** Returns the command line that runs one scenario again. */
export type Repeat = (name: ScenarioName) => string;

const LABEL_WIDTH = 12;
const INDENT = " ".repeat(LABEL_WIDTH + 2);

export function reportText(report: ChaosReport, repeat: Repeat): string {
  const { program, notes, scenarios, untested, untestedPaths } = report;
  const lines = program === "" ? [] : [`Your program: ${program}.`];
  const add = (label: string, text: string): number => lines.push(`  ${label.padEnd(LABEL_WIDTH)}${text}`);
  const passed = scenarios.filter(({ status }) => status === "passed");
  if (passed.length > 0) add("ok", namesOf(passed));
  for (const scenario of scenarios) {
    const { name, status, reason, findings } = scenario;
    for (const finding of findings) {
      add(finding.kind === "aborted-read" ? "ABORTED" : finding.kind.toUpperCase(), `${name}: ${finding.summary}`);
      lines.push(...findingLines(finding, repeat(name)).map((line) => INDENT + line));
    }
    const alike = scenarios.filter((other) => other.status === status && other.reason === reason);
    if (status === "inconclusive" && alike[0] === scenario) add("UNKNOWN", `${namesOf(alike)}: ${reason}`);
    if (status === "inconclusive" || findings.some(({ kind }) => kind === "stalled"))
      lines.push(...outputLines(scenario).map((line) => INDENT + line));
  }
  for (const reason of new Set(untested.map((each) => each.reason)))
    add("untested", `${namesOf(untested.filter((each) => each.reason === reason))}: ${reason}`);
  for (const reason of new Set(untestedPaths.map((each) => each.reason)))
    add(
      "untested",
      `${untestedPaths.flatMap((each) => (each.reason === reason ? each.path : [])).join(", ")}: ${reason}`,
    );
  for (const { name, notes } of scenarios) for (const note of notes) add("note", `${name}: ${note}`);
  for (const note of notes) add("note", note);
  return [...lines, summaryOf(report)].join("\n");
}

export function findingLines({ path, when, because, advice }: ChaosFinding, command: string): string[] {
  const where = path === undefined ? [] : [`Path:    ${path}`];
  return [...where, `When:    ${when}`, `Because: ${because}`, `Change:  ${advice}`, `Repeat:  ${command}`];
}

export function outputLines({ programOutput }: ScenarioResult): string[] {
  return programOutput.length === 0 ? [] : ["The program's last output:", ...programOutput.map((line) => `| ${line}`)];
}

function namesOf(scenarios: readonly { name: ScenarioName }[]): string {
  return scenarios.map(({ name }) => name).join(", ");
}

function summaryOf({ scenarios, untested, untestedPaths }: ChaosReport): string {
  const count = (wanted: ScenarioResult["status"]): number =>
    scenarios.filter(({ status }) => status === wanted).length;
  const total = counted(scenarios.length, "scenario");
  const parts = [
    count("failed") > 0 ? `${count("failed")} of ${total} failed` : `${count("passed")} of ${total} passed`,
    count("not-triggered") > 0 && `${count("not-triggered")} not triggered`,
    count("inconclusive") > 0 && `${count("inconclusive")} inconclusive`,
  ];
  const others = untested.length - count("not-triggered");
  const paths = untestedPaths.length > 0 ? ` Not tested: ${counted(untestedPaths.length, "path")}.` : "";
  return `${parts.filter(Boolean).join(", ")}.${others > 0 ? ` ${others} more did not run.` : ""}${paths}`;
}
