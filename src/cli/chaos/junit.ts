import type { ChaosReport, ScenarioResult } from "../../chaos/report.ts";
import { escapeControls } from "../../core/base/control-characters.ts";
import { findingLines, outputLines, type Repeat } from "./report-text.ts";

/** Returns the report as JUnit XML. An untested scenario or path is skipped, and an inconclusive one is an error. */
export function junitXml(
  { program, notes, scenarios: run, untested, untestedPaths }: ChaosReport,
  repeat: Repeat,
): string {
  const skipped = { status: "not-triggered", findings: [], notes: [], programOutput: [], durationMs: 0 } as const;
  const omitted = untested.filter(({ name }) => !run.some((each) => each.name === name));
  const scenarios: readonly ScenarioResult[] = [...run, ...omitted.map((each) => ({ ...each, ...skipped }))];
  const count = (wanted: ScenarioResult["status"]): number =>
    scenarios.filter(({ status }) => status === wanted).length;
  const seconds = scenarios.reduce((sum, { durationMs }) => sum + durationMs, 0) / 1000;
  const totals = `tests="${scenarios.length + untestedPaths.length}" failures="${count("failed")}" errors="${count("inconclusive")}" skipped="${count("not-triggered") + untestedPaths.length}"`;
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    "<testsuites>",
    `  <testsuite name="holdfast chaos" ${totals} time="${seconds}">`,
    ...scenarios.flatMap((scenario) => testCase(scenario, repeat)),
    ...untestedPaths.flatMap(({ path, reason }) => [
      `    <testcase classname="chaos" name="${escapeXml(path)}" time="0">`,
      `      <skipped message="${escapeXml(reason)}"/>`,
      "    </testcase>",
    ]),
    `    <system-out>${escapeXml([program, ...notes].join("\n"))}</system-out>`,
    "  </testsuite>",
    "</testsuites>\n",
  ].join("\n");
}

function testCase(scenario: ScenarioResult, repeat: Repeat): string[] {
  const { name, status, reason, findings, notes, durationMs } = scenario;
  const details = findings.flatMap((each) => [each.summary, ...findingLines(each, repeat(name)), ...each.evidence]);
  const message = `message="${escapeXml(reason ?? findings.map(({ summary }) => summary).join(" "))}"`;
  const printed = [...notes, ...outputLines(scenario)];
  const children = [
    status === "failed" && `<failure type="${findings[0].kind}" ${message}>${escapeXml(details.join("\n"))}</failure>`,
    status === "inconclusive" && `<error type="inconclusive" ${message}/>`,
    status === "not-triggered" && `<skipped ${message}/>`,
    printed.length > 0 && `<system-out>${escapeXml(printed.join("\n"))}</system-out>`,
  ];
  return [
    `    <testcase classname="chaos" name="${name}" time="${durationMs / 1000}">`,
    ...children.filter(Boolean).map((child) => `      ${child}`),
    "    </testcase>",
  ];
}

/** Escapes markup, and the characters that XML does not allow at all. */
function escapeXml(text: string): string {
  return escapeControls(text)
    .replace(/[\ufffe\uffff]/g, "\ufffd")
    .replace(/[<>&"]/g, (character) => `&#${character.charCodeAt(0)};`);
}
