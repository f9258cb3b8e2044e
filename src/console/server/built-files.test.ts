import assert from "node:assert/strict";
import { test } from "node:test";
import { Hono } from "hono";
import { addPages } from "./built-files.ts";

test("the page for simulated brokers shows build instructions if its files have not been built", async () => {
  const app = new Hono();
  addPages(app, "/nowhere/");
  const response = await app.request("/tab/");
  assert.equal(response.status, 503);
  const text = await response.text();
  assert.match(text, /The simulated brokers are not built\./);
  assert.match(text, /npm start/);
  assert.match(text, /href="\/learn"/);
});
