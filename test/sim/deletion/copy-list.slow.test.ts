import assert from "node:assert/strict";
import { test } from "node:test";
import { eraseRetained, findErasable, listRetained } from "../../../src/admin/retained-copies.ts";
import { KINDS, leaveCopy, secrets } from "./copies.ts";
import { undoCluster } from "./undo-steps.ts";

test("the list has every kind of copy, and only those outside the undo can be erased one by one", async () => {
  const cluster = undoCluster();
  for (const kind of KINDS) await leaveCopy(cluster, kind);
  const copies = (await cluster.admin(listRetained)).copies.filter(({ broker }) => broker === 3);
  assert.deepEqual(
    copies
      .map(({ kind, topic, untilMs, mayBeLast, commands }) => [
        kind,
        topic,
        untilMs !== null,
        mayBeLast,
        commands.erase?.[1],
      ])
      .sort(),
    [
      ["compacted", "compacted", true, false, "purge"],
      ["cut-tail", "cut-tail", true, false, "erase"],
      ["deleted", "deleted", true, false, "purge"],
      ["removed", "removed", true, false, "purge"],
      ["set-aside", "set-aside", true, true, "erase"],
      ["spare", "spare", true, false, "erase"],
      ["stray", "stray", false, true, "erase"],
    ],
  );
  for (const copy of copies) {
    const erase = (changes = {}) => cluster.admin((admin) => eraseRetained(admin, { ...copy, ...changes }));
    // The right is checked on the topic that the client names.
    await assert.rejects(erase({ topic: "other" }), /no such copy/);
    if (copy.commands.restore === null) await erase();
    else await assert.rejects(erase(), /no such copy/);
  }
  cluster.run(1000);
  assert.deepEqual(secrets(cluster), ["compacted", "deleted", "removed"]);
  cluster.shutdown(3);
  cluster.run(5000);
  assert.deepEqual((await cluster.admin(listRetained)).missingBrokers, [3]);
  await assert.rejects(
    cluster.admin((admin) => findErasable(admin, 3, copies[0].path)),
    /Broker 3 did not respond/,
  );
});
