import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import type { Admin } from "../../src/admin/admin.ts";
import { type ClusterSecurity, clientSettings } from "../../src/cluster/security/cluster-security.ts";
import { formatProperties } from "../../src/core/config/properties.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { engine, makeTopic, startCluster, withAdmin } from "../support/cluster.ts";
import { adminCalls } from "../support/java.ts";
import { repositoryRoot } from "../support/repository.ts";
import { ScriptedStreamsMember, STREAMS_PROPERTIES } from "../support/scripted-streams-member.ts";
import { SHARE_PROPERTIES } from "../support/share-tests.ts";

// admin-calls.txt has Apache Kafka's results. To record them again:
// HOLDFAST_RECORD=true npm test -- test/interop/admin-calls.test.ts --engine kafka

const RECORDED = join(repositoryRoot(), "test", "interop", "admin-calls.txt");

const PROPERTIES = {
  ...SHARE_PROPERTIES,
  ...STREAMS_PROPERTIES,
  "transaction.state.log.num.partitions": "1",
  "auto.create.topics.enable": "false",
  "delegation.token.secret.key": "the brokers' secret",
  "group.consumer.max.session.timeout.ms": "3600000",
  "group.consumer.session.timeout.ms": "3600000",
};

function parse(output: string): Map<string, unknown> {
  const lines = [...output.matchAll(/^([a-z][\w ,.]+): (.*)$/gm)];
  return new Map(lines.map(([, call, result]) => [call, call === "not called" ? result : JSON.parse(result)]));
}

/** A new cluster of Holdfast has the feature levels of the previous release. */
async function upgradeToLevelsOfKafka(admin: Admin): Promise<void> {
  const featureUpdates = [
    { feature: "metadata.version", maxVersionLevel: 33, upgradeType: 1 },
    { feature: "share.version", maxVersionLevel: 2, upgradeType: 1 },
  ];
  const { errorCode } = await (await admin.any()).call(Apis.UpdateFeatures, { featureUpdates });
  assert.equal(errorCode, ErrorCode.NONE);
}

test("every method of Java's Admin client has the same result as on Apache Kafka", async (context) => {
  const cluster = await startCluster({ brokers: 1, secure: true, properties: PROPERTIES });
  context.after(() => cluster.stop());
  const topic = await makeTopic(cluster, "clicks:1:1");
  await withAdmin(cluster, async (admin) => {
    await upgradeToLevelsOfKafka(admin);
    for (const group of ["counter", "idle"]) {
      await makeTopic(cluster, `${group}-store-changelog:1:1`);
      const member = new ScriptedStreamsMember(admin, group, topic, "thread");
      await member.untilAssigned("active 0 standby -");
      await member.heartbeat(group === "idle" ? -1 : undefined);
    }
  });
  const security = cluster.plan.security as ClusterSecurity;
  const file = join(security.directory as string, "admin.properties");
  const own = { "bootstrap.servers": cluster.bootstrapServers, "enable.metrics.push": "false" };
  await writeFile(file, formatProperties({ ...clientSettings(security).java, ...own }));

  const output = await adminCalls(file);
  if (engine === "kafka" && process.env.HOLDFAST_RECORD === "true")
    await writeFile(RECORDED, `${output.match(/^[a-z][\w ,.]+: .*$/gm)?.join("\n")}\n`);
  const results = parse(output);
  assert.equal(results.get("not called"), "[]");
  const expected = parse(await readFile(RECORDED, "utf8"));
  assert.deepEqual([...results.keys()], [...expected.keys()]);
  for (const [call, result] of expected) await context.test(call, () => assert.deepEqual(results.get(call), result));
});
