import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { SignJWT } from "jose";
import type { Logger, SignedTokenRules } from "../../core/ports/index.ts";
import { readDocument, requestToken } from "./issuer-requests.ts";
import { KeySet } from "./key-set.ts";
import { checkSigned } from "./token-checks.ts";

const timeoutMs = 60_000;
const RULES = {
  ...{ issuer: "issuer", audiences: [], userClaim: "sub", clockSkewMs: 0, refreshMs: 3_600_000 },
  keys: { backoffMs: 1, maxBackoffMs: 0 },
} as unknown as SignedTokenRules;

async function serve(context: TestContext, listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  await once(server.listen(0, "127.0.0.1"), "listening");
  context.after(() => server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

// The expectations are those of Apache Kafka 4.3.1's OAuthBearerValidatorCallbackHandler.
test("a key verifies tokens unless it is meant for something else", async (context) => {
  const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const key = { ...publicKey.export({ format: "jwk" }), kid: "one" };
  const token = await new SignJWT({ iss: "issuer", sub: "shop" })
    .setProtectedHeader({ alg: "RS256", kid: "one" })
    .setIssuedAt()
    .setExpirationTime("1h")
    .sign(privateKey);
  const cases: [members: object, isAccepted: boolean][] = [
    [{}, true],
    [{ key_ops: ["sign", "verify"] }, true],
    [{ key_ops: ["verify", "verify", "wrapKey"] }, true],
    [{ alg: "RS512" }, true],
    [{ alg: "RSA", ext: "yes" }, true],
    [privateKey.export({ format: "jwk" }), true],
    [{ key_ops: ["sign"] }, false],
    [{ key_ops: [] }, false],
    [{ use: "enc" }, false],
    [{ kid: "two" }, false],
  ];
  const base = await serve(context, ({ url = "" }, response) =>
    response.end(JSON.stringify({ keys: [null, { kty: "new" }, { ...key, ...cases[Number(url.slice(1))][0] }] })),
  );
  const warnings: string[] = [];
  const logger = { info: () => undefined, warn: (text: string) => warnings.push(text) } as unknown as Logger;
  await Promise.all(
    cases.map(async ([members, isAccepted], index) => {
      const keys = new KeySet({ url: `${base}/${index}`, timeoutMs }, RULES, logger);
      assert.equal(await keys.ready, null);
      assert.equal("user" in (await checkSigned(token, RULES, keys)), isAccepted, JSON.stringify(members));
    }),
  );
  assert.deepEqual(warnings, ["The key set contains a private key, so anyone who can read it can issue tokens."]);
});

test("redirects are followed, but not to files, forever, or with a secret to another server", async (context) => {
  const methods: unknown[] = [];
  const other = await serve(context, ({ method }, response) => response.end(String(methods.push(method))));
  const targets: Record<string, string> = { other, loop: "loop", file: "file:///keys.json", invalid: "http://[" };
  const base = await serve(context, ({ url = "", headers }, response) => {
    const [, status, name] = url.split("/");
    if (name === "end") response.end(JSON.stringify({ access_token: headers.authorization?.slice(6) ?? "none" }));
    else response.writeHead(Number(status), { Location: targets[name] ?? "end" }).end();
  });
  const read = (path: string) => readDocument({ url: `${base}/${path}`, timeoutMs });
  const request = (path: string) =>
    requestToken({ url: `${base}/${path}`, timeoutMs }, { client: "a", userInfo: "a:b", form: {} });
  for (const status of [300, 301, 302, 303, 307, 308]) {
    assert.match(await read(`${status}/start`), /none/);
    assert.equal((await request(`${status}/start`)).token, btoa("a:b"));
  }
  assert.equal(await read("302/other"), "1");
  await assert.rejects(read("302/loop"), /redirects more than 20 times/);
  await assert.rejects(read("302/file"), /redirects to file:\S+, but only HTTP and HTTPS are followed/);
  await assert.rejects(read("302/invalid"), /redirects to an invalid URL/);
  await assert.rejects(request("307/other"), /credentials are sent only to the configured server/);
  assert.deepEqual(methods, ["GET"]);
});
