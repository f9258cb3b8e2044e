import assert from "node:assert/strict";
import { Agent, get } from "node:http";
import { brokerRegistryUrls } from "../src/cluster/registry/registry-port.ts";
import { askRegistry, registerSchema } from "../test/support/registry-requests.ts";
import { median } from "../test/support/statistics.ts";
import { onCluster } from "./instruments.ts";

const SCHEMAS = 10_000;
const LOOKED_UP_SCHEMAS = 100;
/** Lookups per turn. The first turns only warm up the compilers. */
const LOOKUPS = 1000;
const WARM_UP_TURNS = 20;
const TURNS = 6;
const CONNECTIONS = 16;

interface Target {
  readonly name: string;
  readonly url: string;
  readonly ids: readonly number[];
}

/** Measures the built-in registry and, if HOLDFAST_TEST_REGISTRY is its address, the lookups of another. */
export function registryFigures(): Promise<Record<string, number>> {
  return onCluster("holdfast", {}, async (cluster) => {
    const [first, ...others] = brokerRegistryUrls(cluster);
    const ids = await fill(first, SCHEMAS);
    // The other brokers have loaded neither the registry's code nor its topic.
    let loadMs = 0;
    for (const url of others) {
      const beginMs = performance.now();
      assert.equal((await askRegistry(url, `GET /schemas/ids/${SCHEMAS}`)).status, 200);
      loadMs = Math.max(loadMs, performance.now() - beginMs);
    }
    const targets = [{ name: "registry", url: others[0], ids }];
    const url = process.env.HOLDFAST_TEST_REGISTRY;
    if (url) targets.push({ name: "other registry", url, ids: await fill(url, LOOKED_UP_SCHEMAS) });
    return { "registry: a broker loads 10,000 schemas": loadMs, ...(await lookupFigures(targets)) };
  });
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

/** Measures the registries in turns, so that other load on the machine affects all of them. */
async function lookupFigures(targets: readonly Target[]): Promise<Record<string, number>> {
  const agent = new Agent({ keepAlive: true });
  for (let turn = 0; turn < WARM_UP_TURNS; turn++) for (const each of targets) await lookUp(each, agent, CONNECTIONS);
  const samples = targets.map((target) => ({ target, times: [] as number[], rates: [] as number[] }));
  for (let turn = 0; turn < TURNS; turn++) {
    for (const { target, times, rates } of turn % 2 === 0 ? samples : samples.toReversed()) {
      times.push(...(await lookUp(target, agent, 1)));
      const beginMs = performance.now();
      const { length } = await lookUp(target, agent, CONNECTIONS);
      rates.push((1000 * length) / (performance.now() - beginMs));
    }
  }
  agent.destroy();
  return Object.fromEntries(
    samples.flatMap(({ target: { name }, times, rates }) => [
      [`${name}: median lookup by id`, median(times)],
      [`${name}: lookups on 16 connections`, median(rates)],
    ]),
  );
}

/** Runs one turn of lookups. Returns the time of each, in ms. */
async function lookUp({ url, ids }: Target, agent: Agent, connections: number): Promise<number[]> {
  const statusOf = (id: number): Promise<number | undefined> =>
    new Promise((resolve, reject) => {
      const request = get(`${url}/schemas/ids/${id}`, { agent }).on("error", reject);
      request.on("response", (response) => response.resume().on("end", () => resolve(response.statusCode)));
    });
  const times: number[] = [];
  const work = async (): Promise<void> => {
    while (times.length < LOOKUPS) {
      const sentMs = performance.now();
      assert.equal(await statusOf(ids[times.length % LOOKED_UP_SCHEMAS]), 200);
      times.push(performance.now() - sentMs);
    }
  };
  await Promise.all(Array.from({ length: connections }, work));
  return times;
}
