import assert from "node:assert/strict";
import { test } from "node:test";
import { canonicalName } from "./host-name.ts";

test("a host name gets the domain of its entry in /etc/hosts, but never becomes another name", () => {
  const hosts = "# kafka-0.old kafka-0\n127.0.0.1 localhost laptop\r\n127.0.0.7\tkafka-0.brokers.test\tkafka-0\n";
  assert.deepEqual(
    ["kafka-0", "laptop", "unlisted"].map((name) => canonicalName(name, hosts)),
    ["kafka-0.brokers.test", "laptop", "unlisted"],
  );
});
