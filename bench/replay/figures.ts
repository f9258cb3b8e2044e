import type { EngineName } from "../../src/cluster/engine.ts";
import { THIS_TREE } from "../../test/support/commit-build.ts";
import { startFloor } from "../floor.ts";
import { startBrokers } from "./brokers.ts";
import { type Cost, costsOf } from "./bursts.ts";
import { FULL, type Load, SMALL } from "./load.ts";
import { startKfake, startNats } from "./peers.ts";

const FULL_GIGABYTES = (FULL.batches * FULL.recordsPerBatch * FULL.recordBytes) / 1e9;

/**
 * Measures the builds in `roots` side by side, and returns the figures of each. If there are
 * several, the last runs twice, which shows how much two copies of one build differ.
 */
export async function replayFigures(engine: EngineName, roots: readonly string[]): Promise<Record<string, number>[]> {
  const copies = roots.length > 1 ? [...roots, roots[roots.length - 1]] : roots;
  const measure = (load: Load): Promise<Cost[]> =>
    costsOf(load, [() => startFloor(load), ...copies.map((root) => () => startBrokers(root, engine, load))]);
  const [bareFull, ...full] = await measure(FULL);
  const [bareSmall, ...small] = await measure(SMALL);
  return roots.map((_, at) => ({
    "full requests: CPU per GB of 1 KB records": full[at].seconds / FULL_GIGABYTES,
    "full requests: as a multiple of three bare processes": full[at].seconds / bareFull.seconds,
    "full requests: follower fetches per Produce": full[at].fetches,
    "full requests: reads and writes per Produce": full[at].systemCalls,
    "single records: CPU per Produce": small[at].seconds * 1e6,
    "single records: as a multiple of three bare processes": small[at].seconds / bareSmall.seconds,
    "single records: follower fetches per Produce": small[at].fetches,
    "single records: reads and writes per Produce": small[at].systemCalls,
    ...(at === copies.length - 2 && {
      "full requests: CPU of a second copy of the build": full[at + 1].seconds / full[at].seconds,
      "single records: CPU of a second copy of the build": small[at + 1].seconds / small[at].seconds,
    }),
  }));
}

export async function peerFigures(engine: EngineName): Promise<Record<string, number>> {
  const brokers = (count: number) => () => startBrokers(THIS_TREE.root, engine, SMALL, count);
  const [three, nats, one, kfake] = await costsOf(SMALL, [brokers(3), startNats, brokers(1), startKfake]);
  return {
    "CPU of three brokers per single record": three.seconds * 1e6,
    "the same for NATS JetStream with three replicas": nats.seconds * 1e6,
    "CPU of one broker per single record": one.seconds * 1e6,
    "the same for kfake": kfake.seconds * 1e6,
  };
}
