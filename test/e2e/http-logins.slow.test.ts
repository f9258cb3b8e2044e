// What a node's HTTP port shows to whom if the cluster has logins. three-machines.slow.test.ts has clients on other machines.

import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { THIS_PROCESS } from "../../src/admin/client/this-process.ts";
import { type HttpEndpoint, sendRequest, withLogin } from "../../src/admin/http-endpoint.ts";
import { MomentAge } from "../../src/backup/rounds/moment-age.ts";
import { serveMetrics } from "../../src/cli/backup/standby-metrics.ts";
import { CertificateAuthority } from "../../src/cluster/security/certificates.ts";
import { loadConfig } from "../../src/runtime/process/properties-file.ts";
import { until } from "../support/cluster.ts";
import { askPort, withHeader, withPassword } from "../support/http-port.ts";
import { freePorts, holdfast, NodeGroup } from "../support/node-group.ts";
import { PASSWORD, TeamCluster } from "../support/team-cluster.ts";

const host = "127.0.0.1";
const TOKENS = ["the-previous-token", "the-following-token"];
const authority = new CertificateAuthority("HTTP test");
const own = authority.issue("node", [host]);
const KEY_STORE = {
  "ssl.keystore.type": "PEM",
  "ssl.keystore.key": own.key,
  "ssl.keystore.certificate.chain": own.certificate,
};

test("a client's password needs TLS to leave the machine, even if the brokers' listener has none", () => {
  const runtime = { ...THIS_PROCESS, hasCredentials: true, httpLogin: { userInfo: "a:b", tls: undefined } };
  const usesTls = (name: string): boolean => withLogin({ host: name, port: 1 }, runtime).tls !== undefined;
  assert.deepEqual(["localhost", "::1", "kafka.example"].map(usesTls), [false, false, true]);
});

test("with passwords", async (context) => {
  const cluster = await TeamCluster.start();
  context.after(() => cluster.nodes.end());
  const port = { host, port: cluster.httpPort };
  const ann = withPassword(port, "ann", PASSWORD);
  await cluster.run(
    `user create ann --password ${PASSWORD}`,
    ...["read", "write"].map((operation) => `acl create --principal User:ann --topic mine --operation ${operation}`),
    ...["theirs", "mine"].flatMap((name) => [
      `topic create ${name}`,
      `produce ${name} x`,
      `consume ${name} --from-beginning --max-messages 1 --group ${name}-group`,
    ]),
  );
  const asUser = (password: string, ...args: string[]) => {
    const file = join(cluster.nodes.directory, "ann.properties");
    const login = `sasl.mechanism=SCRAM-SHA-512\nsasl.username=ann\nsasl.password=${password}`;
    writeFileSync(file, `security.protocol=SASL_PLAINTEXT\n${login}`);
    return holdfast([...args, "--command-config", file, "--http", `${host}:${cluster.httpPort}`]);
  };

  await context.test("a stranger gets only verdicts, although User:ANONYMOUS is a super user", async () => {
    for (const client of [port, withPassword(port, "ann", "guess"), withHeader(port, "Bearer guess")]) {
      for (const path of ["/metrics", "/events", "/clock"]) assert.equal((await askPort(client, path)).status, 401);
      const { text, body } = await askPort(client, "/safe-to-stop");
      assert.equal(body, "not safe to stop\n");
      assert.doesNotMatch(text, /Holdfast/);
    }
    assert.ok(
      cluster
        .audited("login-failed")
        .some(({ listener, principal }) => listener === "HTTP" && principal === "User:ann"),
    );
  });

  await context.test("a user gets the series and events of the resources that they may describe", async () => {
    const all = (await askPort(withPassword(port, "admin", PASSWORD), "/metrics")).body;
    for (const name of ['"theirs"', '"mine-group"', "\nholdfast_health{"]) assert.ok(all.includes(name), name);
    const metrics = (await askPort(ann, "/metrics")).body;
    assert.match(metrics, /^kafka_topic_partitions\{topic="mine"\} 1$/m);
    assert.doesNotMatch(metrics, /theirs|mine-group|^holdfast_health/m);
    assert.doesNotMatch((await askPort(ann, "/events", '"topic":"mine"')).body, /theirs|User:/);
    assert.equal((await askPort(ann, "/safe-to-stop")).body, "not safe to stop\n");
    assert.match((await askPort(withPassword(port, "admin", PASSWORD), "/safe-to-stop")).body, /\n.+\n/);
  });

  await context.test("trace follows a record with Read and Write, and events reports a wrong password", async () => {
    const traced = await asUser(
      PASSWORD,
      "trace",
      "mine",
      "--send",
      "x",
      "--json",
      "--bootstrap-server",
      cluster.nodes.bootstrapServers,
    );
    for (const key of ["received", "acknowledged", "read"])
      assert.ok(traced.stdout.includes(`"key":"${key}"`), traced.stderr);
    const { code, stderr } = await asUser("guess", "events");
    assert.equal(code, 1);
    assert.match(stderr, /cannot be read: the broker returned HTTP 401.*--command-config/s);
  });

  await context.test("deleting a user ends their stream of events", async () => {
    const stream = await new Promise<IncomingMessage>((resolve) => sendRequest(ann, { path: "/events" }, resolve));
    assert.equal(stream.statusCode, 200);
    const ended = once(stream.resume(), "error");
    await cluster.run("user delete ann");
    await ended;
    assert.equal((await askPort(ann, "/events")).status, 401);
  });
});

/** Configures a node that never has a quorum. Returns it with its HTTP port. */
async function loneNode(context: TestContext, roles: string, protocol: string, more: object) {
  const { brokers, controllers, http } = await freePorts(2);
  const properties = {
    "process.roles": roles,
    "controller.quorum.voters": `1@${host}:${controllers[0]},2@${host}:${controllers[1]}`,
    listeners: `${roles === "controller" ? "" : `CLIENTS://${host}:${brokers[0]},`}CONTROLLER://${host}:${controllers[0]}`,
    "controller.listener.names": "CONTROLLER",
    "inter.broker.listener.name": "CLIENTS",
    "listener.security.protocol.map": `CLIENTS:${protocol},CONTROLLER:${protocol}`,
    "http.listeners": `https://${host}:${http[0]}`,
    "holdfast.metrics.token": TOKENS.join(),
    ...KEY_STORE,
    ...more,
  };
  const nodes = await NodeGroup.make([{ id: 1, port: brokers[0], properties }]);
  context.after(() => nodes.end());
  return { nodes, endpoint: { host, port: http[0], tls: { ca: authority.certificate } } };
}

async function startLoneNode(...args: Parameters<typeof loneNode>): Promise<HttpEndpoint> {
  const { nodes, endpoint } = await loneNode(...args);
  await nodes.format(1);
  await nodes.start();
  await until("the node responds", 60_000, async () => (await askPort(endpoint, "/healthz")).status === 200);
  return endpoint;
}

test("without a quorum, each metrics token reads the metrics and reasons, and needs no certificate", async (context) => {
  const port = await startLoneNode(context, "broker,controller", "SSL", {
    "ssl.client.auth": "required",
    "ssl.truststore.type": "PEM",
    "ssl.truststore.certificates": authority.certificate,
    "holdfast.schema.registry": "true",
  });
  assert.equal((await askPort(port, "/readyz")).body, "not ready\n");
  assert.equal((await askPort(port, "/metrics")).status, 401);
  for (const token of TOKENS) {
    const prometheus = withHeader(port, `Bearer ${token}`);
    assert.match((await askPort(prometheus, "/metrics")).body, /^holdfast_health/m);
    assert.match((await askPort(prometheus, "/readyz")).body, /^not ready: \w/);
    assert.equal((await askPort(prometheus, "/events")).status, 401);
    await assert.rejects(askPort(prometheus, "/subjects"), { code: "ECONNRESET" });
  }
  const certified = { ...port, tls: { ...port.tls, key: own.key, cert: own.certificate } };
  assert.match((await askPort(certified, "/metrics")).body, /does not know its users yet/);
});

test("a controller whose listener has no TLS offers it with https:// in http.listeners", async (context) => {
  const port = await startLoneNode(context, "controller", "PLAINTEXT", {});
  assert.equal((await askPort(port, "/metrics")).status, 401);
  assert.equal((await askPort(withHeader(port, `Bearer ${TOKENS[0]}`), "/metrics")).status, 200);
  assert.equal((await askPort({ ...port, tls: undefined }, "/healthz")).status, 200);
});

test("a standby shows its metrics only for its node's token", async (context) => {
  const { nodes, endpoint } = await loneNode(context, "broker,controller", "SSL", {});
  const { config } = loadConfig({ config: nodes.node(1).plan.configFile, set: [] });
  const server = await serveMetrics(`${host}:${endpoint.port}`, config, {
    age: new MomentAge(THIS_PROCESS),
    cluster: null,
  });
  context.after(() => server.close());
  assert.equal((await askPort(endpoint, "/metrics")).status, 403);
  assert.match((await askPort(withHeader(endpoint, `Bearer ${TOKENS[0]}`), "/metrics")).body, /^holdfast_standby_age/m);
});
