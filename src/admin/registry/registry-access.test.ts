import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { CertificateAuthority } from "../../cluster/security/certificates.ts";
import { mockService, ok } from "../../console/server/mock-service.test.support.ts";
import { registryAccess } from "./registry-access.ts";
import { RegistryHttp } from "./registry-http.ts";
import { SchemaRegistry } from "./schema-registry.ts";

async function serve(t: TestContext, ...how: Parameters<typeof mockService>): Promise<URL> {
  const { url, close } = await mockService(...how);
  t.after(close);
  return url;
}

function client(urls: readonly URL[], properties: Record<string, string> = {}): RegistryHttp {
  return new RegistryHttp(registryAccess(urls, new Map(Object.entries(properties)), "client.properties"));
}

const subjectsOf = (http: RegistryHttp) => http.request("subjects", "/subjects");

test("a password or bearer token from the client properties is sent but never shown", async (t) => {
  const url = await serve(t, ({ headers }) => ok([headers.authorization, headers["target-sr-cluster"]]));
  const basic = client([url], { "schema.registry.basic.auth.user.info": "a:b" });
  assert.deepEqual(await subjectsOf(basic), ["Basic YTpi", null]);
  assert.deepEqual(basic.curlLogin, ["--user", "USER"]);
  const bearer = client([url], { "bearer.auth.token": "canary", "bearer.auth.logical.cluster": "lsrc-1" });
  assert.deepEqual(await subjectsOf(bearer), ["Bearer canary", "lsrc-1"]);
  assert.deepEqual(bearer.curlLogin, ["--oauth2-bearer", "TOKEN", "--header", "target-sr-cluster: lsrc-1"]);
});

test("a token from an OAuth server is used until it expires", async (t) => {
  const url = await serve(t, ({ headers }) => ok(headers.authorization));
  let issued = 0;
  const issuer = await serve(t, ({ headers, body }) =>
    headers.authorization === "Basic YTpi" && body === "grant_type=client_credentials&scope=schemas"
      ? ok({ access_token: `token-${++issued}`, expires_in: issued === 1 ? 0 : 3600 })
      : { status: 401, answer: { error: "invalid_client" } },
  );
  const withSecret = (secret: string) =>
    client([url], {
      "bearer.auth.issuer.endpoint.url": issuer.href,
      "bearer.auth.client.id": "a",
      "bearer.auth.client.secret": secret,
      "bearer.auth.scope": "schemas",
    });
  const http = withSecret("b");
  for (const token of [1, 2, 2]) assert.equal(await subjectsOf(http), `Bearer token-${token}`);
  await assert.rejects(subjectsOf(withSecret("wrong")), /issued no token for a: HTTP 401 \(invalid_client\)/);
});

test("a registry that uses mutual TLS with a private CA is reachable only with the client certificate", async (t) => {
  const authority = new CertificateAuthority("Test CA");
  const [server, own] = ["registry", "console"].map((name) => authority.issue(name, ["127.0.0.1"]));
  const tls = { cert: server.certificate, key: server.key, ca: authority.certificate, requestCert: true };
  const url = await serve(t, ({ body }) => ok(body), tls);
  const trust = { "schema.registry.ssl.truststore.certificates": authority.certificate };
  await assert.rejects(subjectsOf(client([url], trust)), /is not responding/);
  const http = client([url], {
    ...trust,
    "schema.registry.ssl.keystore.key": own.key,
    "schema.registry.ssl.keystore.certificate.chain": own.certificate,
  });
  assert.equal(await http.request("a schema", "/subjects/a", "POST", { schema: "a" }), '{"schema":"a"}');
});

test("the client fails over to a working server and keeps using it", async (t) => {
  let failures = 0;
  const failing = await serve(t, () => ({ status: 500, answer: { message: `failure ${++failures}` } }));
  const working = await serve(t, () => ok(["orders"]));
  // A server without TLS fails the handshake, so it does not respond at this address.
  const down = new URL(failing.href.replace("http:", "https:"));
  const http = client([down, failing, working]);
  for (let i = 0; i < 2; i++) assert.deepEqual(await subjectsOf(http), ["orders"]);
  assert.deepEqual([failures, http.shownUrl], [1, working.origin]);
  await assert.rejects(subjectsOf(client([down, failing])), /HTTP 500 \(failure 2\)/);
});

test("an invalid setting is rejected with an error that explains the problem", () => {
  for (const [name, value, message] of [
    ["bearer.auth.issuer.endpoint.url", "login", /must be an http or https address, not "login"/],
    ["bearer.auth.issuer.endpoint.url", "https://login.example", /needs bearer.auth.client.id/],
    ["bearer.auth.token", "a\nb", /only printable ASCII/],
    ["schema.registry.ssl.keystore.key", "a", /client.properties: schema.registry.ssl.keystore.certificate.chain: /],
  ] as const)
    assert.throws(() => client([], { [name]: value }), message);
});

test("a registry's redirects are followed", async (t) => {
  const url = await serve(t, ({ line }) =>
    line.startsWith("GET /moved/")
      ? ok({ id: 7, schema: '"int"' })
      : { status: 307, answer: {}, headers: { Location: `/moved${line.slice("GET ".length)}` } },
  );
  const bytes = await new SchemaRegistry(url).encode({ subject: "s", version: "latest" }, "1");
  assert.deepEqual([...bytes], [0, 0, 0, 0, 7, 2]);
});
