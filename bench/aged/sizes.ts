import assert from "node:assert/strict";
import { pause } from "../../src/admin/readiness.js";
import { makeTopic, untilServing, withAdmin } from "../../test/support/cluster.js";
import { FILLERS, fill, PARTITIONS, StateClient, TOPIC } from "../../test/support/state/fillers.js";
import { makeNodes } from "../../test/support/state/small-nodes.js";
import { askProbe, WITH_PROBE } from "./probe-client.js";

/** Time after which a broker has counted its state again, and has released its newest records. */
const SETTLE_MS = 12_000;
const COUNTS: Readonly<Record<string, number>> = {
  topics: 100,
  "deleted topics": 100,
  "share groups": 200,
  producers: 1000,
};

/** Returns, for each filler, the heap that its entries take as a percentage of what the broker counts for them. */
export async function measureSizes(): Promise<Map<string, number>> {
  const { group, metricsOf } = await makeNodes(1, ["--expose-gc", "--no-flush-bytecode", WITH_PROBE], {
    "holdfast.sync": "false",
  });
  const sizes = async (): Promise<[number, number]> => {
    await pause(SETTLE_MS);
    const counted = [...(await metricsOf(1)).matchAll(/^holdfast_state_bytes\S+ (\d+)$/gm)];
    return [await askProbe(group.node(1), "heap"), counted.reduce((sum, [, bytes]) => sum + Number(bytes), 0)];
  };
  try {
    await group.format(1);
    await group.start();
    await untilServing(group);
    await makeTopic(group, `${TOPIC}:${PARTITIONS}:1`);
    return await withAdmin(group, async (admin) => {
      const client = await StateClient.open(admin);
      const percentages = new Map<string, number>();
      for (const [at, filler] of Object.values(FILLERS).entries()) await fill(client, filler, 20, 40, 100 * at);
      let before = await sizes();
      for (const [at, [name, filler]] of Object.entries(FILLERS).entries()) {
        const count = COUNTS[name] ?? 2000;
        assert.equal((await fill(client, filler, count, 40, (at + 1) * 10_000)).accepted, count, name);
        const after = await sizes();
        percentages.set(name, (100 * (after[0] - before[0])) / (after[1] - before[1]));
        before = after;
      }
      return percentages;
    });
  } finally {
    await group.end();
  }
}
