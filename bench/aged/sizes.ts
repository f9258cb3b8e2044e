import assert from "node:assert/strict";
import { pause } from "../../src/admin/readiness.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { makeTopic, untilServing, withAdmin } from "../../test/support/cluster.ts";
import {
  FILLERS,
  type Filler,
  fill,
  PARTITIONS,
  range,
  StateClient,
  TIMEOUT_MS,
  TOPIC,
} from "../../test/support/state/fillers.ts";
import { makeNodes } from "../../test/support/state/small-nodes.ts";
import { askProbe, WITH_PROBE } from "./probe-client.ts";

/** Time after which a broker has counted its state again, and has released its newest records. */
const SETTLE_MS = 25_000;
const COUNTS: Readonly<Record<string, number>> = {
  topics: 100,
  "deleted topics": 100,
  "share groups": 200,
  producers: 1000,
  consumers: 500,
  "streams groups": 500,
  "share sessions": 500,
  "share consumers": 100,
};
const HOUR_MS = "3600000";
/** Members must not expire during the measurement, and must get their assignments at once. */
const CONFIGS = {
  ...Object.fromEntries(
    ["consumer", "share", "streams"].flatMap((type) =>
      ["", "max."].map((bound) => [`group.${type}.${bound}session.timeout.ms`, HOUR_MS]),
    ),
  ),
  "group.streams.initial.rebalance.delay.ms": "0",
  "holdfast.schema.registry": "true",
  "holdfast.sync": "false",
};

export const SIZED: readonly string[] = Object.keys(fillersFor(""));

/** Returns, for each filler, the heap that its entries take as a percentage of what the broker counts for them. */
export async function measureSizes(): Promise<Map<string, number>> {
  const { group, metricsOf, urlOf } = await makeNodes(1, ["--expose-gc", "--no-flush-bytecode", WITH_PROBE], CONFIGS);
  const fillers = fillersFor(urlOf(1));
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
      assert.equal(await client.produce(-1), "");
      const percentages = new Map<string, number>();
      for (const [at, filler] of Object.values(fillers).entries()) await fill(client, filler, 20, 40, 100 * at);
      let before = await sizes();
      for (const [at, [name, filler]] of Object.entries(fillers).entries()) {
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

function fillersFor(registry: string): Record<string, Pick<Filler, "add">> {
  return {
    ...FILLERS,
    "share consumers": { add: addShareConsumer },
    schemas: { add: (_client, subject, number) => addSchema(registry, subject, number) },
  };
}

/** Adds a share group with a session that has records in flight. */
async function addShareConsumer(client: StateClient, groupId: string): Promise<string> {
  const link = client.leader();
  const partitions = range(PARTITIONS).map((partitionIndex) => ({ partitionIndex, startOffset: 0 }));
  const { responses } = await link.call(
    Apis.AlterShareGroupOffsets,
    { groupId, topics: [{ topicName: TOPIC, partitions }] },
    TIMEOUT_MS,
  );
  const limits = { maxRecords: PARTITIONS, batchSize: 1, maxWaitMs: 100 };
  const request = { groupId, memberId: "member", topics: [{ topicId: responses[0].topicId, partitions }], ...limits };
  return (await link.call(Apis.ShareFetch, request, TIMEOUT_MS)).errorMessage ?? "";
}

async function addSchema(registry: string, subject: string, number: number): Promise<string> {
  const fields = range(20).map((at) => ({ name: `field${at}`, type: "string" }));
  const response = await fetch(`${registry}/subjects/${subject}/versions`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ schema: JSON.stringify({ type: "record", name: `Event${number}`, fields }) }),
  });
  const text = await response.text();
  return response.ok ? "" : text;
}
