import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { TestContext } from "node:test";
import kafkajs from "kafkajs";
import type { Plan } from "../../src/backup/bucket/plan.ts";
import {
  brokerSettings,
  clientSettings,
  newSecurity,
  securityProperties,
} from "../../src/cluster/security/cluster-security.ts";
import { formatProperties } from "../../src/core/config/properties.ts";
import { until } from "./cluster.ts";
import type { CommandLine } from "./command-line.ts";
import { METRICS_LOGIN, metricsAt } from "./http-port.ts";
import { freePorts, NodeGroup } from "./node-group.ts";
import { askRegistry, ORDER_SCHEMA, registerSchema } from "./registry-requests.ts";
import { EAGER_TIERS, LIMIT_MS } from "./tiered-storage.ts";

export type RecoveryReport = Pick<Plan, "clusterId" | "partitions" | "problems"> & {
  readonly recoveredClusterId: string | null;
};

/** Waits until every broker has uploaded its part of the state as it is now. */
export async function untilSaved(httpPorts: readonly number[]): Promise<void> {
  // The first round may begin before a broker has the last change.
  for (const port of [...httpPorts, ...httpPorts]) {
    const sinceMs = performance.now();
    await until("the state is uploaded", LIMIT_MS, async () => {
      const elapsedMs = performance.now() - sinceMs;
      const metrics = await metricsAt(port);
      return Number(/^holdfast_remote_state_age_seconds\S* (\S+)/m.exec(metrics)?.[1]) * 1000 < elapsedMs;
    });
  }
}

/** Returns a line for each partition of a topic, such as "0-5, not-uploaded 5-7". */
export function offsetsOf({ partitions }: RecoveryReport, name: string): string[] {
  return partitions
    .filter(({ topic }) => topic === name)
    .map(({ start, end, missing }) =>
      [`${start}-${end}`, ...missing.map(({ from, to, reason }) => `${reason} ${from}-${to}`)].join(", "),
    );
}

/**
 * Runs three `serve` nodes with TLS, logins and ACLs on this store, deletes their disks, recovers them, and checks
 * with kafkajs what has come back.
 */
export async function loseAndRecover(
  context: TestContext,
  cli: CommandLine,
  store: Record<string, string>,
): Promise<void> {
  const security = newSecurity(["127.0.0.1"]);
  const ids = [11, 12, 13];
  const { brokers, controllers, http } = await freePorts(3);
  const group = await NodeGroup.make(
    ids.map((id, at) => ({
      id,
      port: brokers[at],
      properties: {
        ...securityProperties(security, ["CLIENTS", "CONTROLLER"], "CONTROLLER"),
        ...EAGER_TIERS,
        ...store,
        "process.roles": "broker,controller",
        listeners: `CLIENTS://127.0.0.1:${brokers[at]},CONTROLLER://127.0.0.1:${controllers[at]}`,
        "http.listeners": `http://127.0.0.1:${http[at]}`,
        ...METRICS_LOGIN,
        "listener.security.protocol.map": "CLIENTS:SASL_SSL,CONTROLLER:SASL_SSL",
        "inter.broker.listener.name": "CLIENTS",
        "controller.listener.names": "CONTROLLER",
        "controller.quorum.voters": ids.map((each, index) => `${each}@127.0.0.1:${controllers[index]}`).join(),
        "holdfast.schema.registry": "true",
        "offsets.topic.num.partitions": "2",
        "transaction.state.log.num.partitions": "1",
        "group.initial.rebalance.delay.ms": "0",
      },
    })),
  );
  context.after(() => group.end());
  const login = join(group.directory, "operator");
  writeFileSync(login, formatProperties(brokerSettings(security)));
  const run = (line: string): Promise<string> =>
    cli.out(...line.split(" "), "--bootstrap-server", group.bootstrapServers, "--command-config", login);
  const untilHealthy = (): Promise<void> =>
    until("the cluster is healthy", LIMIT_MS, async () => JSON.parse(await run("status --json")).healthy);
  const recover = async (id: number, option: string): Promise<RecoveryReport> =>
    JSON.parse(await cli.out("recover", "--from-bucket", "--config", group.node(id).plan.configFile, "--json", option));
  const kafka = new kafkajs.Kafka({
    ...clientSettings(security).kafkajs,
    sasl: { mechanism: "scram-sha-512", username: "shop", password: "secret" },
    brokers: group.bootstrapServers.split(","),
    logLevel: kafkajs.logLevel.NOTHING,
    connectionTimeout: 30_000,
    authenticationTimeout: 30_000,
    retry: { retries: 20, maxRetryTime: 2000 },
  });
  /** Writes records that each fill a segment. All but the partition's last one can then be uploaded. */
  const transact = async (isCommitted: boolean, ...values: string[]): Promise<void> => {
    const createPartitioner = kafkajs.Partitioners.DefaultPartitioner;
    const producer = kafka.producer({ transactionalId: "shop", maxInFlightRequests: 1, createPartitioner });
    await producer.connect();
    try {
      const transaction = await producer.transaction();
      for (const value of values)
        await transaction.send({ topic: "orders", messages: [{ value: value.padEnd(2000) }] });
      await (isCommitted ? transaction.commit() : transaction.abort());
    } finally {
      await producer.disconnect();
    }
  };
  const consume = async (groupId: string, last: string): Promise<string[]> => {
    const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 100, sessionTimeout: 120_000 });
    const values: string[] = [];
    await consumer.connect();
    try {
      await consumer.subscribe({ topic: "orders", fromBeginning: true });
      await consumer.run({ eachMessage: async ({ message }) => void values.push(String(message.value).trim()) });
      await until(`${groupId} has read ${last}`, LIMIT_MS, async () => values.includes(last));
    } finally {
      await consumer.disconnect();
    }
    return values;
  };
  const tiered =
    "--partitions 1 --replication-factor 3 --config remote.storage.enable=true --config internal.segment.bytes=2100";
  const untilUploaded = (topic: string, end: number): Promise<void> =>
    until(`${topic} is uploaded up to ${end}`, LIMIT_MS, async () => {
      await untilSaved([http[0]]);
      return (await recover(11, "--dry-run")).partitions.find((each) => each.topic === topic)?.end === end;
    });

  for (const id of ids) await group.format(id);
  await group.start();
  await untilHealthy();
  await run("user create shop --password secret");
  for (const resource of ["--topic orders", "--group *", "--transactional-id shop"])
    await run(`acl create --principal User:shop --operation all ${resource}`);
  await run("quota set --user shop producer_byte_rate=7654321");
  await run(`topic create orders ${tiered} --config retention.ms=123456789`);
  await run(`topic create renewed ${tiered}`);
  await run("topic create local --partitions 1 --replication-factor 3");
  await run("produce local a b c");
  for (const value of ["old", "older"]) await run(`produce renewed ${value.padEnd(2000, "-")}`);
  await run("group create former --topic renewed");
  await untilUploaded("renewed", 1);
  await run("topic delete renewed");
  await run(`topic create renewed ${tiered}`);
  for (const value of ["new", "newer"]) await run(`produce renewed ${value.padEnd(2000, "-")}`);
  const registry = `https://127.0.0.1:${http[0]}`;
  const headers = { Authorization: `Basic ${btoa(`${security.username}:${security.password}`)}` };
  const schemaId = await registerSchema(
    registry,
    "orders-value",
    { schema: ORDER_SCHEMA },
    { headers, ca: [security.authority] },
  );

  await transact(true, "deleted", "a");
  await transact(false, "aborted");
  await transact(true, "b");
  await consume("halfway", "b");
  const leader = group.node(JSON.parse(await run("topic describe orders --json"))[0].partitions[0].leader);
  await leader.kill();
  await leader.start();
  await untilHealthy();
  await transact(true, "c");
  // The offsets 9 and 10 are uploaded, but the commit marker at 11 stays in the active segment.
  await transact(true, "undecided", "undecided too");
  await until("the commit marker is written", LIMIT_MS, async () =>
    (await run("consume orders --from-beginning --isolation read_committed")).includes("undecided too"),
  );
  await run("group create ahead --topic orders --to-latest");
  assert.match(await run("group describe ahead"), /orders +0 +12 /);
  await run("topic delete-records orders --before-offset 1 --yes");
  await untilUploaded("orders", 11);
  await untilUploaded("renewed", 1);
  await untilSaved(http);

  await Promise.all(group.nodes.map((node) => node.kill()));
  for (const { plan } of group.nodes) await rm(plan.dataDir, { recursive: true });
  const reports: RecoveryReport[] = [];
  for (const id of ids) reports.push(await recover(id, "--yes"));
  const [report] = reports;
  assert.equal(report.clusterId, group.clusterId);
  assert.equal(new Set([group.clusterId, ...reports.map((each) => each.recoveredClusterId)]).size, 2);
  assert.deepEqual(
    ["orders", "renewed", "local"].flatMap((topic) => offsetsOf(report, topic)),
    ["1-11, not-uploaded 11-12", "0-1, not-uploaded 1-2", "0-0, not-tiered 0-3"],
  );
  assert.equal(report.partitions.find(({ topic }) => topic === "orders")?.abortedTransactions, 1);
  assert.deepEqual(report.problems, []);

  await group.start();
  await untilHealthy();
  // If the leader changes while kafkajs starts, each of its fetchers rejoins the group, which can repeat a record.
  await until("the preferred leader has taken over", LIMIT_MS, async () => {
    const [{ leader, replicas }] = JSON.parse(await run("topic describe orders --json"))[0].partitions;
    return leader === replicas[0];
  });
  assert.match(await run("group describe ahead"), /orders +0 +11 /);
  await transact(true, "d");
  assert.deepEqual(await consume("fresh", "d"), ["a", "b", "c", "d"]);
  assert.deepEqual(await consume("halfway", "d"), ["c", "d"]);
  assert.deepEqual(await consume("ahead", "d"), ["d"]);
  assert.match(await run("consume renewed --from-beginning"), /^new-+\n$/);
  assert.doesNotMatch(await run("group list"), /former/);
  assert.match(await run("config describe topic/orders"), /123456789/);
  assert.match(await run("quota list"), /7654321/);
  const schema = await askRegistry(registry, `GET /schemas/ids/${schemaId}`, undefined, {
    headers,
    ca: [security.authority],
  });
  assert.equal((schema.json as { schema: string }).schema, ORDER_SCHEMA);
  assert.ok(
    (await registerSchema(registry, "next-value", { schema: '"string"' }, { headers, ca: [security.authority] })) >
      schemaId,
  );
  await untilUploaded("orders", 13);
  for (const port of http) {
    const metrics = await metricsAt(port);
    assert.doesNotMatch(
      metrics,
      /^\w+(uncleanleaderelections|logs_damaged|holes_found|remote_read_errors)_total\S* [1-9]/m,
    );
  }
}
