import assert from "node:assert/strict";
import { join } from "node:path";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { listGroups } from "../../src/admin/groups/groups.ts";
import { pause } from "../../src/admin/readiness.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { buildBatch } from "../../src/core/protocol/records/builder.ts";
import { makeTopic } from "../../test/support/cluster.ts";
import { holdfast } from "../../test/support/node-group.ts";
import {
  FILLERS,
  type Filler,
  fill,
  PARTITIONS,
  RECORDS,
  range,
  type StateClient,
  TIMEOUT_MS,
  TOPIC,
} from "../../test/support/state/fillers.ts";
import { ABORTS, JOB_PARTITIONS, JOBS, prepareHistory, writeHistory } from "../../test/support/state/history.ts";
import { cpuSeconds } from "../instruments.ts";
import { AgedCluster } from "./aged-cluster.ts";
import { reserveCore } from "./own-core.ts";
import { askProbe } from "./probe-client.ts";
import { ROUTES, whileWatched } from "./watchers.ts";
import { requestWholeLists } from "./whole-lists.ts";

const FULL_SIZE = {
  groups: 20_000,
  producers: 5_000_000,
  transactionalIds: 20_000,
  aborted: 1_000_000,
  deletedTopics: 5000,
  consumers: 1000,
};
const TOPICS_PER_REQUEST = 50;
/** Time after which a broker has only on disk the records that nobody reads. */
const RELEASE_MS = 25_000;

type Size = typeof FULL_SIZE;
type Costs = Record<"commit" | "fetch" | "diskFetch" | "topic", number>;
type Report = (progress: string) => void;

export interface AgedOutcome {
  readonly peakMib: number;
  readonly fencings: number;
  /**
   * Longest turn during the scrapes and lists. `ms` is broker 1's by the clock, with a core for its event loop. The
   * others are any broker's: by the clock, without waits for a core, and in processor time.
   */
  readonly turn: Readonly<Record<"ms" | "crowdedMs" | "ownMs" | "cpuMs", number>>;
  /** The brokers' processor time for each operation, in ms. */
  readonly costs: { readonly fresh: Costs; readonly aged: Costs };
  /** Most committed offsets in one broker's metrics. */
  readonly scrapedOffsets: number;
}

/** Ages a cluster to `percent` of the full size, and operates it. Throws if a broker exits or rejects the state. */
export async function runAged(percent: number, report: Report): Promise<AgedOutcome> {
  const size = Object.fromEntries(
    Object.entries(FULL_SIZE).map(([name, count]) => [name, (count * percent) / 100]),
  ) as Size;
  const [cluster, restored] = [await AgedCluster.make(), await AgedCluster.make()];
  const done = (step: string): void => report(`${step}: peak of ${Math.round(cluster.peak())} MiB`);
  try {
    await prepare(cluster);
    const fresh = await measureCosts(cluster, 0);
    await cluster.whileKilled(() => writeHistory(cluster.group, size.producers, size.aborted));
    await cluster.balance();
    done("history recovered");
    await cluster.use((client) => addState(client, size));
    done("state added");
    const aged = await measureCosts(cluster, 2 * size.aborted);
    report(`processor time in ms: ${JSON.stringify({ fresh, aged })}`);
    const backups = join(cluster.group.directory, "backups");
    const [first, ...others] = cluster.group.nodes.map(({ pid }) => pid as number);
    const releaseCore = reserveCore(first, others);
    const looks = await whileWatched(cluster, async (get) => {
      const measured = await measureLooks(cluster, get, report);
      releaseCore();
      for (const id of [1, 2, 3]) await cluster.restart(id);
      done("brokers restarted");
      await cluster.restart(2, true);
      done("disk replaced");
      await cluster.run("backup", "create", backups);
      done("backup taken");
      return measured;
    });
    const [peakMib, fencings] = [cluster.peak(), await cluster.fencings()];
    await Promise.all(cluster.group.nodes.map((node) => node.kill()));
    await restore(restored, backups, size);
    fencings.push(...(await restored.fencings()));
    for (const line of fencings) report(line);
    return {
      ...looks,
      costs: { fresh, aged },
      peakMib: Math.max(peakMib, restored.peak()),
      fencings: fencings.length,
    };
  } finally {
    await Promise.all([cluster.group.end(), restored.group.end()]);
  }
}

async function prepare(cluster: AgedCluster): Promise<void> {
  const { group } = cluster;
  for (const { plan } of group.nodes) await group.format(plan.id);
  await cluster.start();
  await makeTopic(group, `${TOPIC}:${PARTITIONS}:3`, { "retention.ms": "-1" });
  await prepareHistory(group);
  assert.equal(await cluster.use((client) => client.produce(-1)), "");
}

async function addState(client: StateClient, size: Size): Promise<void> {
  const add = async (filler: Pick<Filler, "add">, count: number): Promise<void> =>
    assert.deepEqual(await fill(client, filler, count), { accepted: count, errors: [] });
  for (let at = 0; at < size.deletedTopics; at += TOPICS_PER_REQUEST) {
    const names = range(TOPICS_PER_REQUEST).map((each) => `test-${at + each}`);
    assert.equal((await client.createTopics(names)) || (await client.deleteTopics(names)), "");
  }
  await add(FILLERS.offsets, size.groups);
  await add(FILLERS["transactional ids"], size.transactionalIds);
  await add({ add: addKilledConsumer }, size.consumers);
}

/** Leaves a member and a fetch session on each broker behind. */
async function addKilledConsumer(client: StateClient, group: string): Promise<string> {
  for (const link of new Set(range(PARTITIONS).map((index) => client.leader(index)))) {
    const led = range(PARTITIONS).filter((index) => client.leader(index) === link);
    const topics = [{ topic: TOPIC, partitions: led.map((partition) => ({ partition, fetchOffset: 1 })) }];
    await link.call(Apis.Fetch, { sessionEpoch: 0, topics }, TIMEOUT_MS, 12);
  }
  return client.join(group, "killed");
}

function measureCosts(cluster: AgedCluster, lastOffset: number): Promise<Costs> {
  /** The first of three rounds warms up, and the cheaper of the others counts. */
  const cost = async (count: number, step: () => Promise<void>): Promise<number> => {
    const rounds: number[] = [];
    while (rounds.length < 3) {
      const before = cpuSeconds(cluster.group);
      for (let left = count; left > 0; left--) await step();
      rounds.push((1000 * (cpuSeconds(cluster.group) - before)) / count);
    }
    return Math.min(...rounds.slice(1));
  };
  return cluster.use(async (client) => {
    const readAt = (offset: number) => cost(2000, async () => assert.ok((await client.read(offset, ABORTS)) > 0));
    // A read from disk costs more than one from memory, so both clusters do both. A new one has just got its record.
    const batch = buildBatch({ timestamp: Date.now() }, RECORDS, await recordPorts());
    if (lastOffset > 0) assert.equal(await client.send(ABORTS, 0, batch), "");
    const fetch = await readAt(lastOffset > 0 ? lastOffset + 1 : 0);
    const released = pause(RELEASE_MS);
    const commit = await cost(200, async () => assert.equal(await client.commit("billing"), ""));
    const topic = await cost(20, async () =>
      assert.equal((await client.createTopics(["brief"])) || (await client.deleteTopics(["brief"])), ""),
    );
    await released;
    return { commit, fetch, diskFetch: await readAt(lastOffset), topic };
  });
}

async function measureLooks(
  cluster: AgedCluster,
  get: (route: string) => Promise<void>,
  report: Report,
): Promise<Pick<AgedOutcome, "turn" | "scrapedOffsets">> {
  const { nodes } = cluster.group;
  const turn = { ms: 0, crowdedMs: 0, ownMs: 0, cpuMs: 0 };
  const look = async <R>(name: string, work: () => Promise<R>): Promise<R> => {
    await Promise.all(nodes.map((node) => askProbe(node, "watch")));
    const startMs = Date.now();
    const result = await work();
    const turns = await Promise.all(nodes.map((node) => askProbe(node, "longest")));
    const ms = Math.round(turns[0].ms);
    const [crowdedMs, ownMs, cpuMs] = (["ms", "ownMs", "cpuMs"] as const).map((unit) =>
      Math.round(Math.max(...turns.map((each) => each[unit]))),
    );
    report(
      `${name}: ${Date.now() - startMs} ms; longest turn of ${ms} ms (any broker's: ${crowdedMs}, ${ownMs} without waits for a core, ${cpuMs} on one)`,
    );
    Object.assign(turn, {
      ms: Math.max(turn.ms, ms),
      crowdedMs: Math.max(turn.crowdedMs, crowdedMs),
      ownMs: Math.max(turn.ownMs, ownMs),
      cpuMs: Math.max(turn.cpuMs, cpuMs),
    });
    return result;
  };
  const scrapes = await look("scrapes", () => Promise.all(nodes.map(({ plan }) => cluster.metricsOf(plan.id))));
  await look("further scrapes", () => Promise.all(nodes.map(({ plan }) => cluster.metricsOf(plan.id))));
  for (const route of ROUTES) await look(`console's ${route}`, () => get(route));
  for (const line of ["status", "group list", "transaction list", "undo list", "undo copies"])
    await look(line, () => cluster.run(...line.split(" ")));
  await look("whole lists", () => cluster.use(requestWholeLists));
  await look("backup", () => cluster.run("backup", "create", join(cluster.group.directory, "first-backup")));
  return {
    turn,
    scrapedOffsets: Math.max(...scrapes.map((text) => text.split("\nkafka_consumergroup_current_offset{").length - 1)),
  };
}

async function restore(cluster: AgedCluster, backups: string, size: Size): Promise<void> {
  for (const { plan } of cluster.group.nodes) {
    const { code, stderr } = await holdfast(["backup", "restore", backups, "--config", plan.configFile]);
    assert.equal(code, 0, stderr);
  }
  await cluster.start();
  await cluster.balance();
  await cluster.use(async (client) => {
    assert.equal((await listGroups(client.admin)).length, size.groups + 1);
    assert.deepEqual([await client.produce(1), await client.commit("billing")], ["", ""]);
    assert.ok((await client.read(size.producers / JOB_PARTITIONS, JOBS)) > 0);
  });
}
