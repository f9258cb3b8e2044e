import assert from "node:assert/strict";
import { test } from "node:test";
import { StoryCluster } from "./story/cluster.ts";

test("a node starts after it has written one directory's inventory into the other, as with swapped mounts", () => {
  const cluster = new StoryCluster({ properties: { "log.dirs": "/data,/more" } }).open([2, 1, 3]);
  assert.equal(cluster.offer(10), "NONE");
  cluster.shutdown(3);
  cluster.prepare(3, ({ disk }) =>
    disk.writeFileAtomicallySync("/more/holdfast.inventory", disk.readFile("/data/holdfast.inventory")),
  );
  cluster.start(3);
  cluster.untilReady();
  cluster.untilInSync();
  assert.equal(cluster.node(3).logs?.log("t", 0)?.appendEndOffset, 1);
});
