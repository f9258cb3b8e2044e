import { table } from "../src/cli/output/output.ts";
import { ExitCode } from "../src/runtime/failure.ts";

export interface ReportLine {
  readonly figure: string;
  readonly unit: string;
  readonly better: "lower" | "higher";
  readonly bound: string;
  readonly medians: readonly number[];
  readonly samples: readonly (readonly number[])[];
}

/** A report row whose measurement failed for one contender. */
export interface RowFailure {
  readonly row: string;
  readonly contender: string;
  readonly round: number;
  readonly reason: string;
}

export interface Measurements {
  readonly lines: readonly ReportLine[];
  readonly failures: readonly RowFailure[];
}

interface Output {
  write(text: string): unknown;
}

/** Writes the results and the failed rows. Returns the exit code of the benchmark. */
export function writeReport(
  engines: readonly string[],
  { lines, failures }: Measurements,
  { json, rounds }: { readonly json: boolean; readonly rounds: number },
  output: Output,
  errors: Output,
): ExitCode {
  if (json) output.write(`${JSON.stringify({ engines, rounds, lines, failures })}\n`);
  else if (lines.length > 0) output.write(reportText(engines, lines));
  if (failures.length === 0) return ExitCode.done;
  errors.write(`\n${failures.map(failureText).join("\n")}\n`);
  return ExitCode.failure;
}

export function failureText({ row, contender, round, reason }: RowFailure): string {
  return `The row ${row} failed for ${contender}, in round ${round}: ${reason}`;
}

/**
 * Formats one line per figure, with the medians and ranges, the factor by which the first engine beats the
 * second, and the requirement.
 */
function reportText(engines: readonly string[], lines: readonly ReportLine[]): string {
  const header = [
    "figure",
    "unit",
    ...engines,
    ...(engines.length === 2 ? [`${engines[0]} is better by`] : []),
    "required of holdfast",
  ];
  const rows = lines.map((line) => {
    const [first, second] = line.medians;
    const ratio = line.better === "lower" ? second / first : first / second;
    return [
      line.figure,
      line.unit,
      ...line.medians.map((median, at) => formatNumber(median) + rangeText(line.samples[at])),
      ...(engines.length === 2 ? [`${formatNumber(ratio)} ×`] : []),
      line.bound,
    ];
  });
  return `\n${table(header, rows)}\n`;
}

function rangeText(samples: readonly number[]): string {
  return samples.length < 2 ? "" : ` (${formatNumber(Math.min(...samples))}–${formatNumber(Math.max(...samples))})`;
}

export function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return "–";
  return value >= 100 ? value.toFixed(0) : value >= 10 ? value.toFixed(1) : value.toFixed(2);
}
