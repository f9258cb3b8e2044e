import { messageOf } from "../src/runtime/failure.ts";
import { median } from "../test/support/statistics.ts";
import { failureText, formatNumber, type Measurements, type RowFailure } from "./report.ts";
import type { Row } from "./rows/row.ts";

/** One side of a comparison: an engine, or the build of a commit. */
export interface Contender {
  readonly name: string;
  measure(row: string): Promise<Record<string, number>>;
}

const TURN = { unit: "ms", better: "lower", bound: "" } as const;

/** Returns the names of the event loop figures, which every row that starts brokers reports. */
export function turnFigures(row: string): { readonly wall: string; readonly cpu: string } {
  return { wall: `${row}: longest turn of a broker's event loop`, cpu: `${row}: most processor time of one turn` };
}

/**
 * Measures every row for every contender, with the contenders taking turns. Each round reverses the
 * order of the previous one, because going first may itself make a contender slower. If a row fails
 * for a contender, later rounds skip it for that contender. All other results are kept.
 */
export async function measureRows(
  contenders: readonly Contender[],
  rows: readonly string[],
  rounds: number,
  known: Readonly<Record<string, Pick<Row, "figures">>>,
  report: (progress: string) => void,
): Promise<Measurements> {
  const samples = new Map<string, number[]>();
  const units = new Map<string, Row["figures"][string]>();
  const failures: RowFailure[] = [];
  for (const row of rows) {
    const { wall, cpu } = turnFigures(row);
    const figures: Row["figures"] = { ...known[row].figures, [wall]: TURN, [cpu]: TURN };
    for (let round = 1; round <= rounds; round++) {
      const ordered = round % 2 === 1 ? contenders : [...contenders].reverse();
      for (const { name, measure } of ordered) {
        if (failures.some((failure) => failure.row === row && failure.contender === name)) continue;
        report(`round ${round} of ${rounds}, ${row}, ${name} …`);
        let values: Record<string, number>;
        try {
          values = await measure(row);
        } catch (error) {
          const failure = { row, contender: name, round, reason: messageOf(error) };
          failures.push(failure);
          report(failureText(failure));
          continue;
        }
        for (const [figure, value] of Object.entries(values)) {
          // Skip figures that only the other commit reports, because they cannot be compared.
          if (figures[figure] === undefined) continue;
          report(`  ${figure}: ${formatNumber(value)} ${figures[figure].unit}`);
          units.set(figure, figures[figure]);
          const key = `${figure}\n${name}`;
          samples.set(key, [...(samples.get(key) ?? []), value]);
        }
      }
    }
  }
  const lines = [...units].map(([figure, description]) => {
    const all = contenders.map(({ name }) => samples.get(`${figure}\n${name}`) ?? []);
    return { figure, ...description, medians: all.map(median), samples: all };
  });
  return { lines, failures };
}
