import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { listGroups } from "../../src/admin/groups/groups.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { makeTopic, startCluster, until, withAdmin } from "../support/cluster.ts";
import type { ExchangeClient } from "../support/exchange-client.ts";
import { frameworkProgram } from "../support/java.ts";
import { allRecords, untilCommitted, WAIT_MS } from "../support/records.ts";
import { killEachInTurn } from "../support/rolling-kills.ts";
import { sample, unlessAllVariants } from "../support/variants.ts";
import { Workload } from "../support/workload.ts";

// Tests Kafka Streams with `processing.guarantee=exactly_once_v2`.

const PARTITIONS = 3;
const LINES_PER_SECOND = 60;
/** The tasks of a killed application move quickly. */
const PROPERTIES = {
  "group.streams.min.heartbeat.interval.ms": "500",
  "group.streams.heartbeat.interval.ms": "500",
  "group.streams.min.session.timeout.ms": "10000",
  "group.streams.session.timeout.ms": "10000",
};
let cluster: LocalCluster;
let directory = "";
const programs: ExchangeClient[] = [];

before(async () => {
  directory = await mkdtemp(join(tmpdir(), "holdfast-streams-"));
  cluster = await startCluster({ properties: PROPERTIES });
});
after(async () => {
  for (const program of programs) program.stop();
  await cluster?.stop();
  await rm(directory, { recursive: true, force: true, maxRetries: 5 });
});

for (const protocol of ["classic", "streams"]) {
  test(`${protocol} protocol: a Kafka Streams application counts words exactly once, even if it and brokers are killed`, {
    skip: protocol === "streams" && unlessAllVariants,
  }, async () => {
    const application = `count-${protocol}`;
    const lines = await makeTopic(cluster, `lines-${protocol}:${PARTITIONS}:3`);
    const counts = await makeTopic(cluster, `counts-${protocol}:${PARTITIONS}:3`);
    const count = async (): Promise<ExchangeClient> => {
      const args = [cluster.bootstrapServers, application, lines, counts, directory, protocol];
      const started = await frameworkProgram("WordCount", args);
      programs.push(started);
      return started;
    };
    const first = await count();
    const writer = await Workload.start(cluster, lines, PARTITIONS, LINES_PER_SECOND);
    await untilCommitted(cluster, counts, PARTITIONS);
    first.stop();
    const second = await count();
    await killEachInTurn(cluster, counts, PARTITIONS, sample([1, 2, 3]));
    await writer.stop();
    await writer.verify();

    const words = (await allRecords(cluster, lines)).flatMap(({ value }) => value.split(" "));
    await until("all words are counted", WAIT_MS, async () => {
      return (await allRecords(cluster, counts, "read_committed")).length >= words.length;
    });
    const groups = await withAdmin(cluster, listGroups);
    assert.equal(groups.find(({ group }) => group === application)?.type, protocol);
    await second.leave();
    assert.deepEqual([...first.complaints, ...second.complaints], []);
    assert.deepEqual(await publishedCounts(counts), expectedCounts(words));
  });
}

/** Returns the counts that the program published for each word, in order. */
async function publishedCounts(topic: string): Promise<Map<string, number[]>> {
  const counts = new Map<string, number[]>();
  for (const { key, value } of await allRecords(cluster, topic, "read_committed")) {
    const found = counts.get(key);
    if (found === undefined) counts.set(key, [Number(value)]);
    else found.push(Number(value));
  }
  return counts;
}

/** Returns the expected counts for each word: 1, 2, 3 and so on, without repeats. */
function expectedCounts(words: readonly string[]): Map<string, number[]> {
  const counts = new Map<string, number[]>();
  for (const word of words) {
    const found = counts.get(word);
    if (found === undefined) counts.set(word, [1]);
    else found.push(found.length + 1);
  }
  return counts;
}
