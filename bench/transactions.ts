import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import type { LocalCluster } from "../src/cluster/local-cluster.ts";
import { repositoryRoot } from "../test/support/repository.ts";
import { pythonClients, pythonPath } from "../test/support/tools.ts";
import { cpuSeconds, makeTopic, PARTITIONS, runToolAtFullSpeed } from "./instruments.ts";

const TOPIC = "transactions";
/**
 * Warm-up time before measuring, in s, during which code is compiled in the client and the brokers.
 */
const WARM_SECONDS = 5;
const SECONDS = 10;

export const LIBRDKAFKA_RATE = "librdkafka: transactions with a record for each partition";

/** Measures a producer that keeps its epoch between transactions, unlike Java's. */
export async function librdkafkaFigures(cluster: LocalCluster): Promise<Record<string, number>> {
  await makeTopic(cluster, TOPIC, PARTITIONS);
  const program = join(repositoryRoot(), "bench", "transaction_rate.py");
  const args = [program, cluster.bootstrapServers, TOPIC, ...[PARTITIONS, WARM_SECONDS, SECONDS].map(String)];
  const env = { ...process.env, ...pythonPath(await pythonClients()) };
  const { stdout } = await promisify(execFile)("python3", args, { env });
  return { [LIBRDKAFKA_RATE]: Number(stdout) / SECONDS };
}

export async function transactionFigures(cluster: LocalCluster): Promise<Record<string, number>> {
  await makeTopic(cluster, TOPIC, PARTITIONS);
  const large = await transactionRate(cluster, 1, 100);
  const small = await transactionRate(cluster, 20, 1);
  return {
    "transactions of 100 records, one producer": large.rate,
    "CPU of all brokers for 1,000 transactions of 100 records": large.cpuSecondsPerThousand,
    "transactions of one record, 20 producers": small.rate,
    "CPU of all brokers for 1,000 transactions of one record": small.cpuSecondsPerThousand,
  };
}

/**
 * Returns the transactions per second after the warm-up, and the brokers' CPU time per 1,000
 * transactions over the whole run.
 */
async function transactionRate(
  cluster: LocalCluster,
  producers: number,
  records: number,
): Promise<{ rate: number; cpuSecondsPerThousand: number }> {
  const numbers = [producers, records, WARM_SECONDS, SECONDS].map(String);
  const before = cpuSeconds(cluster);
  const output = await runToolAtFullSpeed("TransactionRate", [cluster.bootstrapServers, TOPIC, ...numbers]);
  const cpu = cpuSeconds(cluster) - before;
  const [measured, all] = output.trim().split(" ").map(Number);
  if (!(measured > 0)) throw new Error(`TransactionRate printed no rate: ${output}`);
  return { rate: measured / SECONDS, cpuSecondsPerThousand: (cpu / all) * 1000 };
}
