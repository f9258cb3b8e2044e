import assert from "node:assert/strict";
import { Agent, get } from "node:http";
import { brokerRegistryUrls } from "../src/cluster/registry/registry-port.js";
import { askRegistry, registerSchema } from "../test/support/registry-requests.js";
import { onCluster } from "./instruments.js";
import { median } from "./statistics.js";

const SCHEMAS = 10_000;
const LOOKED_UP_SCHEMAS = 100;
const LOOKUPS = 5000;
const CONNECTIONS = 16;

/** Measures the built-in registry and, if HOLDFAST_TEST_REGISTRY is its address, the lookups of another. */
export async function registryFigures(): Promise<Record<string, number>> {
  const figures = await onCluster("holdfast", {}, async (cluster) => {
    const [first, second] = brokerRegistryUrls(cluster);
    const ids = await fill(first, SCHEMAS);
    // The second broker has loaded neither the registry's code nor its topic.
    const beginMs = performance.now();
    assert.equal((await askRegistry(second, `GET /schemas/ids/${SCHEMAS}`)).status, 200);
    const loadMs = performance.now() - beginMs;
    return { "registry: a broker loads 10,000 schemas": loadMs, ...(await lookupFigures("registry", second, ids)) };
  });
  const other = process.env.HOLDFAST_TEST_REGISTRY;
  if (!other) return figures;
  return { ...figures, ...(await lookupFigures("other registry", other, await fill(other, LOOKED_UP_SCHEMAS))) };
}

/** Registers Avro records of ten fields, one at a time. Returns their ids. */
async function fill(url: string, count: number): Promise<number[]> {
  const fields = Array.from({ length: 10 }, (_, at) => ({
    name: `field${at}`,
    type: ["null", "string"],
    default: null,
  }));
  const ids: number[] = [];
  for (let at = 0; at < count; at++) {
    const schema = JSON.stringify({ type: "record", name: `Event${at}`, fields });
    ids.push(await registerSchema(url, `bench${at}-value`, { schema }, { headers: { Connection: "keep-alive" } }));
  }
  return ids;
}

async function lookupFigures(name: string, url: string, ids: readonly number[]): Promise<Record<string, number>> {
  const agent = new Agent({ keepAlive: true });
  const lookUp = (id: number): Promise<number | undefined> =>
    new Promise((resolve, reject) => {
      const request = get(`${url}/schemas/ids/${id}`, { agent }).on("error", reject);
      request.on("response", (response) => response.resume().on("end", () => resolve(response.statusCode)));
    });
  const run = async (connections: number): Promise<{ medianMs: number; rate: number }> => {
    const times: number[] = [];
    const beginMs = performance.now();
    const work = async (): Promise<void> => {
      while (times.length < LOOKUPS) {
        const sentMs = performance.now();
        assert.equal(await lookUp(ids[times.length % LOOKED_UP_SCHEMAS]), 200);
        times.push(performance.now() - sentMs);
      }
    };
    await Promise.all(Array.from({ length: connections }, work));
    return { medianMs: median(times), rate: (1000 * times.length) / (performance.now() - beginMs) };
  };
  // The first runs only warm up the compilers.
  for (const connections of [CONNECTIONS, CONNECTIONS, 1]) await run(connections);
  const [{ medianMs }, { rate }] = [await run(1), await run(CONNECTIONS)];
  agent.destroy();
  return { [`${name}: median lookup by id`]: medianMs, [`${name}: lookups on 16 connections`]: rate };
}
