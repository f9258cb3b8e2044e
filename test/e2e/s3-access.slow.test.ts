import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, request } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { text } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { CertificateAuthority } from "../../src/cluster/security/certificates.ts";
import { readDocument, requestToken } from "../../src/runtime/oauth/issuer-requests.ts";
import { engine, makeTopic, startCluster } from "../support/cluster.ts";
import { startMain } from "../support/main-process.ts";
import { listen, MockS3, type S3Call } from "../support/mock-s3.ts";
import { Archive, EAGER_TIERS, TIERED_TOPIC } from "../support/tiered-storage.ts";

// Every source of credentials is a server or a file of the test. Names below .localhost reach only this machine.

const ROLE = "arn:aws:iam::123456789012:role/kafka";
const KEYS = { AWS_ACCESS_KEY_ID: "given", AWS_SECRET_ACCESS_KEY: "secret" };
const WEB_TOKEN = "token-of-the-pod";
const HAS_NO_BACKUPS = /contains no backups/;

const signerOf = ({ request: { headers } }: S3Call): string =>
  `${/Credential=([^/]*)/.exec(headers.authorization ?? "")?.[1]} ${headers["x-amz-security-token"]}`;

/** Starts S3 and all services that issue credentials, and points this process's variables at them. */
async function setUp(context: TestContext) {
  const s3 = await MockS3.start(context);
  const home = mkdtempSync(join(tmpdir(), "holdfast-s3-access-"));
  const issuer = { requests: [] as string[], generation: 1, refuses: false };
  const answer = (path: string, { headers }: IncomingMessage, form: URLSearchParams): string | null => {
    const keys = (source: string) => ({
      AccessKeyId: `${source}-${issuer.generation}`,
      SecretAccessKey: "secret",
      Token: "session",
      Expiration: new Date(Date.now() + 3_600_000).toISOString(),
    });
    if (issuer.refuses) return null;
    if (path === "/container")
      return headers.authorization === "of-the-task" ? JSON.stringify(keys("container")) : null;
    if (path === "/latest/api/token") return "of-the-instance";
    if (headers["x-aws-ec2-metadata-token"] === "of-the-instance")
      return path.endsWith("/") ? "kafka" : JSON.stringify(keys("instance"));
    const isWeb = form.get("WebIdentityToken") === WEB_TOKEN;
    if (form.get("RoleArn") !== ROLE || !(isWeb || headers.authorization?.includes("Credential=stored/"))) return null;
    const { Token, ...others } = keys(isWeb ? "web" : "assumed");
    const fields = Object.entries({ ...others, SessionToken: Token }).map(
      ([name, value]) => `<${name}>${value}</${name}>`,
    );
    const action = form.get("Action");
    return `<${action}Response><${action}Result><Credentials>${fields.join("")}</Credentials></${action}Result></${action}Response>`;
  };
  const server = createServer(async (incoming, response) => {
    issuer.requests.push(incoming.url as string);
    const body = answer(incoming.url as string, incoming, new URLSearchParams(await text(incoming)));
    const refusal =
      "<ErrorResponse><Error><Code>AccessDenied</Code><Message>Not trusted</Message></Error></ErrorResponse>";
    response.writeHead(body === null ? 403 : 200).end(body ?? refusal);
  });
  const port = await listen(context, server);
  const file = (name: string, ...lines: string[]): string => {
    writeFileSync(join(home, name), lines.join("\n"));
    return join(home, name);
  };
  const tokenFile = file("token", WEB_TOKEN);
  const original = { ...process.env };
  for (const name of Object.keys(original)) if (/^(AWS_|HOLDFAST_S3_)|_PROXY$/i.test(name)) delete process.env[name];
  const variables = {
    AWS_ENDPOINT_URL_S3: s3.endpoint,
    AWS_ENDPOINT_URL_STS: `http://127.0.0.1:${port}`,
    AWS_EC2_METADATA_SERVICE_ENDPOINT: `http://127.0.0.1:${port}`,
    AWS_CONTAINER_CREDENTIALS_FULL_URI: `http://127.0.0.1:${port}/container`,
    AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: file("authorization", "of-the-task"),
    AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile,
    AWS_ROLE_ARN: ROLE,
    AWS_SHARED_CREDENTIALS_FILE: file(
      "credentials",
      "[default]",
      "aws_access_key_id=stored",
      "aws_secret_access_key=secret",
    ),
    AWS_CONFIG_FILE: file(
      "config",
      ...["[profile assuming]", `role_arn=${ROLE}`, "source_profile=default"],
      ...["[profile web]", `role_arn=${ROLE}`, `web_identity_token_file=${tokenFile}`],
    ),
  };
  Object.assign(process.env, variables);
  context.after(() => {
    for (const name of [...Object.keys(variables), "HTTP_PROXY", "HTTPS_PROXY"]) delete process.env[name];
    Object.assign(process.env, original);
    rmSync(home, { recursive: true });
  });
  return { s3, issuer, port, file };
}

async function listBackups(variables: Record<string, string>): Promise<string> {
  const { stdout, stderr } = await startMain(["backup", "list", "s3://bucket"], variables).ended;
  return stdout + stderr;
}

/** Starts a proxy with a login, which connects to the loopback address whatever the host. */
async function startProxy(context: TestContext): Promise<{ url: string; targets: Set<string> }> {
  const targets = new Set<string>();
  const isAllowed = ({ headers }: IncomingMessage): boolean =>
    headers["proxy-authorization"] === `Basic ${btoa("user:p@ss")}`;
  const server = createServer((incoming, response) => {
    if (!isAllowed(incoming)) return void response.writeHead(407).end();
    const { hostname, port, pathname, search } = new URL(incoming.url as string);
    targets.add(hostname);
    const { method, headers } = incoming;
    incoming.pipe(
      request({ host: "127.0.0.1", port, path: pathname + search, method, headers, agent: false }, (answer) =>
        answer.pipe(response.writeHead(answer.statusCode as number, answer.headers)),
      ),
    );
  }).on("connect", (incoming, socket) => {
    if (!isAllowed(incoming)) return void socket.end("HTTP/1.1 407 Login required\r\n\r\n");
    const [host, port] = (incoming.url as string).split(":");
    targets.add(host);
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    pipeline(socket, connect(Number(port), "127.0.0.1"), socket, () => socket.destroy());
  });
  return { url: `http://user:p%40ss@127.0.0.1:${await listen(context, server)}`, targets };
}

test("a backup signs with the credentials of the source that is named", async (context) => {
  const { s3 } = await setUp(context);
  const cases: [Record<string, string>, string][] = [
    [{ ...KEYS, AWS_SESSION_TOKEN: "own", AWS_PROFILE: "web" }, "given own"],
    [{ ...KEYS, HOLDFAST_S3_CREDENTIALS: "environment" }, "given undefined"],
    [{ ...KEYS, HOLDFAST_S3_CREDENTIALS: "web-identity" }, "web-1 session"],
    [{ HOLDFAST_S3_CREDENTIALS: "container" }, "container-1 session"],
    [{ HOLDFAST_S3_CREDENTIALS: "instance" }, "instance-1 session"],
    [{ HOLDFAST_S3_CREDENTIALS: "profile" }, "stored undefined"],
    [{ AWS_PROFILE: "assuming" }, "assumed-1 session"],
    [{ AWS_PROFILE: "web" }, "web-1 session"],
  ];
  for (const [variables, signer] of cases) {
    const output = await listBackups(variables);
    assert.match(output, HAS_NO_BACKUPS);
    assert.doesNotMatch(output, /warn/i);
    assert.deepEqual([...new Set(s3.calls.splice(0).map(signerOf))], [signer]);
  }
});

test("missing credentials are named, and no other source is tried", async (context) => {
  const { s3, issuer } = await setUp(context);
  const cases: [Record<string, string>, RegExp][] = [
    [{}, /AWS_ACCESS_KEY_ID is not set.*HOLDFAST_S3_CREDENTIALS/s],
    [{ HOLDFAST_S3_CREDENTIALS: "any" }, /HOLDFAST_S3_CREDENTIALS=any is invalid: it must be one of/],
    [{ AWS_PROFILE: "absent" }, /profile gave no credentials.*absent/],
    [{ HOLDFAST_S3_CREDENTIALS: "web-identity", AWS_ROLE_ARN: "" }, /AWS_ROLE_ARN is not set/],
    [{ HOLDFAST_S3_CREDENTIALS: "container", AWS_CONTAINER_CREDENTIALS_FULL_URI: "" }, /task or pod has a role/],
    [{ HOLDFAST_S3_CREDENTIALS: "instance", AWS_EC2_METADATA_DISABLED: "true" }, /AWS_EC2_METADATA_DISABLED is true/],
  ];
  for (const [variables, expected] of cases) assert.match(await listBackups(variables), expected);
  assert.deepEqual(issuer.requests, []);
  issuer.refuses = true;
  const refused = await listBackups({ HOLDFAST_S3_CREDENTIALS: "web-identity" });
  assert.match(refused, /Not trusted \(AccessDenied, status 403\)/);
  assert.ok(!refused.includes(WEB_TOKEN));
  assert.deepEqual([issuer.requests, s3.calls], [["/"], []]);
});

test("a broker with a role uploads through a proxy, despite expired credentials and damage on the way", {
  skip: engine === "kafka" && "Apache Kafka needs a plugin for S3",
}, async (context) => {
  const { s3, issuer, port } = await setUp(context);
  const proxy = await startProxy(context);
  Object.assign(process.env, { HTTP_PROXY: proxy.url, AWS_ENDPOINT_URL_STS: `http://sts.localhost:${port}` });
  const damaged = new Set<string>();
  // A broker that reads a claim before it is repaired stops.
  const isClaim = (key: string): boolean => /\/(owners\/\d+|instance)$/.test(key);
  s3.checksMd5 = false;
  s3.intercept = (call) => {
    if (signerOf(call) !== `web-${issuer.generation} session`) call.fail(400, "ExpiredToken");
    else if (call.method === "PUT" && !isClaim(call.key) && !damaged.has(call.key)) {
      damaged.add(call.key);
      call.body[call.body.length >> 1] ^= 1;
    }
  };
  const cluster = await startCluster({
    brokers: 1,
    properties: {
      ...EAGER_TIERS,
      "remote.log.storage.manager.class.name": "io.aiven.kafka.tieredstorage.RemoteStorageManager",
      "rsm.config.storage.s3.endpoint.url": `http://s3.localhost:${s3.port}`,
      "rsm.config.storage.s3.bucket.name": "bucket",
      "rsm.config.storage.s3.region": "eu-west-1",
      "rsm.config.storage.aws.credentials.source": "web-identity",
    },
  });
  try {
    const archive = new Archive(cluster, await makeTopic(cluster, "archive:1:1", TIERED_TOPIC));
    issuer.generation++;
    await archive.write();
    await archive.untilOffloaded(cluster.brokers[0].plan.dataDir);
    await archive.verify();
  } finally {
    await cluster.stopNow();
  }
  assert.deepEqual([...proxy.targets], ["sts.localhost", "s3.localhost"]);
});

test("a backup reaches a virtual host with TLS through a proxy, and names what fails on the way", async (context) => {
  const { s3, file } = await setUp(context);
  const proxy = await startProxy(context);
  const authority = new CertificateAuthority("test");
  const { certificate: cert, key } = authority.issue("s3", ["bucket.s3.localhost"]);
  const variables = {
    ...KEYS,
    AWS_ENDPOINT_URL_S3: `https://s3.localhost:${await listen(context, createTlsServer({ cert, key }, s3.listener))}`,
    HOLDFAST_S3_PATH_STYLE: "false",
    HTTPS_PROXY: proxy.url,
    NODE_EXTRA_CA_CERTS: file("ca.pem", authority.certificate),
  };
  assert.match(await listBackups(variables), HAS_NO_BACKUPS);
  assert.deepEqual([...proxy.targets], ["bucket.s3.localhost"]);
  assert.match(await listBackups({ ...variables, NODE_EXTRA_CA_CERTS: "" }), /set NODE_EXTRA_CA_CERTS/);
  assert.match(await listBackups({ ...variables, HOLDFAST_S3_PATH_STYLE: "true" }), /certificate is for another name/);
  const refused = await listBackups({ ...variables, HTTPS_PROXY: proxy.url.replace("p%40ss", "mistyped") });
  assert.match(refused, /through the proxy 127\.0\.0\.1:\d+ of HTTPS_PROXY failed: .* status 407/);
  assert.ok(!refused.includes("mistyped"));
});

test("an OAuth issuer is reached through a proxy, with its own trust store", async (context) => {
  await setUp(context);
  const proxy = await startProxy(context);
  const authority = new CertificateAuthority("test");
  const { certificate: cert, key } = authority.issue("issuer", ["issuer.localhost"]);
  const issuer = createTlsServer({ cert, key }, (_, response) => response.end('{"access_token":"token"}'));
  const url = `https://issuer.localhost:${await listen(context, issuer)}`;
  const endpoint = { url, timeoutMs: 60_000, tls: { ca: authority.certificate } };
  process.env.HTTPS_PROXY = proxy.url;
  assert.equal((await requestToken(endpoint, { client: "app", userInfo: "app:secret", form: {} })).token, "token");
  assert.deepEqual([...proxy.targets], ["issuer.localhost"]);
  process.env.HTTPS_PROXY = proxy.url.replace("p%40ss", "mistyped");
  await assert.rejects(readDocument(endpoint), /\(through the proxy .* of HTTPS_PROXY\) responds with HTTP 407/);
});

test("a manifest that arrives late does not replace that of another backup", async (context) => {
  const s3 = await MockS3.start(context);
  const cluster = await startCluster({ brokers: 1 });
  context.after(() => cluster.stopNow());
  await makeTopic(cluster, "orders:1:1");
  const other = Buffer.from("the manifest of another backup");
  let manifest = "";
  s3.once(
    ({ method, key }) => method === "PUT" && key.includes("/backups/"),
    ({ key }) => {
      manifest = key;
      s3.objects.set(key, other);
    },
  );
  const command = ["backup", "create", "s3://bucket/late", "--bootstrap-server", cluster.bootstrapServers];
  const { code, stderr } = await startMain(command, { ...KEYS, AWS_ENDPOINT_URL_S3: s3.endpoint }).ended;
  assert.deepEqual([code, s3.objects.get(manifest)], [1, other], stderr);
  assert.match(stderr, /Another program changed s3:\/\/bucket\/late\/ in the meantime/);
});
