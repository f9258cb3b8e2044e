import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeConfigOf } from "../../core/config/node-config-from.ts";
import { checkDefaultDirectory } from "./default-directory.ts";

const BROKER = {
  "node.id": "1",
  "process.roles": "broker",
  "controller.quorum.voters": "2@localhost:9093",
  "controller.listener.names": "CONTROLLER",
};
const CONTROLLER = { ...BROKER, "node.id": "2", "process.roles": "controller", listeners: "CONTROLLER://:9093" };

/** Returns the warnings for a node whose default directory has these entries. */
function check(properties: Record<string, string>, entries: string[] = []): string[] {
  return checkDefaultDirectory(nodeConfigOf(properties), () => entries).map(({ message }) => message);
}

test("a new durable node without log.dirs is refused", () => {
  const refusal = /log\.dirs is not set, so the data would go to \/tmp\/kafka-logs/;
  assert.throws(() => check(BROKER), refusal);
  assert.throws(() => check(CONTROLLER), refusal);
  assert.throws(() => check(BROKER, [".lock", "lost+found"]), refusal);
  assert.throws(() => check({ ...BROKER, "metadata.log.dir": "/metadata" }), refusal);
  assert.throws(() => check({ ...BROKER, "holdfast.sync": "false", "holdfast.ack.after": "fsync" }), refusal);
});

test("a node that already has data in the default directory opens with a warning", () => {
  for (const name of ["meta.properties", "orders-0"])
    assert.match(check(BROKER, [name]).join(), /the data is in \/tmp\/kafka-logs, which a reboot may empty/);
});

test("a node may name a directory in /tmp, have temporary data, or need no log directory", () => {
  assert.deepEqual(check({ ...BROKER, "log.dirs": "/tmp/kafka-logs" }), []);
  assert.deepEqual(check({ ...BROKER, "log.dir": "/tmp/kraft-combined-logs" }), []);
  assert.deepEqual(check({ ...BROKER, "holdfast.sync": "false" }), []);
  assert.deepEqual(check({ ...CONTROLLER, "metadata.log.dir": "/metadata" }), []);
});
