import { statfsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pause } from "../../src/admin/readiness.js";
import type { EngineName } from "../../src/cluster/engine.js";
import { runProgram } from "../../src/cluster/engines/kafka.js";
import type { LocalCluster } from "../../src/cluster/local-cluster.js";
import { performance } from "../../src/runtime/time/real-time.js";
import type { BenchArguments } from "../arguments.js";
import { cpuSeconds, makeTopic, onCluster, RECORD_BYTES } from "../instruments.js";
import { KeyedProducers } from "./producers.js";
import { figureNames, type KeyedSetup } from "./setups.js";
import { buildSyncLibrary, type SyncLibrary } from "./sync-library.js";

/** Warm-up before a cluster's first cell and before each later one, as multiples of the measured time. */
const FIRST_WARM_UP = 2.5;
const LATER_WARM_UP = 1 / 3;
const TMPFS_MAGIC = 0x01021994;

/** Measures the selected cells on one cluster. The smaller topics come first, and cost little once they are idle. */
export async function keyedFigures(
  engine: EngineName,
  setup: KeyedSetup,
  settings: BenchArguments,
): Promise<Record<string, number>> {
  if (setup.syncMs === null && statfsSync(tmpdir()).type === TMPFS_MAGIC)
    throw new Error(`${tmpdir()} is in memory; set TMPDIR to a folder on the disk to measure`);
  const folder = await mkdtemp(join(tmpdir(), "holdfast-bench-"));
  const { env } = process;
  try {
    const built = await buildSyncLibrary(folder, setup.syncMs);
    if (typeof built === "string") {
      if (setup.syncMs !== null) throw new Error(`the emulated disk cannot be built: ${built}`);
      process.stderr.write(`Syncs are not counted, because the library for that cannot be built: ${built}\n`);
    }
    const library = typeof built === "string" ? null : built;
    // The brokers inherit this environment, but the client does not.
    process.env = { ...env, ...library?.environment };
    return await onCluster(engine, { properties: propertiesOf(engine, setup) }, (cluster) => {
      process.env = env;
      return measureCells(cluster, setup, settings, library);
    });
  } finally {
    process.env = env;
    await rm(folder, { recursive: true, force: true });
  }
}

function propertiesOf(engine: EngineName, { isDurable }: KeyedSetup): Record<string, string> {
  if (engine === "holdfast")
    return { "holdfast.ack.after": isDurable ? "fsync" : "write", "holdfast.sync": String(isDurable) };
  // These are Apache Kafka's defaults. The shorter timeouts of a local cluster could fence a busy broker.
  const timeouts = { "broker.heartbeat.interval.ms": "2000", "broker.session.timeout.ms": "9000" };
  return isDurable ? { ...timeouts, "log.flush.interval.messages": "1" } : timeouts;
}

async function measureCells(
  cluster: LocalCluster,
  setup: KeyedSetup,
  settings: BenchArguments,
  library: SyncLibrary | null,
): Promise<Record<string, number>> {
  const figures: Record<string, number> = {};
  const client = await KeyedProducers.open(cluster.bootstrapServers);
  const sample = async () => ({
    ...(await client.count()),
    ms: performance.now(),
    cpuSeconds: cpuSeconds(cluster),
    syncs: library?.count() ?? 0,
  });
  try {
    let warmUp = FIRST_WARM_UP;
    for (const partitions of settings.partitions) {
      const topic = `keyed-${partitions}`;
      await makeTopic(cluster, topic, partitions);
      for (const producers of settings.producers) {
        // A cell must not pay for the unsynced data of the previous one.
        if (warmUp !== FIRST_WARM_UP) await runProgram("sync", ["-f", cluster.plan.directory]);
        await client.start(topic, producers);
        await pause(warmUp * settings.seconds * 1000);
        warmUp = LATER_WARM_UP;
        const before = await sample();
        await pause(settings.seconds * 1000);
        const after = await sample();
        await client.stop();

        const names = figureNames(setup, partitions, producers);
        const megabytes = ((after.records - before.records) * RECORD_BYTES) / 1e6;
        figures[names.rate] = megabytes / ((after.ms - before.ms) / 1000);
        figures[names.cpu] = ((after.cpuSeconds - before.cpuSeconds) * 1000) / megabytes;
        if (library === null || !setup.isDurable) continue;
        const syncs = after.syncs - before.syncs;
        if (syncs === 0 && megabytes > 0) throw new Error("the brokers' syncs bypassed bench/keyed/syncs.c");
        figures[names.syncs] = syncs / (after.requests - before.requests);
      }
    }
    return figures;
  } finally {
    client.close();
  }
}
