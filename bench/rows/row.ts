import type { EngineName } from "../../src/cluster/engine.ts";
import type { BenchArguments } from "../arguments.ts";

/**
 * A row of the report: an experiment that runs on one engine at a time and yields one or more
 * figures.
 */
export interface Row {
  readonly figures: Readonly<Record<string, { unit: string; better: "lower" | "higher"; bound: string }>>;
  /** Whether the row is measured only when it is requested by name. */
  readonly isOnDemand?: boolean;
  measure(engine: EngineName, settings: BenchArguments): Promise<Record<string, number>>;
  /** For `--kafka-syncs`: measures Apache Kafka on topics that sync every write. */
  measureSyncedKafka?(settings: BenchArguments): Promise<Record<string, number>>;
  /** For `--against`: measures the builds in these folders side by side, and returns the figures of each. */
  measureBuilds?(roots: readonly string[]): Promise<Record<string, number>[]>;
  /** For `--against`: measures the build in this folder, which need not have the row itself. */
  measureBuild?(root: string, settings: BenchArguments): Promise<Record<string, number>>;
}

export type Rows = Readonly<Record<string, Row>>;
