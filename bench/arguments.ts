import type { EngineName } from "../src/cluster/engine.ts";

export interface BenchArguments {
  /**
   * Number of rounds. It is even when two builds are compared, so that each build goes first in
   * half of the rounds.
   */
  readonly rounds: number;
  readonly rows: readonly string[];
  readonly engines: readonly EngineName[];
  /** Commit of Holdfast to compare with the working tree; null for none. */
  readonly against: string | null;
  /** Number of records that the row `unread` sends. */
  readonly records: number;
  /** Total size of all brokers' logs before the restart is measured, in GB. */
  readonly gigabytes: number;
  /** Time for which each turn on a warm cluster is measured, in s. */
  readonly seconds: number;
  /** Whether to add a column for a warm Apache Kafka that syncs every write, as Holdfast does with fsync. */
  readonly kafkaSyncs: boolean;
  readonly json: boolean;
}

export const USAGE =
  "usage: npm run bench -- [--rounds 3] [--rows ROW,…] [--engines holdfast,kafka] [--against COMMIT] [--records 100000] [--gigabytes 1] [--seconds 8] [--kafka-syncs] [--json]";

/**
 * Parses the arguments. Returns an error message if they are invalid. If the arguments name no
 * rows, `defaultRows` are measured.
 */
export function parseArguments(
  words: readonly string[],
  rows: readonly string[],
  defaultRows: readonly string[],
): BenchArguments | string {
  const result = {
    rounds: 3,
    rows: defaultRows,
    engines: ["holdfast", "kafka"] as EngineName[],
    against: null as string | null,
    records: 100_000,
    gigabytes: 1,
    seconds: 8,
    kafkaSyncs: false,
    json: false,
  };
  let areEnginesNamed = false;
  for (let i = 0; i < words.length; i++) {
    const option = words[i];
    if (option === "--json" || option === "--kafka-syncs") {
      result[option === "--json" ? "json" : "kafkaSyncs"] = true;
      continue;
    }
    const value = words[++i];
    if (value === undefined) return `${option} needs a value`;
    if (option === "--rows") {
      result.rows = value.split(",");
      const unknown = result.rows.find((row) => !rows.includes(row));
      if (unknown !== undefined) return `there is no row ${unknown}`;
    } else if (option === "--engines") {
      const engines = value.split(",");
      const unknown = engines.find((engine) => engine !== "holdfast" && engine !== "kafka");
      if (unknown !== undefined) return `unknown engine: ${unknown}`;
      result.engines = engines as EngineName[];
      areEnginesNamed = true;
    } else if (option === "--against") {
      result.against = value;
    } else if (["--rounds", "--records", "--gigabytes", "--seconds"].includes(option)) {
      const number = Number(value);
      if (!(number > 0)) return `${option} ${value} is not a positive number`;
      if (option === "--rounds") result.rounds = Math.ceil(number);
      else if (option === "--records") result.records = Math.ceil(number);
      else if (option === "--seconds") result.seconds = number;
      else result.gigabytes = number;
    } else return `unknown option ${option}`;
  }
  if (result.against === null) return result;
  const engines: EngineName[] = areEnginesNamed ? result.engines : ["holdfast"];
  if (!engines.includes("holdfast"))
    return `--against compares two builds of Holdfast, so --engines must include holdfast, but is ${engines.join()}`;
  return { ...result, engines, rounds: result.rounds + (result.rounds % 2) };
}
