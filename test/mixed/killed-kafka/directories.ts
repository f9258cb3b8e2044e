import { execFile } from "node:child_process";
import { appendFileSync, readdirSync, readFileSync } from "node:fs";
import { promisify } from "node:util";
import { EARLIEST, LATEST, offsetsAt } from "../../../src/admin/records/partition-offsets.ts";
import { describeTransaction } from "../../../src/admin/transactions.ts";
import type { BrokerProcess } from "../../../src/cluster/broker-process.ts";
import type { EngineName } from "../../../src/cluster/engine.ts";
import { SeededRandom } from "../../../src/core/base/random.ts";
import { readBatches } from "../../../src/sim/checkers/disk-log.ts";
import { makeTopic, startCluster, until, untilInSync, untilServing, withAdmin } from "../../support/cluster.ts";
import { NodeGroup } from "../../support/node-group.ts";
import { allRecords, WAIT_MS } from "../../support/records.ts";
import { singleNode } from "../../support/single-node.ts";
import { Load, PARTITIONS, TOPICS, TRANSACTIONAL_IDS } from "./load.ts";

const random = new SeededRandom(1);
const DIRECTORIES_PER_RUN = 5;
const DEPENDS_ON_MARKERS = /^ends |^records .*, read_committed$/;
const COMMON = {
  "transaction.state.log.num.partitions": "1",
  "transaction.state.log.replication.factor": "1",
  "transaction.state.log.min.isr": "1",
  "transaction.max.timeout.ms": String(2 ** 31 - 1),
  "log.retention.ms": "-1",
  "log.index.size.max.bytes": "65536",
};
const WRITER = {
  ...COMMON,
  "log.cleaner.backoff.ms": "20",
  "log.cleaner.dedupe.buffer.size": "4194304",
  "log.initial.task.delay.ms": "0",
  "log.segment.delete.delay.ms": "500",
};
/** A reader must not compact, because its answer would then depend on the time. */
const READER = {
  ...COMMON,
  "log.cleaner.enable": "false",
  "broker.heartbeat.interval.ms": "500",
  "broker.session.timeout.ms": "4000",
};

/**
 * Saves the directory of a busy Apache Kafka to each path, at random moments. The last of every five is saved after a
 * SIGKILL. The others are saved during a SIGSTOP, which leaves the same files and saves a start.
 */
export async function saveDirectories(paths: readonly string[]): Promise<void> {
  const cluster = await startCluster({ engine: "kafka", brokers: 1, properties: WRITER, readyTimeoutMs: WAIT_MS });
  const broker = cluster.broker(1);
  try {
    for (const [name, configs] of Object.entries(TOPICS)) await makeTopic(cluster, `${name}:${PARTITIONS}:1`, configs);
    for (let run = 0; run * DIRECTORIES_PER_RUN < paths.length; run++) {
      await broker.start();
      await untilServing(cluster, WAIT_MS);
      const load = new Load(cluster.bootstrapServers);
      try {
        await until("Apache Kafka has compacted", WAIT_MS, async () =>
          readFileSync(`${broker.plan.dataDir}/cleaner-offset-checkpoint`, "utf8").includes("compacted"),
        );
        await saveRun(broker, load, paths.slice(run * DIRECTORIES_PER_RUN, (run + 1) * DIRECTORIES_PER_RUN));
      } finally {
        await load.stop();
      }
      // The recovery points of every other run are recent.
      appendFileSync(
        broker.plan.configFile,
        `log.flush.offset.checkpoint.interval.ms=${run % 2 === 0 ? 300 : 60_000}\n`,
      );
    }
  } finally {
    await cluster.stopNow();
  }
}

async function saveRun(broker: BrokerProcess, load: Load, paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    await load.untilEnded(random.between(1, 14));
    await (path === paths.at(-1) ? broker.kill() : freeze(broker));
    await copy(broker.plan.dataDir, path);
    if (broker.isUp) broker.resume();
  }
}

function freeze(broker: BrokerProcess): Promise<void> {
  broker.pause();
  const threads = `/proc/${broker.pid}/task`;
  return until("all threads have stopped", WAIT_MS, async () =>
    readdirSync(threads).every((id) => readFileSync(`${threads}/${id}/stat`, "utf8").includes(") T ")),
  );
}

/** Keeps the preallocated indexes sparse. */
async function copy(from: string, to: string): Promise<void> {
  await promisify(execFile)("cp", ["-a", `${from}/.`, to]);
}

/** What a node serves, by subject. */
export type Answers = Record<string, string[]>;

/** Starts a node on a copy of the directory, and returns its transactions, offsets and records. */
export async function readDirectory(path: string, engine: EngineName): Promise<Answers> {
  const group = await NodeGroup.make([{ ...(await singleNode(READER)), engine }]);
  try {
    await copy(path, group.node(1).plan.dataDir);
    await group.start();
    for (const topic of Object.keys(TOPICS)) await untilInSync(group, topic, WAIT_MS);
    const answers = await ask(group);
    if (engine === "holdfast" || !hasSkippedMarkers(path, group.node(1).plan.dataDir)) return answers;
    return Object.fromEntries(Object.entries(answers).filter(([subject]) => !DEPENDS_ON_MARKERS.test(subject)));
  } catch (cause) {
    throw new Error(`${engine} does not serve ${path}:\n${(await group.logOf(1)).slice(-4000)}`, { cause });
  } finally {
    await group.end();
  }
}

/**
 * Returns whether a restarted Apache Kafka has completed a transaction in its old leader epoch. It cannot reach itself
 * then, so it has written no markers, and the transaction hangs. That happens in some starts of the same directory.
 */
function hasSkippedMarkers(saved: string, restarted: string): boolean {
  const [before, after] = [saved, restarted].map((path) =>
    readBatches(readFileSync(`${path}/__transaction_state-0/${"0".repeat(20)}.log`), []),
  );
  return after[before.length]?.epoch === before.at(-1)?.epoch;
}

async function ask(group: NodeGroup): Promise<Answers> {
  const answers: Answers = {};
  await until("the decided transactions are complete", WAIT_MS, () =>
    withAdmin(group, async (admin) => {
      const all = await Promise.all(TRANSACTIONAL_IDS.map((id) => describeTransaction(admin, id)));
      answers.transactions = all.map(
        ({ state, producerId, producerEpoch }) => `${state} ${producerId} ${producerEpoch}`,
      );
      return all.every(({ state }) => !state.startsWith("Prepare"));
    }),
  );
  for (const topic of Object.keys(TOPICS)) {
    const places = Array.from({ length: PARTITIONS }, (_, partition) => ({ topic, partition }));
    for (const isolation of ["read_uncommitted", "read_committed"] as const) {
      answers[`records of ${topic}, ${isolation}`] = (await allRecords(group, topic, isolation))
        .sort((a, b) => a.partition - b.partition)
        .map(({ partition, offset, key, value }) => `${partition}@${offset} ${key}=${value}`);
      for (const [name, time] of Object.entries({ starts: EARLIEST, ends: LATEST })) {
        const offsets = await withAdmin(group, (admin) => offsetsAt(admin, places, time, isolation));
        answers[`${name} of ${topic}, ${isolation}`] = [...offsets].map((each) => each.join("@")).sort();
      }
    }
  }
  return answers;
}
