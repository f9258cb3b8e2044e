import assert from "node:assert/strict";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { describe, test } from "node:test";
import { METADATA_TOPIC } from "../../src/core/storage/files/file-names.ts";
import { engine } from "../support/cluster.ts";
import { DamagedNodes, NODES, SEGMENT_RECORDS } from "../support/damaged-nodes.ts";
import { unlessAllVariants } from "../support/variants.ts";

// A sample of file × damage × role × restart order on real processes. The simulator runs the whole
// matrix. Each case ends with every record readable, and with identical segments on all nodes.

const skip = engine === "holdfast" ? false : "Apache Kafka loses these records";

describe("one bad disk costs no record", { skip }, () => {
  test("the last leader loses the partition's folder, and starts first", async () => {
    await using nodes = await DamagedNodes.start();
    const [leader, second, third] = await nodes.fill();
    await nodes.stop(third, second, leader);
    await nodes.corrupt(leader, { damage: "remove-folder" });
    await nodes.startAndServe(leader, third);
    await nodes.startAndServe(second);
    await nodes.assertRepaired();
  });

  test("the preferred leader loses its oldest segment, and leads again", { skip: unlessAllVariants }, async () => {
    await using nodes = await DamagedNodes.start();
    const [leader] = await nodes.fill();
    await nodes.stop(leader);
    await nodes.corrupt(leader, { damage: "remove-segment", offset: 0 });
    await nodes.startAndServe(leader);
    await nodes.electPreferred();
    await nodes.produce(10);
    await nodes.assertRepaired();
  });

  test("a follower loses a middle segment, and a base offset changes on the preferred leader", {
    skip: unlessAllVariants,
  }, async () => {
    await using nodes = await DamagedNodes.start();
    const [leader, follower] = await nodes.fill();
    await nodes.stop(follower);
    await nodes.corrupt(follower, { damage: "remove-segment", offset: SEGMENT_RECORDS });
    await nodes.startAndServe(follower);
    await nodes.assertRepaired();

    await nodes.stop(leader);
    // No checksum covers the base offset, which is the first field of a batch.
    const path = nodes.segmentsOf(leader)[1];
    const bytes = readFileSync(path);
    const secondBatch = 12 + bytes.readInt32BE(8);
    bytes[secondBatch + 5] ^= 1;
    writeFileSync(path, bytes);
    await nodes.startAndServe(leader);
    await nodes.electPreferred();
    await nodes.assertRepaired();
  });

  test("the preferred leader starts with garbage in its oldest and newest index", {
    skip: unlessAllVariants,
  }, async () => {
    await using nodes = await DamagedNodes.start();
    const [leader] = await nodes.fill();
    await nodes.stop(leader);
    for (const offset of [0, 2 * SEGMENT_RECORDS]) await nodes.corrupt(leader, { damage: "garble-index", offset });
    await nodes.startAndServe(leader);
    await nodes.electPreferred();
    await nodes.assertRepaired();
  });

  test("each running replica has a bad bit in another batch", async () => {
    // A consumer finds the leader's bad batch, and the scrubber finds those of the followers.
    await using nodes = await DamagedNodes.start({ properties: { "holdfast.scrub.interval.ms": "2000" } });
    const replicas = await nodes.fill();
    // After a restart, the nodes no longer have the records in memory.
    await nodes.stop(...replicas);
    await nodes.startAndServe(...NODES);
    await nodes.electPreferred();
    for (const [index, id] of replicas.entries())
      await nodes.corrupt(id, { damage: "flip-bit", offset: index * SEGMENT_RECORDS + 20 });
    await nodes.assertRepaired();
  });

  test("a bit flips in the metadata log of one node, which starts with a node that is behind", async () => {
    await using nodes = await DamagedNodes.start();
    await nodes.untilServing(NODES);
    await nodes.stop(3);
    await nodes.createTopic();
    await nodes.produce(SEGMENT_RECORDS);
    await Promise.all([nodes.stop(1), nodes.stop(2)]);
    const path = nodes.segmentsOf(1, METADATA_TOPIC)[0];
    const bytes = readFileSync(path);
    bytes[bytes.indexOf("segment.bytes")] ^= 1;
    writeFileSync(path, bytes);
    await nodes.startWithoutThird(1, 3);
    await nodes.launch(2);
    await nodes.untilServing(NODES);
    await nodes.assertRepaired();
  });

  test("all machines reboot, and the leader comes back last with a new disk", async () => {
    await using nodes = await DamagedNodes.start();
    const [leader, ...followers] = await nodes.fill();
    await nodes.reboot();
    rmSync(nodes.directoryOf(leader), { recursive: true });
    nodes.format(leader);
    await nodes.startAndServe(...followers);
    await nodes.startAndServe(leader);
    await nodes.assertRepaired();
  });

  test("the last leader starts first, although the log directory with the partition is unusable", {
    skip: unlessAllVariants,
  }, async () => {
    await using nodes = await DamagedNodes.start({ directoryNames: ["node", "second"] });
    await nodes.untilServing(NODES);
    // This topic takes the first directory, which also has the metadata log.
    await nodes.createTopic("first");
    const [leader, second, third] = await nodes.fill();
    await nodes.stop(second, third, leader);
    const directory = nodes.directoryOf(leader);
    assert.equal(directory, nodes.directoriesOf(leader)[1]);
    rmSync(directory, { recursive: true });
    writeFileSync(directory, "");
    await nodes.startAndServe(leader, second);
    await nodes.startAndServe(third);
    await nodes.assertRepaired([second, third]);
  });

  test("the last leader's directory is restored from an older backup, and it starts first", {
    skip: unlessAllVariants,
  }, async () => {
    await using nodes = await DamagedNodes.start();
    const [leader, second, third] = await nodes.fill();
    // The backup is from the node's last run, so its broker epoch does not give it away.
    const restore = nodes.backUp(leader);
    await nodes.produce(SEGMENT_RECORDS);
    await nodes.stop(second, third, leader);
    restore();
    await nodes.startWithoutThird(leader, second);
    await nodes.launch(third);
    await nodes.untilServing(NODES);
    await nodes.assertRepaired();
  });
});
