import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { securedRuntime } from "../../../src/admin/client/client-security.ts";
import { pause } from "../../../src/admin/readiness.ts";
import { runProgram } from "../../../src/cluster/engines/kafka.ts";
import { formatProperties } from "../../../src/core/config/properties.ts";
import { STANDARD_AUTHORIZER } from "../../../src/core/config/unsupported.ts";
import { type RunningCluster, until, withAdmin } from "../../support/cluster.ts";
import { JVM_FLAGS, kafkaJvm } from "../../support/kafka-jvm.ts";
import { MAIN } from "../../support/main-process.ts";
import { freePorts, NodeGroup } from "../../support/node-group.ts";
import { WAIT_MS } from "../../support/records.ts";
import { runMain } from "../../support/run-main.ts";
import { jarsOf, javaOf, type Release } from "../kafka-node.ts";

const SCRAM = "SCRAM-SHA-512";
const ADMIN_CREDENTIAL = `${SCRAM}=[name=admin,password=admin-secret]`;
const POLL_MS = 500;

export function loginOf(user: string): Record<string, string> {
  const jaas = `org.apache.kafka.common.security.scram.ScramLoginModule required username="${user}" password="${user}-secret";`;
  return { "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": SCRAM, "sasl.jaas.config": jaas };
}

/** Waits until `check` no longer throws. It polls slowly, because each login takes time from the JVMs. */
export function eventually(what: string, check: () => Promise<unknown>): Promise<void> {
  return until(what, WAIT_MS, () =>
    check().then(
      () => true,
      (error) => pause(POLL_MS).then(() => Promise.reject(error)),
    ),
  );
}

/** Nodes with SCRAM and ACLs, whose files either a release of Apache Kafka or Holdfast can run. */
export class Deployment {
  readonly group: NodeGroup;
  private readonly java: readonly string[];

  private constructor(group: NodeGroup, java: readonly string[]) {
    this.group = group;
    this.java = java;
    group.runtime = this.as("admin").runtime;
  }

  /** Formats and starts the nodes with `release`, or with Holdfast if that is null. They end with the test. */
  static async start(
    context: TestContext,
    release: Release | null,
    size: number,
    more: Record<string, string> = {},
  ): Promise<Deployment> {
    const flags = release === "4.4" ? await kafkaJvm() : JVM_FLAGS;
    const java =
      release === null
        ? []
        : [
            await javaOf(release),
            ...flags,
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
            "-cp",
            join(await jarsOf(release), "*"),
          ];
    const { brokers, controllers } = await freePorts(size);
    const group = await NodeGroup.make(
      brokers.map((port, at) => ({
        id: at + 1,
        port,
        properties: { ...propertiesOf(port, controllers[at], controllers), ...more },
      })),
    );
    const deployment = new Deployment(group, java);
    context.after(async () => {
      for (const node of group.nodes)
        if (node.state === "died") context.diagnostic((await node.readLogTail()).slice(-3000));
      await group.end();
    });
    await writeFile(deployment.environment.HOLDFAST_COMMAND_CONFIG, formatProperties(loginOf("admin")));
    for (const { plan } of group.nodes) {
      if (release === null) await group.format(plan.id, "--add-scram", ADMIN_CREDENTIAL);
      else {
        const format = [
          "format",
          `--cluster-id=${group.clusterId}`,
          "-c",
          plan.configFile,
          "--add-scram",
          ADMIN_CREDENTIAL,
        ];
        const { code, output } = await runProgram(java[0], [...java.slice(1), "kafka.tools.StorageTool", ...format]);
        assert.equal(code, 0, output);
      }
    }
    for (const { plan } of group.nodes)
      await (release === null ? deployment.startHoldfast(plan.id) : deployment.startKafka(plan.id));
    await deployment.untilServing();
    return deployment;
  }

  get environment(): Record<string, string> {
    const { directory, bootstrapServers } = this.group;
    return {
      KAFKA_BROKERS: bootstrapServers,
      HOLDFAST_COMMAND_CONFIG: join(directory, "admin.properties"),
      HOLDFAST_IMAGE_ROOT: directory,
      XDG_RUNTIME_DIR: directory,
    };
  }

  as(user: string): RunningCluster {
    const { bootstrapServers, brokers, plan } = this.group;
    return { bootstrapServers, brokers, plan, runtime: securedRuntime(new Map(Object.entries(loginOf(user))), user) };
  }

  startKafka(id: number): Promise<void> {
    const node = this.group.node(id);
    const [file, ...flags] = this.java;
    node.command = { file, args: [...flags, "kafka.Kafka", node.plan.configFile], env: {} };
    return node.start();
  }

  startHoldfast(id: number, options = ["--config", this.group.node(id).plan.configFile]): Promise<void> {
    const node = this.group.node(id);
    node.command = { file: process.execPath, args: [MAIN, "serve", ...options], env: this.environment };
    return node.start();
  }

  stop(id: number): Promise<void> {
    return this.group.node(id).stop(WAIT_MS);
  }

  /** Waits until each broker knows all the others, and every partition has a leader and its full ISR. */
  async untilServing(): Promise<void> {
    const { group } = this;
    const hasDied = (): boolean => group.nodes.some(({ state }) => state === "died");
    await eventually("all nodes serve", async () => {
      for (const node of hasDied() ? [] : group.nodes) {
        const { brokers, topics } = await withAdmin({ ...this.as("admin"), brokers: [node] }, (admin) =>
          admin.metadata(null),
        );
        assert.equal(brokers.length, group.nodes.length);
        for (const each of topics.flatMap(({ partitions }) => partitions))
          assert.ok(each.leaderId >= 0 && each.isrNodes.length === each.replicaNodes.length);
      }
    });
    assert.ok(!hasDied(), "a node has died");
  }

  /** Runs `holdfast` as the super user, and returns its output. */
  async run(line: string, expectedCode = 0): Promise<string> {
    const { code, stdout, stderr } = await runMain(line.split(" "), this.environment);
    assert.equal(code, expectedCode, `holdfast ${line}\n${stdout}${stderr}`);
    return stdout;
  }
}

function propertiesOf(port: number, controllerPort: number, voters: readonly number[]): Record<string, string> {
  const replicas = String(voters.length);
  const majority = String(Math.min(2, voters.length));
  return {
    "process.roles": "broker,controller",
    "controller.quorum.voters": voters.map((each, at) => `${at + 1}@127.0.0.1:${each}`).join(),
    "controller.listener.names": "CONTROLLER",
    listeners: `CLIENTS://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`,
    "advertised.listeners": `CLIENTS://127.0.0.1:${port}`,
    "listener.security.protocol.map": "CLIENTS:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
    "inter.broker.listener.name": "CLIENTS",
    "sasl.enabled.mechanisms": SCRAM,
    "sasl.mechanism.inter.broker.protocol": SCRAM,
    "sasl.mechanism.controller.protocol": "PLAIN",
    "listener.name.clients.scram-sha-512.sasl.jaas.config": loginOf("admin")["sasl.jaas.config"],
    "listener.name.controller.sasl.enabled.mechanisms": "PLAIN",
    "listener.name.controller.plain.sasl.jaas.config":
      'org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="node-secret" user_admin="node-secret";',
    "authorizer.class.name": STANDARD_AUTHORIZER,
    "super.users": "User:admin",
    "auto.create.topics.enable": "false",
    "default.replication.factor": replicas,
    "min.insync.replicas": majority,
    "offsets.topic.num.partitions": "1",
    "offsets.topic.replication.factor": replicas,
    "transaction.state.log.num.partitions": "1",
    "transaction.state.log.replication.factor": replicas,
    "transaction.state.log.min.isr": majority,
    "group.initial.rebalance.delay.ms": "0",
    "initial.broker.registration.timeout.ms": String(WAIT_MS),
    "log.cleaner.dedupe.buffer.size": "2097152",
    "log.cleaner.backoff.ms": "500",
  };
}
