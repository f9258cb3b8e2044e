// HOLDFAST_STALL_SECONDS sets the duration. With HOLDFAST_STALL_CAUSE=busy, busy loops replace the pauses.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Admin } from "../../src/admin/admin.ts";
import { createTopic } from "../../src/admin/topics/topics.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { METADATA_TOPIC } from "../../src/core/storage/files/file-names.ts";
import { until } from "../support/cluster.ts";
import type { ExchangeClient } from "../support/exchange-client.ts";
import { sample } from "../support/variants.ts";
import { CLIENTS } from "./steady-clients.ts";
import { KINDS, startCluster, type TestCluster } from "./test-clusters.ts";

const { HOLDFAST_STALL_SECONDS: seconds = "25", HOLDFAST_STALL_CAUSE: cause = "pauses" } = process.env;
/** The lists have no common divisor of their lengths, so a long run has every pause before every gap. */
const PAUSES_MS = [3000, 100, 1300, 10_000, 800, 2000, 300, 5500, 1000];
const GAPS_MS = [250, 1500, 100, 4000, 600];
const LOOPS_PER_CORE = 20;
const START_LIMIT_MS = 400_000;

const CAUSES: Readonly<Record<string, (pids: readonly number[], ms: number) => Promise<void>>> = {
  async pauses(pids, ms) {
    for (let round = 0, endMs = Date.now() + ms; Date.now() < endMs; round++) {
      for (const pid of pids) process.kill(pid, "SIGSTOP");
      await sleep(PAUSES_MS[round % PAUSES_MS.length]);
      for (const pid of round % 2 === 0 ? pids : [...pids].reverse()) process.kill(pid, "SIGCONT");
      await sleep(GAPS_MS[round % GAPS_MS.length]);
    }
  },
  async busy(_pids, ms) {
    // A loop also ends if this process is killed.
    const start = () => spawn("sh", ["-c", "while kill -0 $PPID; do :; done"], { stdio: "ignore" });
    const loops = Array.from({ length: LOOPS_PER_CORE * availableParallelism() }, start);
    await sleep(ms);
    for (const loop of loops) loop.kill("SIGKILL");
  },
};

async function withAdmin<T>({ bootstrapServers }: TestCluster, work: (admin: Admin) => Promise<T>): Promise<T> {
  const admin = await Admin.connect(bootstrapServers, undefined, START_LIMIT_MS, undefined, () => true);
  try {
    return await work(admin);
  } finally {
    admin.close();
  }
}

/** Returns the leader epoch of the quorum and of each partition. */
async function leaderEpochs(admin: Admin): Promise<Record<string, number>> {
  const request = { topics: [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }] };
  const quorum = await (await admin.any()).call(Apis.DescribeQuorum, request, START_LIMIT_MS);
  const partitions = (await admin.metadata(null)).topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, leaderEpoch }) => [`${name}-${partitionIndex}`, leaderEpoch]),
  );
  return { quorum: quorum.topics[0].partitions[0].leaderEpoch, ...Object.fromEntries(partitions) };
}

function problemsOf(client: ExchangeClient): string[] {
  const seen = new Set<number>();
  const repeated = client.read.filter(({ sequence }) => seen.size === seen.add(sequence).size);
  return [...client.complaints, ...repeated.map(({ sequence }) => `record ${sequence} was read again`)];
}

const skip = process.platform === "win32" && "Windows cannot pause a process with a signal";

test(`a stall of the whole cluster (${cause}, ${seconds} s) changes nothing for its clients`, { skip }, async (t) => {
  assert.ok(cause in CAUSES && Number(seconds) > 0, "The cause must be pauses or busy, and the seconds positive.");
  const scratch = await mkdtemp(join(tmpdir(), "holdfast-stalls-"));
  const runs: { kind: string; cluster: TestCluster; clients: Map<string, ExchangeClient> }[] = [];
  t.after(async () => {
    for (const { clients } of runs) for (const client of clients.values()) client.stop();
    await Promise.all(runs.map(({ cluster }) => cluster.stop()));
    await rm(scratch, { recursive: true, force: true });
  });
  for (const kind of sample(Object.keys(KINDS), 2)) {
    const cluster = await startCluster(KINDS[kind], scratch);
    const clients = new Map<string, ExchangeClient>();
    runs.push({ kind, cluster, clients });
    for (const [name, start] of Object.entries(CLIENTS)) {
      await withAdmin(cluster, (admin) => createTopic(admin, { name, partitions: 3, replicationFactor: 3 }, {}, false));
      clients.set(name, await start([cluster.bootstrapServers, name]));
    }
    for (const [name, { read, ended }] of clients)
      await Promise.race([ended, until(`${name} reads from ${kind}`, START_LIMIT_MS, async () => read.length >= 6)]);
  }
  const before = await Promise.all(runs.map(({ cluster }) => withAdmin(cluster, leaderEpochs)));
  // Joining a group involves errors, such as MEMBER_ID_REQUIRED.
  for (const { clients } of runs) for (const { complaints } of clients.values()) complaints.length = 0;

  await CAUSES[cause](
    runs.flatMap(({ cluster }) => cluster.pids),
    Number(seconds) * 1000,
  );

  // A client that has died fails only its own test.
  const leave = (client: ExchangeClient) => client.leave().catch((error) => client.complaints.push(String(error)));
  await Promise.all(runs.flatMap(({ clients }) => [...clients.values()].map(leave)));
  for (const [index, { kind, cluster, clients }] of runs.entries()) {
    await t.test(`${kind}: no leader changes`, async () => {
      assert.deepEqual(await withAdmin(cluster, leaderEpochs), before[index]);
    });
    for (const [name, client] of clients) {
      await t.test(`${kind}: ${name} gets no error and no duplicate`, (t) => {
        t.diagnostic(`${client.acknowledged.length} records`);
        assert.deepEqual(problemsOf(client), []);
      });
    }
  }
});
