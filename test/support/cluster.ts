import { Admin } from "../../src/admin/admin.ts";
import { isInSync, waitOnEveryBroker } from "../../src/admin/every-broker.ts";
import { pause } from "../../src/admin/readiness.ts";
import { clusterStatus } from "../../src/admin/status.ts";
import { parseTopicSpec } from "../../src/admin/topics/topic-spec.ts";
import { createTopic, describeTopics } from "../../src/admin/topics/topics.ts";
import { DEFAULT_OPTIONS, LocalCluster, type LocalClusterOptions } from "../../src/cluster/local-cluster.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { chooseKafkaJvm } from "./kafka-jvm.ts";

/**
 * Engine under test. With HOLDFAST_TEST_ENGINE=kafka, the same tests run on Apache Kafka, which
 * shows whether the tests themselves are correct.
 */
export const engine = process.env.HOLDFAST_TEST_ENGINE === "kafka" ? "kafka" : "holdfast";

/** With HOLDFAST_TEST_STRICT=true, the same tests run on brokers with `--strict`. */
export const isStrict = process.env.HOLDFAST_TEST_STRICT === "true" && engine === "holdfast";

/**
 * The part of a cluster that tests use, whether its processes were started by `holdfast up` or by
 * separate commands.
 */
export interface RunningCluster extends Pick<LocalCluster, "bootstrapServers" | "brokers"> {
  readonly runtime?: LocalCluster["runtime"];
  readonly plan: { readonly host: string };
}

export async function startCluster(options: Partial<LocalClusterOptions> = {}): Promise<LocalCluster> {
  const all: LocalClusterOptions = { ...DEFAULT_OPTIONS, engine, anyPort: true, consolePort: null, ...options };
  if (all.engine === "kafka") await chooseKafkaJvm();
  const needsProperty = isStrict && all.engine === "holdfast";
  return LocalCluster.start(
    needsProperty ? { ...all, properties: { "holdfast.strict": "true", ...all.properties } } : all,
  );
}

/** Restarts the brokers that are down, so that a failed test does not affect the next one. */
export async function restartStopped(cluster: LocalCluster): Promise<void> {
  await Promise.all(cluster.brokers.filter((broker) => !broker.isUp).map((broker) => broker.start()));
}

/**
 * Creates a topic, given as `NAME:PARTITIONS:REPLICATION-FACTOR`, and waits until all replicas are
 * in sync.
 */
export async function makeTopic(
  cluster: RunningCluster,
  spec: string,
  configs: Record<string, string> = {},
): Promise<string> {
  const topic = parseTopicSpec(spec);
  await withAdmin(cluster, (admin) => createTopic(admin, topic, configs, false));
  await untilInSync(cluster, topic.name);
  return topic.name;
}

export async function withAdmin<R>(cluster: RunningCluster, work: (admin: Admin) => Promise<R>): Promise<R> {
  const up = cluster.brokers.filter((broker) => broker.state === "running");
  const servers = up.map((broker) => `${cluster.plan.host}:${broker.plan.port}`).join(",");
  const admin = await Admin.connect(servers, undefined, undefined, cluster.runtime);
  try {
    return await work(admin);
  } finally {
    admin.close();
  }
}

/** Waits until the controller reports all brokers as active. */
export function untilServing(cluster: RunningCluster, limitMs = 30_000): Promise<void> {
  return until("all brokers serve", limitMs, async () => {
    const { brokers } = await withAdmin(cluster, clusterStatus);
    return brokers.length === cluster.brokers.length;
  });
}

/** Waits until every partition of a topic has a leader and a full ISR, on every broker. */
export async function untilInSync(cluster: RunningCluster, topic: string, limitMs = 60_000): Promise<void> {
  await until(`${topic} in sync`, limitMs, () =>
    withAdmin(cluster, async (admin) => {
      // A broker that was just killed stays in the ISR until the controller notices, so first check
      // that each replica's broker responds.
      const [{ partitions }] = await describeTopics(admin, [topic]);
      for (const id of new Set(partitions.flatMap(({ replicas }) => replicas)))
        await (await admin.broker(id)).call(Apis.Metadata, { topics: [] });
      return (await waitOnEveryBroker(admin, [topic], isInSync, 0)).length === 0;
    }),
  );
}

/** Waits until the coordinator of a new transactional id has loaded, for which kafkajs waits only 10 s. */
export function untilCoordinated(admin: Admin, transactionalId: string): Promise<void> {
  return until(`${transactionalId} has a coordinator`, 120_000, async () => {
    const request = { keyType: 1, coordinatorKeys: [transactionalId] };
    const [{ nodeId }] = (await (await admin.any()).call(Apis.FindCoordinator, request)).coordinators;
    if (nodeId < 0) return false;
    const link = await admin.broker(nodeId);
    const { transactionStates } = await link.call(Apis.DescribeTransactions, { transactionalIds: [transactionalId] });
    return transactionStates[0].errorCode === ErrorCode.TRANSACTIONAL_ID_NOT_FOUND;
  });
}

export async function leaderOf(cluster: RunningCluster, topic: string, partition = 0): Promise<number> {
  const [found] = await withAdmin(cluster, (admin) => describeTopics(admin, [topic]));
  const { leader } = found.partitions[partition];
  if (leader === null) throw new Error(`${topic}-${partition} has no leader`);
  return leader;
}

/**
 * Repeats a check until it returns true, retrying if it throws. On timeout, throws an error that
 * includes the check's last error.
 */
export async function until(what: string, limitMs: number, condition: () => Promise<boolean>): Promise<void> {
  const deadline = Date.now() + limitMs;
  let last: unknown = null;
  while (Date.now() < deadline) {
    try {
      if (await condition()) return;
      last = null;
    } catch (error) {
      last = error;
    }
    await pause(20);
  }
  throw new Error(`timed out after ${limitMs} ms: ${what}${last === null ? "" : ` (${String(last)})`}`);
}
