import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { describeUsers } from "../../src/admin/access/users.ts";
import { Admin } from "../../src/admin/admin.ts";
import { securedRuntime } from "../../src/admin/client/client-security.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { type ClusterSecurity, javaSettings } from "../../src/cluster/security/cluster-security.ts";
import { serveConsole } from "../../src/console/server/serve.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { engine, makeTopic, startCluster, withAdmin } from "../support/cluster.ts";

const skip = engine === "kafka" ? "Apache Kafka's brokers have no HTTP endpoints" : false;
/** Header with the console's token, which the brokers ignore. */
const login: Record<string, string> = {};
const CANARY = "canary-of-a-wrong-password";
/** The topic that is created last, so its events follow all others. */
const LAST_TOPIC = "last-topic";
const BROKER_RESOURCE = 4;
let cluster: LocalCluster;
let security: ClusterSecurity;

before(async () => {
  if (skip !== false) return;
  cluster = await startCluster({ secure: true });
  security = cluster.plan.security as ClusterSecurity;
});
after(() => cluster?.stopNow());

/** Connects to the cluster with `password` instead of the user's own password. */
async function connectWith(password: string): Promise<Admin> {
  const settings = new Map(Object.entries(javaSettings({ ...security, password })));
  return Admin.connect(cluster.bootstrapServers, undefined, undefined, securedRuntime(settings, "test"));
}

test("the error for a wrong password names the user", { skip }, async () => {
  await assert.rejects(connectWith(CANARY), /the login of admin with SCRAM-SHA-512 failed: Authentication failed/);
});

function loginFor(url: string): Record<string, string> {
  return /^\/(events|metrics)$/.test(new URL(url).pathname)
    ? { Authorization: `Basic ${btoa(`admin:${security.password}`)}` }
    : login;
}

/**
 * Starts reading a stream of events. Returns a function that resolves with the stream's text once
 * the text contains `LAST_TOPIC`.
 */
async function watch(url: string): Promise<() => Promise<string>> {
  const { status, body } = await fetch(url, { headers: { ...loginFor(url), "Last-Event-ID": "0" } });
  assert.equal(status, 200, url);
  // Node cancels a body that has no reader when its response is garbage-collected.
  const chunks = body?.values() ?? [];
  return async () => {
    let text = "";
    for await (const chunk of chunks) {
      text += Buffer.from(chunk).toString();
      if (text.includes(LAST_TOPIC)) return text;
    }
    assert.fail(`${url} ended early`);
  };
}

test("passwords and keys do not appear in any log, response, metric, event or page", { skip }, async () => {
  await makeTopic(cluster, "orders:3:3");
  const texts: [string, string][] = [];
  const scan = async (url: string, body?: object): Promise<void> => {
    const headers = { ...loginFor(url), "Content-Type": "application/json" };
    const response = await fetch(
      url,
      body === undefined ? { headers } : { method: "POST", headers, body: JSON.stringify(body) },
    );
    assert.equal(response.status, 200, url);
    texts.push([url, await response.text()]);
  };
  const brokerUrls = cluster.brokers.map(({ plan }) => `http://127.0.0.1:${plan.httpPort}/`);
  const console = await serveConsole(cluster, "127.0.0.1", 0);
  const { origin, searchParams } = new URL(console.url);
  login.Authorization = `Bearer ${searchParams.get("token")}`;
  try {
    const streams = [...brokerUrls.map((url) => `${url}events`), `${origin}/api/events`];
    const readers = await Promise.all(streams.map(watch));
    await assert.rejects(connectWith(CANARY), (error: Error) => texts.push(["error", String(error.stack)]) > 0);
    await scan(`${origin}/api/users`, { name: "alice", password: CANARY, mechanism: "SCRAM-SHA-512" });
    const access = ["api/users", "api/acls", "api/quotas", "api/topics/orders/access", "api/groups/billing/access"];
    for (const path of ["", "api/status", "api/brokers", "api/brokers/1/configs", "api/topics", ...access]) {
      await scan(`${origin}/${path}`);
    }
    await withAdmin(cluster, async (admin) => {
      const link = await admin.broker(1);
      const resources = [{ resourceType: BROKER_RESOURCE, resourceName: "1", configurationKeys: null }];
      const request = { resources, includeSynonyms: true, includeDocumentation: true };
      const configs = await link.call(Apis.DescribeConfigs, request);
      assert.match(JSON.stringify(configs), /listener\.name\.sasl_ssl\.plain\.sasl\.jaas\.config/);
      texts.push(["DescribeConfigs", JSON.stringify(configs)], ["users", JSON.stringify(await describeUsers(admin))]);
    });
    await scan(`${origin}/api/topics`, { name: LAST_TOPIC, partitions: 3, replicationFactor: 3 });
    for (const [index, read] of readers.entries()) texts.push([streams[index], await read()]);
  } finally {
    await console.close();
  }
  for (const url of brokerUrls) await scan(`${url}metrics`);
  for (const { plan } of cluster.brokers) texts.push([plan.logFile, readFileSync(plan.logFile, "utf8")]);
  const key = security.broker.key.split("\n")[1];
  for (const secret of [CANARY, security.password, security.brokerPassword, key]) {
    for (const [where, text] of texts) assert.ok(!text.includes(secret), `${where} has a secret`);
  }
});
