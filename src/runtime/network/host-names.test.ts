import assert from "node:assert/strict";
import type { LookupFunction } from "node:net";
import { test } from "node:test";
import { HostNames } from "./host-names.js";

function withNameServer() {
  const pending: Parameters<LookupFunction>[2][] = [];
  const names = new HostNames((_host, _options, callback) => void pending.push(callback));
  const addressOf = (host: string) =>
    new Promise((resolve) => names.lookup(host, {}, (error, address) => resolve(error?.message ?? address)));
  return { pending, names, addressOf };
}

test("connections to a host share a lookup that is under way, and later ones see a new address", async () => {
  const { pending, addressOf } = withNameServer();
  const first = [addressOf("a"), addressOf("a"), addressOf("b")];
  assert.equal(pending.length, 2);
  pending[1](new Error("no b"), "");
  pending[0](null, "10.0.0.1", 4);
  assert.deepEqual(await Promise.all(first), ["10.0.0.1", "10.0.0.1", "no b"]);
  const later = addressOf("a");
  pending[2](null, "10.0.0.2", 4);
  assert.equal(await later, "10.0.0.2");
});

test("a stopping node looks up only the hosts whose address it has never had", async () => {
  const { pending, names, addressOf } = withNameServer();
  const before = addressOf("a");
  pending[0](null, "10.0.0.1", 4);
  await before;
  names.freeze();
  assert.equal(await addressOf("a"), "10.0.0.1");
  assert.equal(pending.length, 1);
  const unknown = addressOf("b");
  pending[1](null, "10.0.0.3", 4);
  assert.equal(await unknown, "10.0.0.3");
});
