import assert from "node:assert/strict";
import { test } from "node:test";
import { Hono } from "hono";
import { guard } from "./guard.ts";
import { oneTimeUrl } from "./token-secrets.ts";

test("each plain-text refusal has a code", async () => {
  const app = new Hono().use(guard({ host: "localhost", token: "secret" }));
  const refusal = async (headers: Record<string, string>) => {
    const response = await app.request("/api/status", { method: "POST", headers: { host: "localhost", ...headers } });
    return `${response.status} ${response.headers.get("Holdfast-Error-Code")}`;
  };
  assert.equal(await refusal({ host: "other.example" }), "403 WRONG_HOST");
  assert.equal(await refusal({ origin: "http://other.example" }), "403 CROSS_SITE");
  assert.equal(await refusal({ "sec-fetch-site": "cross-site" }), "403 CROSS_SITE");
  assert.equal(await refusal({}), "401 TOKEN_REQUIRED");
  assert.equal(await refusal({ authorization: "Bearer secret" }), "415 INVALID_REQUEST");
});

const LOGIN = "http://localhost:9080/login?token=the-token";

async function visit(address: string, headers: Record<string, string> = {}): Promise<Response> {
  const app = new Hono()
    .use(guard({ host: "localhost", token: "the-token" }))
    .get("*", (context) => context.text("ok"));
  return app.request(address, { headers: { host: "localhost:9080", ...headers } });
}

test("the cookie, which other ports get too, opens pages but gives no data without the page's key", async () => {
  const { headers } = await visit(LOGIN);
  const cookie = String(headers.get("set-cookie")).split(";")[0];
  const [secret, key] = [cookie.split("=")[1], String(headers.get("location")).split("#key=")[1]];
  assert.equal((await visit("/topics/api", { cookie })).status, 200);
  assert.equal((await visit(`/login?token=${secret}`)).status, 401);
  for (const path of ["/api/topics", "/%61pi/topics", "/scratch/api/events", "/clusters/a/api/topics"]) {
    const attempts = [
      visit(path, { cookie }),
      visit(path, { cookie, "Holdfast-Page-Key": secret, authorization: `Bearer ${secret}` }),
      visit(path, { "Holdfast-Page-Key": key }),
      visit(path, { cookie, "Holdfast-Page-Key": `another.${key}` }),
      visit(`${path}?pageKey=${key}`, { cookie }),
    ];
    assert.equal((await Promise.all(attempts)).map(({ status }) => status).join(), "401,401,401,200,200", path);
  }
});

test("the address for a browser's arguments lacks the token, works once, and cannot be prolonged", async () => {
  const address = oneTimeUrl(LOGIN);
  assert.doesNotMatch(address, /the-token/);
  assert.equal((await visit(address.replace("ticket=", "ticket=9"))).status, 401);
  assert.equal((await visit(oneTimeUrl(`${LOGIN}-of-another`))).status, 401);
  assert.equal((await visit(address)).status, 303);
  assert.match(await (await visit(address)).text(), /^This link has expired or was already used/);
  assert.equal(oneTimeUrl("http://localhost:9080/"), "http://localhost:9080/");
});
