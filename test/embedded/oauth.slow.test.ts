import assert from "node:assert/strict";
import { createHmac, generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { pathToFileURL } from "node:url";
import { SignJWT } from "jose";
import { deleteUser, setPassword } from "../../src/admin/access/users.ts";
import { Admin } from "../../src/admin/admin.ts";
import { BrokerLink } from "../../src/admin/client/broker-link.ts";
import type { ClientRuntime } from "../../src/admin/client/client-runtime.ts";
import { securedRuntime } from "../../src/admin/client/client-security.ts";
import { ownRegistry } from "../../src/admin/registry/own-registry.ts";
import type { RegistryAccess } from "../../src/admin/registry/registry-access.ts";
import { RegistryHttp } from "../../src/admin/registry/registry-http.ts";
import { CertificateAuthority } from "../../src/cluster/security/certificates.ts";
import { oauthBrokerProperties } from "../../src/cluster/security/oauth-clients.ts";
import { TokenIssuer } from "../../src/cluster/security/token-issuer.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { type ClientSettings, Holdfast, type TokenOptions } from "../../src/index.ts";
import { until } from "../support/cluster.ts";
import { startOidcProvider } from "../support/oidc-provider.ts";
import { unlessAllVariants } from "../support/variants.ts";

const PACKAGE = "org.apache.kafka.common.security.oauthbearer";
const MODULE = `${PACKAGE}.OAuthBearerLoginModule required`;
const TOKEN_URL = "sasl.oauthbearer.token.endpoint.url";
const INVALID = /failed: \{"status":"invalid_token"\}/;
const LIMIT_MS = 60_000;
type Settings = Readonly<Record<string, string>>;

let folder: string;
let cluster: Holdfast;
let files = 0;

before(async () => {
  folder = await mkdtemp(join(tmpdir(), "holdfast-oauth-"));
  cluster = await Holdfast.start({
    ...{ brokers: 1, topics: ["orders", "payroll"], properties: { "holdfast.audit.log": join(folder, "audit") } },
    secure: { oauth: true, users: { shop: "s:e c%ret" }, acls: [{ user: "shop", operation: "read", topic: "orders" }] },
  });
});
after(async () => {
  await cluster.stop();
  await rm(folder, { recursive: true, force: true });
});

async function fileWith(text: string): Promise<string> {
  const path = join(folder, `file-${files++}`);
  await writeFile(path, text);
  return path;
}

/** Returns the runtime of the cluster's admin, with these changes to its settings. */
function runtimeWith(changes: Settings, on = cluster): ClientRuntime {
  return securedRuntime(new Map(Object.entries({ ...on.clientSettings?.java, ...changes })), "test");
}

function connect(runtime: ClientRuntime, on = cluster): Promise<BrokerLink> {
  return BrokerLink.open(on.broker(1), LIMIT_MS, undefined, runtime);
}

/** Logs in on a new connection, and returns the topics that it sees. */
async function topicsFor(runtime: ClientRuntime, on = cluster): Promise<string> {
  const link = await connect(runtime, on);
  try {
    const { topics } = await link.call(Apis.Metadata, { topics: null }, LIMIT_MS);
    return topics
      .map(({ name }) => name)
      .filter((name) => !name?.startsWith("_"))
      .sort()
      .join();
  } finally {
    link.close();
  }
}

async function withToken(token: string, on = cluster): Promise<string> {
  const url = pathToFileURL(await fileWith(`\ufeff${token}\r\n`)).href;
  return topicsFor(
    runtimeWith({ "sasl.mechanism": "OAUTHBEARER", "sasl.jaas.config": `${MODULE};`, [TOKEN_URL]: url }, on),
    on,
  );
}

/** Starts a secured broker without an issuer, whose client listeners offer OAUTHBEARER. */
function startBroker(properties: Settings, brokers = 1): Promise<Holdfast> {
  const mechanisms = { "sasl.enabled.mechanisms": "SCRAM-SHA-512,PLAIN,OAUTHBEARER" };
  return Holdfast.start({ brokers, secure: true, topics: ["orders"], properties: { ...mechanisms, ...properties } });
}

test("a token's subject has the rights of that user, in Java's and librdkafka's settings", async () => {
  const { java, librdkafka } = await cluster.login({ user: "shop" });
  for (const settings of [java, librdkafka, { ...java, "sasl.oauthbearer.header.urlencode": "true" }])
    assert.equal(await topicsFor(securedRuntime(new Map(Object.entries(settings)), "test")), "orders");
  assert.equal(await withToken(await cluster.token()), "orders,payroll");
  assert.equal(await withToken(await cluster.token({ user: "stranger" })), "");
});

test("every kind of invalid token is rejected, and the audit log has the reason but not the token", async () => {
  const now = Math.floor(Date.now() / 1000);
  const specs: [TokenOptions, string][] = [
    [{ problem: "expired-token" }, "it has expired"],
    [{ claims: { iat: now - 9, exp: now - 1 } }, "it has expired"],
    [{ problem: "future-token" }, "it is not valid yet"],
    [{ problem: "wrong-audience" }, "its audience is not"],
    [{ problem: "wrong-issuer" }, "its issuer is not"],
    [{ problem: "unknown-key" }, "none of the issuer's known keys"],
    [{ problem: "wrong-signature" }, "its signature is wrong"],
    [{ problem: "unsigned-token" }, "it is not signed with"],
    ...["exp", "iat", "iss", "aud"].map((name): [TokenOptions, string] => [
      { claims: { [name]: null } },
      `it has no claim ${name}`,
    ]),
    ...[null, "", 7].map((sub): [TokenOptions, string] => [{ claims: { sub } }, "its claim sub is not a name"]),
    [{ claims: { exp: "never" } }, "its claim exp is invalid"],
    [{ claims: { iat: now + 9000 } }, "it expires before it was issued"],
  ];
  const cases = await Promise.all(specs.map(async ([spec, reason]) => [await cluster.token(spec), reason]));
  const [header, payload, signature] = (await cluster.token()).split(".");
  const encode = (value: object) => Buffer.from(JSON.stringify(value)).toString("base64url");
  const [key] = ((await (await fetch(cluster.clientSettings?.oauth?.jwksUrl ?? "")).json()) as { keys: object[] }).keys;
  const symmetric = `${encode({ ...key, alg: "HS256" })}.${payload}`;
  cases.push(
    [
      `${symmetric}.${createHmac("sha256", JSON.stringify(key)).update(symmetric).digest("base64url")}`,
      "it is not signed with",
    ],
    [`${header}.${encode({ sub: "admin" })}.${signature}`, "its signature is wrong"],
    ["an-opaque-token", "it is not a signed JSON Web Token"],
  );
  await Promise.all(cases.map(([token, reason]) => assert.rejects(withToken(token), INVALID, reason)));
  let failures: string[] = [];
  await until("the audit log has all failures", LIMIT_MS, async () => {
    failures = (await readFile(join(folder, "audit"), "utf8"))
      .split("\n")
      .filter((line) => line.includes("token is rejected"));
    return failures.length >= cases.length;
  });
  for (const [token, reason] of cases) {
    const count = (texts: string[]) => texts.filter((text) => text.includes(reason)).length;
    assert.equal(count(failures), count(cases.map(([, each]) => each)), reason);
    for (const part of token.split(".").filter(Boolean)) assert.ok(!failures.join().includes(part));
  }
});

test("the issuer rejects a wrong secret, and accepts a user who was created later", async () => {
  const { java } = await cluster.login({ problem: "wrong-password" });
  await assert.rejects(topicsFor(runtimeWith(java)), /issued no token for admin: HTTP 401 \(invalid_client\)/);
  const link = await connect(runtimeWith({}));
  await setPassword(link, "late", "secret", "SCRAM-SHA-512");
  link.close();
  assert.equal(
    await topicsFor(runtimeWith({ "sasl.jaas.config": `${MODULE} clientId="late" clientSecret="secret";` })),
    "",
  );
});

test("the audit log reports a wrong client secret, not a SCRAM login", async () => {
  const settings = { "sasl.jaas.config": `${MODULE} clientId="shop" clientSecret="mistyped";` };
  await assert.rejects(topicsFor(runtimeWith(settings)), /invalid_client/);
  let failures: { mechanism: string; reason: string }[] = [];
  await until("the audit log has the failure", LIMIT_MS, async () => {
    const lines = (await readFile(join(folder, "audit"), "utf8")).split("\n");
    failures = lines.filter((line) => /login-failed.*User:shop.*}$/.test(line)).map((line) => JSON.parse(line));
    return failures.length > 0;
  });
  assert.deepEqual(
    failures.map(({ mechanism, reason }) => [mechanism, reason]),
    [["client_credentials", "the token issuer was given a wrong OAuth client id or client secret"]],
  );
});

test("a deleted user and a replaced password get no token, whichever brokers respond", async () => {
  const users = { gone: "a", changed: "b", kept: "c" };
  await using own = await Holdfast.start({ secure: { oauth: true, users } });
  const generated = (await own.login({ user: "gone", lifetimeSeconds: 60 })).oauth?.clientSecret ?? "";
  const statusOf = async ([client_id, client_secret]: readonly string[]): Promise<number> => {
    const body = new URLSearchParams({ grant_type: "client_credentials", client_id, client_secret });
    return (await fetch(own.clientSettings?.oauth?.tokenUrl ?? "", { method: "POST", body })).status;
  };
  const logins = [["gone", generated], ...Object.entries(users)];
  const statuses = () => Promise.all(logins.map(statusOf));
  assert.deepEqual(await statuses(), [200, 200, 200, 200]);
  const admin = await Admin.connect(own.bootstrapServers, "test", undefined, runtimeWith({}, own));
  await deleteUser(admin, "gone");
  await setPassword(await admin.anyWithController(), "changed", "new", "SCRAM-SHA-512");
  admin.close();
  // This waits until all brokers have applied the earlier changes too.
  await own.createAcl({ user: "kept", operation: "read", topic: "orders" });
  await own.broker(1).pause();
  assert.deepEqual(await statuses(), [401, 401, 401, 200]);
  assert.equal(await statusOf(["changed", "new"]), 200);
  for (const id of [1, 2, 3]) await own.broker(id).kill();
  assert.deepEqual(await statuses(), [401, 401, 401, 200]);
});

test("while the issuer is down, known keys and cached tokens work, and a new key works after it has returned", async () => {
  const [cached, old] = [runtimeWith({}), await cluster.token()];
  await topicsFor(cached);
  const down = await cluster.fault({ type: "issuer-down" });
  await cluster.rotateIssuerKey({ retire: true });
  const rotated = await cluster.token();
  await assert.rejects(withToken(rotated), INVALID);
  await assert.rejects(topicsFor(runtimeWith({})), /OAuth server at \S+ is not responding/);
  assert.deepEqual([await withToken(old), await topicsFor(cached)], ["orders,payroll", "orders,payroll"]);
  await down.heal();
  await withToken(rotated);
  await assert.rejects(topicsFor(cached), INVALID, "the key is retired");
  assert.equal(await topicsFor(cached), "orders,payroll", "the client has replaced its token");
});

test("a slow issuer runs into the client's timeout", async () => {
  await using _ = await cluster.fault({ type: "slow-issuer", ms: 3_600_000 });
  const impatient = runtimeWith({ "sasl.login.connect.timeout.ms": "25", "sasl.login.read.timeout.ms": "25" });
  await assert.rejects(topicsFor(impatient), /no response within 0.05 s/);
});

test("tokens stay valid across skipped time and a restore, which works while the issuer is down", async () => {
  const [token, snapshot] = [await cluster.token(), await cluster.snapshot()];
  await cluster.advance({ days: 30 });
  await withToken(token);
  await topicsFor(runtimeWith({}));
  await cluster.fault({ type: "issuer-down" });
  await cluster.restore(snapshot);
  await withToken(token);
  await assert.rejects(topicsFor(runtimeWith({})), /is not responding/);
  await cluster.healAll();
  await using copy = await Holdfast.start({ from: snapshot });
  assert.notEqual(copy.clientSettings?.oauth?.issuer, cluster.clientSettings?.oauth?.issuer);
  assert.equal(await topicsFor(runtimeWith((await copy.login({ user: "shop" })).java, copy), copy), "orders");
});

test("a connection ends when its token expires, unless it gets a new one", { skip: unlessAllVariants }, async () => {
  const url = pathToFileURL(await fileWith(await cluster.token({ lifetimeSeconds: 8 }))).href;
  const renewing = runtimeWith((await cluster.login({ lifetimeSeconds: 8 })).java);
  const [fixed, renewed] = await Promise.all([connect(runtimeWith({ [TOKEN_URL]: url })), connect(renewing)]);
  const first = await renewing.currentToken?.();
  const ask = (link: BrokerLink) => link.call(Apis.Metadata, { topics: [] }, LIMIT_MS);
  const { exp } = JSON.parse(Buffer.from(first?.split(".")[1] ?? "", "base64url").toString());
  await until("both first tokens have expired", LIMIT_MS, async () => Date.now() > exp * 1000);
  await assert.rejects(ask(fixed), INVALID);
  await ask(renewed);
  renewed.close();
});

test("the schema registry accepts the brokers' tokens", async () => {
  const subjectsFor = ({ java }: ClientSettings) =>
    new RegistryHttp(ownRegistry([cluster.registryUrl], runtimeWith(java)) as RegistryAccess).request(
      "subjects",
      "/subjects",
    );
  assert.deepEqual(await subjectsFor(await cluster.login()), []);
  await assert.rejects(
    subjectsFor(await cluster.login({ problem: "wrong-audience" })),
    /HTTP 401 \(The bearer token is invalid/,
  );
});

test("invalid options and settings are rejected with the remedy", async () => {
  await assert.rejects(
    cluster.token({ lifetimeSeconds: 0 }),
    /`lifetimeSeconds` is 0, but must be a whole number from 1/,
  );
  await assert.rejects(cluster.login({ problem: "old" as "expired-token" }), /expired-token/);
  await using plain = await Holdfast.start({ brokers: 1 });
  for (const call of [plain.token(), plain.rotateIssuerKey(), plain.fault({ type: "issuer-down" })])
    await assert.rejects(call, /requires a token issuer. Pass `secure: "oauth"`/);
  for (const [name, value, error] of [
    [TOKEN_URL, "", /token.endpoint.url: OAUTHBEARER needs it/],
    [TOKEN_URL, "https://a:canary@127.0.0.1/token", /^(?!.*canary).*without a user name or password/],
    ["sasl.jaas.config", `${MODULE} clientId="a";`, /needs clientId and clientSecret/],
    ["sasl.jaas.config", `${MODULE} extension_auth="a";`, /the extension auth must/],
    ["sasl.login.callback.handler.class", "example.Handler", /Java classes are not supported/],
    ["sasl.login.read.timeout.ms", "soon", /sasl.login.read.timeout.ms: /],
  ] as const)
    assert.throws(() => runtimeWith({ [name]: value }), error);
});

test("a broker does not start without keys or an expected issuer", async () => {
  const keys = { "sasl.oauthbearer.jwks.endpoint.url": pathToFileURL(await fileWith("canary")).href };
  await assert.rejects(startBroker({}), /jwks.endpoint.url.*OAUTHBEARER needs it/);
  await assert.rejects(startBroker(keys), /expected.issuer.*OAUTHBEARER needs it/);
  const rest = { "sasl.oauthbearer.expected.issuer": "a", "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms": "0" };
  await assert.rejects(startBroker({ ...keys, ...rest }), /^(?!.*canary).*does not contain a JSON Web Key Set/s);
});

test("keys come from a file or over HTTPS, and are refreshed in the background", async (context) => {
  const { publicKey, privateKey } = generateKeyPairSync("ed25519");
  const published = JSON.stringify({ keys: [publicKey.export({ format: "jwk" })] });
  const path = await fileWith(published);
  const authority = new CertificateAuthority("Issuer CA");
  const { key, certificate: cert } = authority.issue("issuer", ["127.0.0.1"]);
  const server = createServer({ key, cert }, async (_, response) => response.end(await readFile(path)));
  await once(server.listen(0, "127.0.0.1"), "listening");
  context.after(() => server.close());
  const trust = `${MODULE} ssl.truststore.location=${JSON.stringify(await fileWith(authority.certificate))};`;
  const sign = (claims: object) =>
    new SignJWT({ iss: "a", name: "admin", ...claims })
      .setProtectedHeader({ alg: "EdDSA" })
      .setIssuedAt()
      .setExpirationTime("1h")
      .sign(privateKey);
  for (const url of [pathToFileURL(path).href, `https://127.0.0.1:${(server.address() as AddressInfo).port}/keys`]) {
    await writeFile(path, published);
    await using broker = await startBroker({
      ...{ "sasl.oauthbearer.jwks.endpoint.url": url, "sasl.oauthbearer.jwks.endpoint.refresh.ms": "1" },
      ...{ "sasl.oauthbearer.expected.issuer": "a", "sasl.oauthbearer.sub.claim.name": "name" },
      "listener.name.sasl_ssl.oauthbearer.sasl.jaas.config": trust,
    });
    assert.equal(await withToken(await sign({}), broker), "orders");
    await assert.rejects(withToken(await sign({ aud: "kafka" }), broker), INVALID, "no audience is expected");
    await writeFile(path, '{"keys":[]}');
    const isRejected = async () =>
      withToken(await sign({}), broker).then(
        () => false,
        (error) => INVALID.test(error.message),
      );
    await until("the removed key is rejected", LIMIT_MS, isRejected);
  }
});

test("unsigned tokens log in only with Kafka's class for them", async () => {
  await using broker = await startBroker({
    "sasl.server.callback.handler.class": `${PACKAGE}.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler`,
    "listener.name.sasl_ssl.oauthbearer.sasl.jaas.config": `${MODULE} unsecuredValidatorRequiredScope="kafka";`,
  });
  const claiming = (options: string, on: Holdfast) => {
    const jaas = `${MODULE} unsecuredLoginStringClaim_sub="admin" ${options};`;
    return topicsFor(
      runtimeWith({ "sasl.mechanism": "OAUTHBEARER", "sasl.jaas.config": jaas, [TOKEN_URL]: "" }, on),
      on,
    );
  };
  const scope = 'unsecuredLoginListClaim_scope="|mail|kafka"';
  assert.equal(await claiming(scope, broker), "orders");
  await assert.rejects(claiming("", broker), INVALID);
  await assert.rejects(claiming(scope, cluster), INVALID);
});

test("brokers and controllers log in to each other with tokens, which they renew", {
  skip: unlessAllVariants,
}, async (context) => {
  const issuer = await TokenIssuer.start();
  context.after(() => issuer.close());
  await using brokers = await startBroker(
    {
      ...oauthBrokerProperties(issuer.url, ["SASL_SSL", "CONTROLLER"]),
      "listener.name.controller.sasl.enabled.mechanisms": "OAUTHBEARER",
      ...{ "sasl.mechanism.inter.broker.protocol": "OAUTHBEARER", "sasl.mechanism.controller.protocol": "OAUTHBEARER" },
      ...{ [TOKEN_URL]: `${issuer.url}/token`, "sasl.oauthbearer.client.credentials.client.id": "broker" },
      "sasl.oauthbearer.client.credentials.client.secret": issuer.addClient({ user: "broker", lifetimeSeconds: 4 }),
    },
    3,
  );
  const end = Date.now() + 10_000;
  while (Date.now() < end) await brokers.produce("orders", ["tea"]);
  await brokers.broker(2).restart();
  await brokers.healAll();
});

test("our client gets tokens from oidc-provider with a secret or a signed assertion", {
  skip: unlessAllVariants,
}, async (context) => {
  const { settings, signerKey, close } = await startOidcProvider();
  context.after(close);
  await using broker = await startBroker({
    ...{ "sasl.oauthbearer.jwks.endpoint.url": settings.jwksUrl, "sasl.oauthbearer.expected.issuer": settings.issuer },
    ...{
      "sasl.oauthbearer.expected.audience": `other,${settings.audience}`,
      "super.users": "User:broker;User:admin;User:signer",
    },
  });
  const claims = { aud: settings.issuer, iss: "signer", sub: "signer", "jti.include": "true" };
  for (const credentials of [
    { "sasl.jaas.config": `${MODULE} clientId="admin" clientSecret="${settings.clientSecret}" scope="kafka";` },
    {
      ...{ "sasl.jaas.config": `${MODULE};`, "sasl.oauthbearer.assertion.algorithm": "ES256" },
      "sasl.oauthbearer.assertion.private.key.file": await fileWith(signerKey),
      ...Object.fromEntries(
        Object.entries(claims).map(([name, value]) => [`sasl.oauthbearer.assertion.claim.${name}`, value]),
      ),
    },
  ] as Settings[]) {
    const login = { "sasl.mechanism": "OAUTHBEARER", [TOKEN_URL]: settings.tokenUrl, ...credentials };
    assert.equal(await topicsFor(runtimeWith(login, broker), broker), "orders");
  }
});
