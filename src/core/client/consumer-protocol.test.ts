import assert from "node:assert/strict";
import { test } from "node:test";
import { ConsumerProtocolSubscription } from "../protocol/consumer-protocol/subscription.ts";
import { encodePrefixed } from "../protocol/coordinator-record.ts";
import { decodeAssignment, decodeSubscription, encodeAssignment, encodeSubscription } from "./consumer-protocol.ts";

const OWNED = [
  { topic: "orders", partition: 0 },
  { topic: "orders", partition: 3 },
  { topic: "payments", partition: 1 },
];

test("subscriptions and assignments round-trip through encoding and decoding", () => {
  const subscription = { topics: ["orders", "payments"], owned: OWNED, generation: 7 };
  assert.deepEqual(decodeSubscription(encodeSubscription(subscription)), subscription);
  assert.deepEqual(decodeAssignment(encodeAssignment(OWNED, Uint8Array.of(1, 2))), OWNED);
});

test("the subscription of an old client has no owned partitions", () => {
  const old = encodePrefixed(0, ConsumerProtocolSubscription, 0, { topics: ["orders"] });
  assert.deepEqual(decodeSubscription(old), { topics: ["orders"], owned: [], generation: -1 });
});

test("a subscription with a newer, unknown version can be decoded", () => {
  const newer = encodePrefixed(9, ConsumerProtocolSubscription, 3, {
    topics: ["orders"],
    generationId: 4,
    rackId: "a",
  });
  assert.deepEqual(decodeSubscription(newer), { topics: ["orders"], owned: [], generation: 4 });
});

test("missing member metadata and assignments are decoded as empty", () => {
  const none = new Uint8Array(0);
  assert.deepEqual(decodeSubscription(none), { topics: [], owned: [], generation: -1 });
  assert.deepEqual(decodeAssignment(none), []);
});
