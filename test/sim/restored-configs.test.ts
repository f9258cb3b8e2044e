import assert from "node:assert/strict";
import { test } from "node:test";
import { alterConfigs, parseResource } from "../../src/admin/configs.ts";
import { unregisterBroker } from "../../src/admin/reassignments/brokers.ts";
import { restoredRecords } from "../../src/backup/restored-records.ts";
import { movesCluster, ONE_IN_SYNC } from "./moves.ts";

test("a restore that renumbers the brokers renumbers their configs, and drops those of a departed one", async () => {
  const cluster = movesCluster();
  cluster.createTopic("t", [[2, 4]], ONE_IN_SYNC);
  const configs = [
    ["broker/2", "cordoned.log.dirs", "/data"],
    ["broker/3", "message.max.bytes", "3000"],
    ["broker/4", "follower.replication.throttled.rate", "4000"],
    ["topic/t", "follower.replication.throttled.replicas", "0:3, 0:4"],
  ];
  for (const [resource, name, value] of configs)
    await cluster.admin((admin) => alterConfigs(admin, parseResource(resource), [{ name, value }]));
  cluster.shutdown(3);
  await cluster.admin((admin) => unregisterBroker(admin, 3, false));
  const { image } = cluster.node(1);
  assert.ok(image !== null);
  const restored = [...restoredRecords(image, [2, 4, 5])].flatMap(({ kind, value }) =>
    kind === "ConfigRecord" && !/min\.insync|ack\.after|undo\.window/.test(value.name)
      ? `${value.resourceName} ${value.name}=${value.value}`
      : [],
  );
  assert.deepEqual(restored.sort(), [
    " holdfast.retention.hold=true",
    "2 follower.replication.throttled.rate=4000",
    "t follower.replication.throttled.replicas=0:2",
  ]);
});
