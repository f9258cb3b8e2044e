import assert from "node:assert/strict";
import { test } from "node:test";
import { MetadataDelta } from "../../metadata/delta.ts";
import { emptyImage, type MetadataImage } from "../../metadata/image.ts";
import { errorName } from "../../protocol/errors.ts";
import { GroupLab, TOPIC_ID } from "../testing/group-lab.ts";

const MINUTE = 60_000;

function deletionOf(name: string, topicId: string): { delta: MetadataDelta; image: MetadataImage } {
  const creation = new MetadataDelta(emptyImage());
  creation.topics.create(topicId, name);
  const delta = new MetadataDelta(creation.apply(1, 1));
  delta.topics.remove(topicId);
  return { delta, image: delta.apply(2, 1) };
}

test("committing offsets without joining creates a simple group", () => {
  const lab = new GroupLab();
  assert.deepEqual(lab.committedOffsets("s"), {});
  assert.equal(lab.commit("s", "orders", { 0: 10, 1: 20 }), "NONE NONE");
  assert.equal(lab.commit("s", "orders", { 0: 5 }), "NONE", "an offset may be lower than the previous one");
  assert.deepEqual(lab.committedOffsets("s"), { "orders-0": 5, "orders-1": 20 });
  assert.equal(lab.stateOf("s"), "Empty");
});

test("commits from an unknown generation are rejected", () => {
  const lab = new GroupLab();
  assert.equal(lab.commit("none", "orders", { 0: 1 }, { memberId: "m", generation: 3 }, 8), "ILLEGAL_GENERATION");
  assert.equal(lab.commit("none", "orders", { 0: 1 }, { memberId: "m", generation: 3 }, 9), "GROUP_ID_NOT_FOUND");
  lab.commit("s", "orders", { 0: 1 });
  assert.equal(lab.commit("s", "orders", { 0: 2 }, { memberId: "m", generation: 3 }), "UNKNOWN_MEMBER_ID");
  assert.deepEqual(lab.committedOffsets("s"), { "orders-0": 1 });
});

test("a non-member cannot commit to a group with members", () => {
  const lab = new GroupLab();
  const a = lab.member("a");
  a.join();
  lab.advance(3_000);
  a.sync({ [a.memberId]: "0" });
  assert.equal(lab.commit("g", "orders", { 0: 1 }), "UNKNOWN_MEMBER_ID");
  assert.equal(a.commit("orders", { 0: 1 }), "NONE");
});

test("the size of an offset's metadata is limited", () => {
  const lab = new GroupLab({ "offset.metadata.max.bytes": "10" });
  assert.equal(lab.commit("s", "orders", { 0: 1 }, { metadata: "01234567890" }), "OFFSET_METADATA_TOO_LARGE");
  assert.equal(lab.commit("s", "orders", { 0: 1 }, { metadata: "0123456789" }), "NONE");
});

test("a missing offset is returned as −1, even if a deleted topic with the same name had a committed offset", () => {
  const lab = new GroupLab();
  lab.commit("s", "orders", { 0: 10 }, { metadata: "mine" });
  const fetched = (topicId: string) => {
    let outcome: unknown;
    const topics = [{ name: "orders", topicId, partitionIndexes: [0, 1] }];
    lab.coordinator.fetchOffsets({ groupId: "s", memberId: null, memberEpoch: -1, topics }, true, (result) => {
      outcome = result.topics[0].partitions.map((one) => [one.committedOffset, one.committedLeaderEpoch, one.metadata]);
    });
    return outcome;
  };
  const none = [-1, -1, ""];
  assert.deepEqual(fetched(TOPIC_ID), [[10, 5, "mine"], none]);
  assert.deepEqual(fetched("AAAAAAAAAAAAAAAAAAAAAA"), [[10, 5, "mine"], none]);
  assert.deepEqual(fetched("Zm9vYmFyYmF6cXV4AAAAAA"), [none, none]);
});

test("an empty group is deleted after its offsets expire", () => {
  const lab = new GroupLab({ "offsets.retention.minutes": "30", "offsets.retention.check.interval.ms": "60000" });
  lab.commit("s", "orders", { 0: 10 });
  lab.advance(20 * MINUTE);
  lab.commit("s", "orders", { 1: 10 });
  lab.advance(12 * MINUTE);
  assert.deepEqual(lab.committedOffsets("s"), { "orders-1": 10 });
  lab.advance(20 * MINUTE);
  assert.deepEqual(lab.committedOffsets("s"), {});
  assert.equal(lab.stateOf("s"), "GROUP_ID_NOT_FOUND");
  lab.moveCoordinator();
  assert.equal(lab.stateOf("s"), "GROUP_ID_NOT_FOUND", "the deletion is in the log");
});

test("unlike other offsets, those of subscribed topics expire only after the group becomes empty", () => {
  const lab = new GroupLab({ "offsets.retention.minutes": "30", "offsets.retention.check.interval.ms": "60000" });
  const a = lab.member("a", { sessionMs: 1_800_000 });
  a.join();
  lab.advance(3_000);
  a.sync({ [a.memberId]: "0" });
  a.commit("orders", { 0: 1 });
  a.commit("old-topic", { 0: 1 });
  lab.advance(15 * MINUTE);
  a.heartbeat();
  lab.advance(17 * MINUTE);
  assert.deepEqual(lab.committedOffsets("g"), { "orders-0": 1 }, "members consume orders");
  a.leave();
  lab.advance(29 * MINUTE);
  assert.deepEqual(lab.committedOffsets("g"), { "orders-0": 1 });
  lab.advance(2 * MINUTE);
  assert.deepEqual(lab.committedOffsets("g"), {});
});

test("a client's retention time overrides the broker's", () => {
  const lab = new GroupLab({ "offsets.retention.check.interval.ms": "60000" });
  lab.commit("s", "orders", { 0: 10 }, { retentionMs: 5 * MINUTE }, 4);
  lab.moveCoordinator();
  lab.advance(4 * MINUTE);
  assert.deepEqual(lab.committedOffsets("s"), { "orders-0": 10 });
  lab.advance(2 * MINUTE);
  assert.deepEqual(lab.committedOffsets("s"), {});
});

test("deleting a topic deletes its offsets", () => {
  const lab = new GroupLab();
  lab.commit("s", "orders", { 0: 10 });
  lab.commit("s", "bills", { 0: 10 });
  const other = deletionOf("orders", "Zm9vYmFyYmF6cXV4AAAAAA");
  lab.coordinator.onMetadata(other.delta, other.image);
  lab.logs.settle();
  assert.deepEqual(
    lab.committedOffsets("s"),
    { "orders-0": 10, "bills-0": 10 },
    "the deleted topic had the same name but a different id",
  );
  const { delta, image } = deletionOf("orders", TOPIC_ID);
  lab.coordinator.onMetadata(delta, image);
  lab.logs.settle();
  assert.deepEqual(lab.committedOffsets("s"), { "bills-0": 10 });
  lab.moveCoordinator();
  assert.deepEqual(lab.committedOffsets("s"), { "bills-0": 10 });
});

test("only an empty group can be deleted, and its offsets are deleted with it", () => {
  const lab = new GroupLab();
  lab.commit("s", "orders", { 0: 10, 1: 11 });
  const a = lab.member("a");
  a.join();
  assert.equal(lab.deleteGroup("g"), "NON_EMPTY_GROUP");
  assert.equal(lab.deleteGroup("nothing"), "GROUP_ID_NOT_FOUND");
  assert.equal(lab.deleteGroup("s"), "NONE");
  assert.deepEqual(lab.committedOffsets("s"), {});
  lab.moveCoordinator();
  assert.deepEqual(lab.committedOffsets("s"), {});
  assert.equal(lab.stateOf("s"), "GROUP_ID_NOT_FOUND");
});

test("offsets of subscribed topics cannot be deleted", () => {
  const lab = new GroupLab();
  const a = lab.member("a");
  a.join();
  lab.advance(3_000);
  a.sync({ [a.memberId]: "0" });
  a.commit("orders", { 0: 1 });
  a.commit("bills", { 0: 1, 1: 1 });
  const remove = (group: string, topic: string, ...partitions: number[]) => {
    let outcome: unknown;
    const topics = [{ name: topic, partitions: partitions.map((partitionIndex) => ({ partitionIndex })) }];
    lab.coordinator.deleteOffsets(group, topics, (result) => {
      const errors = result.topics.flatMap((one) => one.partitions.map(({ errorCode }) => errorName(errorCode)));
      outcome = result.errorCode === 0 ? errors.join(" ") : errorName(result.errorCode);
    });
    lab.logs.settle();
    return outcome;
  };
  assert.equal(remove("g", "orders", 0), "GROUP_SUBSCRIBED_TO_TOPIC");
  assert.equal(remove("g", "bills", 0, 7), "NONE NONE");
  assert.equal(remove("nothing", "bills", 0), "GROUP_ID_NOT_FOUND");
  assert.deepEqual(lab.committedOffsets("g"), { "orders-0": 1, "bills-1": 1 });
});
