import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { securedRuntime } from "../../src/admin/client/client-security.ts";
import { CertificateAuthority } from "../../src/cluster/security/certificates.ts";
import { formatProperties, parseProperties } from "../../src/core/config/properties.ts";
import { engine, makeTopic, type RunningCluster, untilInSync, untilServing } from "../support/cluster.ts";
import { freePorts, holdfast, NodeGroup } from "../support/node-group.ts";
import { repositoryRoot } from "../support/repository.ts";
import { readAll, Workload } from "../support/workload.ts";

// Follows the guide for securing a running cluster, using the settings shown in the guide.

const skip = engine === "holdfast" ? false : "needs Holdfast's own commands";
const IDS = [1, 2, 3];
const PASSWORD = "secret";
const authority = new CertificateAuthority("CA");
let group: NodeGroup;
/** Ports of the test's nodes, keyed by the corresponding port in the guide. */
let ports: ReadonlyMap<number, readonly number[]>;

before(async () => {
  if (skip !== false) return;
  const [open, secured] = [await freePorts(3), await freePorts(3)];
  ports = new Map([
    [9092, open.brokers],
    [9093, open.controllers],
    [9094, secured.brokers],
    [9095, secured.http],
    [9096, secured.controllers],
  ]);
  const voters = IDS.map((id) => `${id}@127.0.0.1:${open.controllers[id - 1]}`).join();
  group = await NodeGroup.make(
    IDS.map((id) => ({
      id,
      port: open.brokers[id - 1],
      properties: {
        "process.roles": "broker,controller",
        listeners: `PLAINTEXT://127.0.0.1:${open.brokers[id - 1]},CONTROLLER://127.0.0.1:${open.controllers[id - 1]}`,
        "controller.listener.names": "CONTROLLER",
        "controller.quorum.voters": voters,
        "default.replication.factor": "3",
        "min.insync.replicas": "2",
      },
    })),
  );
  const { key, certificate } = authority.issue("broker", ["127.0.0.1"]);
  await writeFile(join(group.directory, "broker.pem"), key + certificate);
  await writeFile(join(group.directory, "ca.pem"), authority.certificate);
  await Promise.all(IDS.map((id) => group.format(id)));
  await group.start();
  await untilServing(group, 60_000);
});
after(() => group?.end());

/** Returns the settings of each step in the guide. */
function guideSteps(): Map<string, string>[] {
  const guide = readFileSync(join(repositoryRoot(), "docs", "guide", "security.md"), "utf8");
  const [, section] = guide.split("\n## Secure a running cluster\n");
  const blocks = section.split("\n## ")[0].matchAll(/^```properties\n([\s\S]*?)^```/gm);
  return Array.from(
    blocks,
    ([, text]) => new Map([...parseProperties(text)].map(([name, { value }]) => [name, value])),
  );
}

/** Returns a value from the guide, with this test's addresses and files substituted. */
function withTestAddresses(value: string, id: number): string {
  const portOf = (node: number, port: string) => `127.0.0.1:${ports.get(Number(port))?.[node - 1]}`;
  return value
    .replaceAll(/kafka-(\d):(\d+)/g, (_, node, port) => portOf(Number(node), port))
    .replaceAll(/(?<=:\/\/):(\d+)/g, (_, port) => portOf(id, port))
    .replaceAll(/^\w+\.pem$/g, (file) => join(group.directory, file));
}

/** Applies the settings of one step to all nodes, and restarts the nodes one at a time. */
async function apply(step: ReadonlyMap<string, string>, clients: RunningCluster, topic: string): Promise<void> {
  for (const node of group.nodes) {
    const { id, configFile } = node.plan;
    const properties = Object.fromEntries(
      [...parseProperties(await readFile(configFile, "utf8"))].map(([name, { value }]) => [name, value]),
    );
    for (const [name, value] of step) properties[name] = withTestAddresses(value, id);
    await node.stop();
    await writeFile(configFile, formatProperties(properties));
    await node.start();
    await untilServing(clients, 60_000);
    await untilInSync(clients, topic);
  }
}

/** Returns the cluster with the addresses of the listeners that require a login. */
function securedCluster(): RunningCluster {
  const open = ports.get(9094) ?? [];
  return {
    plan: group.plan,
    bootstrapServers: open.map((port) => `127.0.0.1:${port}`).join(),
    brokers: group.brokers.map((broker, index) =>
      Object.create(broker, { plan: { value: { ...broker.plan, port: open[index] } } }),
    ),
    runtime: securedRuntime(
      new Map([
        ["security.protocol", "SASL_SSL"],
        ["sasl.mechanism", "SCRAM-SHA-512"],
        [
          "sasl.jaas.config",
          `org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="${PASSWORD}";`,
        ],
        ["ssl.truststore.type", "PEM"],
        ["ssl.truststore.certificates", authority.certificate],
      ]),
      "test",
    ),
  };
}

test("a running cluster can be secured by following the guide while clients keep writing", { skip }, async () => {
  const topic = await makeTopic(group, "orders:3:3");
  const [first, second, third] = guideSteps();
  const writer = await Workload.start(group, topic, 3, 60);
  await apply(first, group, topic);
  const { code, stderr } = await holdfast([
    ...["user", "create", "admin", "--password", PASSWORD],
    ...["--bootstrap-server", group.bootstrapServers],
  ]);
  assert.equal(code, 0, stderr);
  const clients = securedCluster();
  await untilServing(clients);
  await apply(second, clients, topic);
  await writer.stop();
  await writer.verify();
  await apply(third, clients, topic);
  assert.equal((await readAll(clients, topic)).length, writer.acknowledged.length);
  await assert.rejects(untilServing(group, 1), "the listeners without a login are closed");
});
