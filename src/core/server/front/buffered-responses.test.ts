import assert from "node:assert/strict";
import { test } from "node:test";
import { brokerConfigOf } from "../../config/testing/broker-config.js";
import { BufferedResponses, maxBufferedResponseBytes } from "./buffered-responses.js";

const MB = 1048576;

test("above half the memory limit, fetches shrink the most for clients that do not read responses", () => {
  const buffered = new BufferedResponses(256 * MB);
  assert.ok(buffered.maxFetchBytes(0, 0) >= 55 * MB);
  buffered.bytes = 150 * MB;
  assert.equal(buffered.maxFetchBytes(0, 0), MB / 2);
  assert.equal(buffered.maxFetchBytes(0, 4 * MB), 8 * MB);
  assert.equal(buffered.maxFetchBytes(0, 100 * MB), 106 * MB, "never above the bound");
  assert.equal(buffered.maxFetchBytes(100 * MB, 0), 206 * MB, "its own bytes do not count against a fetch");
});

test("clients that do not read responses leave room for others, but still get one batch per fetch", () => {
  const buffered = new BufferedResponses(256 * MB);
  for (let i = 0; i < 1000; i++) buffered.bytes += Math.min(50 * MB, buffered.maxFetchBytes(0, 0));
  assert.ok(buffered.bytes < 193 * MB);
  assert.equal(buffered.maxFetchBytes(0, 0), 1);
  assert.ok(buffered.maxFetchBytes(0, MB) >= 2 * MB);
  buffered.bytes = 300 * MB;
  assert.equal(buffered.maxFetchBytes(0, 50 * MB), 1);
});

test("the memory limit's former config name is accepted, but the current name takes precedence", () => {
  const name = "holdfast.buffered.responses.max.bytes";
  const earlierName = "holdfast.unread.answers.max.bytes";
  const boundOf = (properties: Record<string, string>) => maxBufferedResponseBytes(brokerConfigOf(properties));
  assert.equal(boundOf({}), 256 * MB);
  assert.equal(boundOf({ [name]: "2000000" }), 2_000_000);
  assert.equal(boundOf({ [earlierName]: "3000000" }), 3_000_000);
  assert.equal(boundOf({ [name]: "2000000", [earlierName]: "3000000" }), 2_000_000);
});
