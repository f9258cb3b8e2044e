import { THIS_TREE } from "../../test/support/commit-build.ts";
import { runWarm } from "../warm/clusters.ts";
import * as loads from "../warm/loads.ts";
import type { SetupName } from "../warm/setups.ts";
import type { Outcome } from "../warm/turn.ts";
import type { Row, Rows } from "./row.ts";

interface WarmFigure {
  readonly name: string;
  readonly unit: string;
  readonly better: "lower" | "higher";
  /** The requirement for each of the row's setups. */
  readonly bounds?: readonly string[];
  /** Takes the figure from the outcomes of the row's loads. */
  of(outcomes: readonly Outcome[]): number;
}

const RATE: WarmFigure = { name: "rate", unit: "records/s", better: "higher", of: ([first]) => first.perSecond };
const REQUIRED_RATE: WarmFigure = { ...RATE, bounds: ["≥ kafka", "≥ 0.85 × kafka"] };
const LEVEL_RATE: WarmFigure = { ...RATE, bounds: ["≥ kafka"] };
const CODEC_RATE: WarmFigure = { ...RATE, bounds: ["≥ 1.3 × kafka"] };
const OTHER_RATE: WarmFigure = { ...RATE, name: "the other's rate", of: ([, other]) => other.perSecond };
const CEILING: WarmFigure = { ...RATE, name: "calculated ceiling", of: ([first]) => first.ceilingPerSecond };
const CPU: WarmFigure = { name: "CPU per record", unit: "µs", better: "lower", of: ([first]) => first.cpuMicros };
const P50: WarmFigure = { name: "p50", unit: "ms", better: "lower", of: ([first]) => first.p50Ms };
const P99: WarmFigure = { ...P50, name: "p99", of: ([first]) => first.p99Ms };
const KEYED_P99: WarmFigure = { ...P99, bounds: ["≤ 1.2 × kafka", "≤ 1.2 × kafka"] };
const QUIET_P99: WarmFigure = { ...P99, bounds: ["≤ kafka", "≤ kafka"] };
const STALL: WarmFigure = { ...P50, name: "longest stall", bounds: ["", "≤ 1000"], of: ([first]) => first.stallMs };

/** Rates and latencies of warm clusters. Apache Kafka has one setup, whose figure stands next to each of Holdfast's. */
export const WARM: Rows = {
  bulk: warmRow("12 partitions", [loads.BULK], [REQUIRED_RATE, CPU, CEILING]),
  keyed: warmRow("keys, 100 partitions", [loads.KEYED_100], [REQUIRED_RATE, CPU, KEYED_P99, CEILING]),
  "keyed-1000": warmRow("keys, 1,000 partitions", [loads.KEYED_1000], [REQUIRED_RATE, CPU]),
  "first-writes": warmRow("1,000 new partitions", [loads.FIRST_WRITES], [STALL]),
  producer: warmRow("Java's producer", [loads.JAVA], [RATE, CPU, CEILING]),
  latency: warmRow("500 records/s", [loads.SINGLE_RECORDS], [P50, P99, CPU]),
  quiet: warmRow("quiet beside a producer", [loads.QUIET, loads.KEYED_100], [QUIET_P99, OTHER_RATE]),
  consumer: warmRow("quiet beside a reader", [loads.QUIET, loads.OLD_READER], [QUIET_P99, OTHER_RATE]),
  "slow-syncs": modelRow("500 records/s", "syncs of 10 ms", loads.SINGLE_RECORDS, [P50, P99, CPU]),
  "slow-transactions": modelRow("transactions", "syncs of 10 ms", loads.TRANSACTIONS, [P50, P99, RATE]),
  "few-syncs": modelRow("500 records/s", "500 syncs/s", loads.SINGLE_RECORDS, [P50, P99]),
  "few-syncs-keyed": modelRow("keys, 100 partitions", "500 syncs/s", loads.KEYED_100, [RATE]),
  events: productionRow("events", [loads.events("none")], [RATE, CPU, CEILING]),
  lz4: productionRow("lz4", [loads.events("lz4")], [LEVEL_RATE, CPU]),
  zstd: productionRow("zstd", [loads.events("zstd")], [CODEC_RATE, CPU, CEILING]),
  gzip: productionRow("gzip", [loads.events("gzip")], [CODEC_RATE, CPU]),
  "three-groups": productionRow("snappy, 3 groups", [loads.THREE_GROUPS], [CODEC_RATE, CPU]),
  services: productionRow("50 services", [loads.SERVICES], [P50, P99]),
  "small-transactions": productionRow("transactions", [loads.TRANSACTIONS], [RATE, P99]),
  share: productionRow("share group", [loads.SHARE_GROUP], [LEVEL_RATE, CPU]),
  "busy-share": productionRow(
    "share group beside a producer",
    [loads.SHARE_GROUP, loads.events("none")],
    [LEVEL_RATE, OTHER_RATE],
  ),
};

/** Returns a row on clusters with TLS and logins. Holdfast has fsync and a memory limit of 1 GiB. */
function productionRow(title: string, rowLoads: readonly loads.Load[], figures: readonly WarmFigure[]): Row {
  return warmRow(`TLS, ${title}`, rowLoads, figures, ["fsync"], true);
}

/** Returns a row on brokers with a model disk, which Apache Kafka cannot have. */
function modelRow(title: string, setup: SetupName, load: loads.Load, figures: readonly WarmFigure[]): Row {
  const { measureSyncedKafka: _, ...row } = warmRow(title, [load], figures, [setup]);
  return {
    ...row,
    isOnDemand: true,
    measure: async (engine, settings) => (engine === "kafka" ? {} : row.measure(engine, settings)),
  };
}

function warmRow(
  title: string,
  rowLoads: readonly loads.Load[],
  figures: readonly WarmFigure[],
  setups: readonly SetupName[] = ["unsynced", "fsync"],
  secure = false,
): Row {
  const nameOf = (setup: SetupName, { name }: WarmFigure): string => `${title}, ${setup}: ${name}`;
  const collect = async (outcomesOf: (setup: SetupName) => Promise<Outcome[]>): Promise<Record<string, number>> => {
    const values: Record<string, number> = {};
    for (const setup of setups) {
      const outcomes = await outcomesOf(setup);
      for (const figure of figures) values[nameOf(setup, figure)] = figure.of(outcomes);
    }
    return values;
  };
  const measureBuild: NonNullable<Row["measureBuild"]> = (root, { seconds }) =>
    collect((setup) => runWarm(setup, root, rowLoads, seconds, secure));
  const measureKafka = (kafkaLoads: readonly loads.Load[], seconds: number): Promise<Record<string, number>> => {
    const outcomes = runWarm("kafka", THIS_TREE.root, kafkaLoads, seconds, secure);
    return collect(() => outcomes);
  };
  const descriptions = setups.flatMap((setup, at) =>
    figures.map((each) => [
      nameOf(setup, each),
      { unit: each.unit, better: each.better, bound: each.bounds?.[at] ?? "" },
    ]),
  );
  return {
    figures: Object.fromEntries(descriptions),
    measureBuild,
    measure: (engine, settings) =>
      engine === "holdfast" ? measureBuild(THIS_TREE.root, settings) : measureKafka(rowLoads, settings.seconds),
    measureSyncedKafka: ({ seconds }) => measureKafka(rowLoads.map(loads.withSyncs), seconds),
  };
}
