import assert from "node:assert/strict";
import { test } from "node:test";
import { Hono } from "hono";
import { guard } from "./guard.ts";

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
