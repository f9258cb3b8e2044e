import { print } from "../output/output.ts";

type Cell = string | number | null | undefined;

/** Prints a table as kafka-consumer-groups does. `columns` has the titles and minimum widths; 0 for no padding. */
export function printColumns(columns: Readonly<Record<string, number>>, rows: readonly (readonly Cell[])[]): void {
  const lines = [Object.keys(columns), ...rows.map((row) => row.map((cell) => String(cell ?? "") || "-"))];
  const widths = Object.values(columns).map((min, at) =>
    min === 0 ? 0 : lines.reduce((max, line) => Math.max(max, line[at].length), min),
  );
  for (const line of lines) print(line.map((cell, at) => cell.padEnd(widths[at])).join(" "));
}
