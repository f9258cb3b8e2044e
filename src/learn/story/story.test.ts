import assert from "node:assert/strict";
import { test } from "node:test";
import { BASE, StoryDriver } from "./story.test.support.ts";
import { Story } from "./story.ts";

// These tests build the story from events alone, without a page or a clock.

test("each row of the story's table is filled only when its own event arrives", () => {
  const driver = new StoryDriver();
  driver.run();
  assert.equal(driver.lights, "lit dark dark dark dark");
  driver.replicate();
  assert.equal(driver.lights, "lit lit dark dark dark");
  assert.equal(driver.story.messageState, "Replicated");
  driver.process(1, "killed");
  driver.partition("leader", 2, 1, [2], { cause: "broker 1 was fenced" });
  driver.partition("isr", 2, 1, [2], { cause: "broker 1 was fenced" });
  assert.equal(driver.lights, "lit lit lit dark dark");
  assert.equal(driver.story.rows[2].result, "Broker 2 still has it");
  const evidence = Object.fromEntries(driver.story.rows[2].evidence.map(({ label, value }) => [label, value]));
  assert.equal(evidence.ISR, "1, 2 → 2");
  assert.equal(evidence["Why the leader changed"], "broker 1 was fenced");
  driver.emit(2, "fetched", { offset: 0, hw: 1, detail: { client: "holdfast-reader-r", to: 1 } });
  driver.emit(2, "offset-committed", { offset: 1, detail: { group: "breakdown-reader" } });
  assert.equal(driver.story.stations[6].light, "lit");
  driver.process(1, "running");
  driver.partition("isr", 2, 1, [2, 1], { cause: "broker 1 caught up" });
  assert.equal(driver.lights, "lit lit lit lit lit");
  assert.equal(driver.story.messageState, "Delivered");
  assert.ok(
    driver.story.transcript.some(
      ({ text }) =>
        text ===
        "Broker 2 is now the leader. Reason: broker 1 was taken out of service. The leader epoch, which counts the elections, is 1.",
    ),
  );
});

test("the same events always produce the same story", () => {
  const driver = new StoryDriver();
  driver.run();
  driver.replicate();
  driver.process(1, "killed");
  const replayed = new Story(BASE, "t", 0);
  for (const event of driver.events) replayed.apply(event);
  assert.deepEqual(replayed.rows, driver.story.rows);
  assert.deepEqual(replayed.transcript, driver.story.transcript);
});

test("without an event feed, a leader that dies right after its response still has the record", () => {
  const driver = new StoryDriver({ ...BASE, source: "protocol" });
  driver.emit(1, "acknowledged", { offset: 7, detail: { via: "protocol" } });
  driver.process(1, "killed");
  assert.equal(driver.story.lanes.get(1)?.end, 8);
});

test("an ISR change that is proposed but not committed has no effect", () => {
  const driver = new StoryDriver();
  driver.emit(1, "isr", { leader: 1, epoch: 0, isr: [1], cause: "broker 2 fell behind", detail: { proposed: true } });
  assert.deepEqual(driver.story.isr, [1, 2]);
});

test("a record with a single replica turns from amber to red when an unclean election loses it", () => {
  const driver = new StoryDriver();
  driver.process(2, "killed");
  driver.partition("isr", 1, 0, [1]);
  driver.run();
  driver.emit(1, "high-watermark", { hw: 1, leader: 1 });
  assert.equal(driver.story.rows[1].light, "amber");
  driver.process(1, "killed");
  driver.process(2, "running");
  driver.partition("leader", -1, 1, []);
  assert.equal(driver.story.rows[2].light, "red");
  assert.match(driver.story.messageState, /^Unavailable/);
  driver.partition("leader", 2, 2, [2], { detail: { unclean: true } });
  assert.equal(driver.story.messageState, "Lost");
  assert.match(driver.story.rows[2].result, /^Lost: broker 2 was elected uncleanly/);
  assert.equal(driver.story.hw, 0);
  // The new leader writes another record at the offset of the lost record.
  driver.emit(2, "appended", { offset: 0, detail: { records: 1 } });
  driver.process(1, "running");
  driver.emit(1, "truncated", { offset: 0 });
  driver.partition("isr", 2, 2, [2, 1]);
  assert.equal(driver.story.messageState, "Lost");
  assert.equal(driver.story.rows[4].light, "red");
});

test("without an event feed, an election counts as unclean if the new leader's log ends before the record", () => {
  const driver = new StoryDriver({ ...BASE, source: "protocol" });
  driver.run();
  driver.replicate();
  driver.partition("leader", 2, 1, [2]);
  assert.equal(driver.story.loss, null);
  const short = new StoryDriver({ ...BASE, source: "protocol" });
  short.run();
  short.emit(1, "high-watermark", { hw: 1, leader: 1 });
  short.partition("leader", 2, 1, [2]);
  assert.match(short.story.loss ?? "", /^broker 2 was elected uncleanly; its log ends at 0/);
});

test("a failure after full recovery resets the results shown for the previous failure", () => {
  const driver = new StoryDriver();
  driver.run();
  driver.replicate();
  driver.process(2, "killed");
  driver.partition("isr", 1, 0, [1]);
  driver.emit(1, "fetched", { offset: 0, hw: 1, detail: { client: "holdfast-reader-r", to: 1 } });
  driver.process(2, "running");
  driver.partition("isr", 1, 0, [1, 2]);
  assert.equal(driver.lights, "lit lit lit lit lit");
  assert.equal(driver.story.downBrokers.length, 0);
  driver.process(2, "killed");
  assert.equal(driver.lights, "lit lit lit dark dark");
  assert.deepEqual(
    driver.story.stations.map(({ light }) => light === "dark"),
    [false, false, false, false, true, true, true],
  );
  driver.process(1, "killed");
  assert.equal(driver.story.downBrokers.length, 2);
  assert.equal(driver.story.rows[2].light, "red");
  assert.match(driver.story.messageState, /^Unavailable/);
});

test("a record is lost only if the disks of all its replicas are wiped", () => {
  const driver = new StoryDriver();
  driver.run();
  driver.replicate();
  const wipe = (broker: number) =>
    driver.emit(broker, "fault", { topic: undefined, partition: undefined, cause: "wipe" });
  driver.process(1, "killed");
  wipe(1);
  assert.equal(driver.story.loss, null);
  driver.process(2, "killed");
  wipe(2);
  assert.equal(driver.story.messageState, "Lost");
  assert.ok(driver.story.isClusterWiped);
  driver.process(1, "running");
  driver.process(2, "running");
  assert.deepEqual([driver.story.leader, driver.story.isr, driver.lights], [-1, [], "lit lit red dark dark"]);
});

test("the story shows a returning broker's truncation, catch-up bytes and catch-up time", () => {
  const driver = new StoryDriver();
  driver.run();
  driver.replicate();
  driver.emit(1, "appended", { offset: 1, detail: { records: 2 } });
  driver.process(1, "killed");
  driver.partition("leader", 2, 1, [2]);
  driver.process(1, "running");
  driver.emit(2, "replica-fetched", { offset: 1, peer: 1 });
  driver.emit(2, "fetched", { offset: 1, peer: 1, detail: { bytes: 100, to: 3, client: "f" } });
  driver.emit(2, "fetched", { offset: 3, peer: 1, detail: { bytes: 50, to: 4, client: "f" } });
  driver.emit(1, "caught-up", { offset: 4 });
  driver.partition("isr", 2, 1, [2, 1]);
  driver.emit(2, "fetched", { offset: 4, peer: 1, detail: { bytes: 70, to: 5, client: "f" } });
  const evidence = Object.fromEntries(driver.story.rows[4].evidence.map(({ label, value }) => [label, value]));
  assert.equal(evidence["Broker 1's log"], "ended at 3, truncated to 1");
  assert.equal(evidence["Broker 1 caught up"], "150 bytes, 3 records to 4, 4000 ms after its process started");
});

test("a fenced broker that missed nothing is shown as catching up 0 bytes, timed from its unfencing", () => {
  const driver = new StoryDriver({ ...BASE, processes: [], source: "protocol" });
  driver.run();
  driver.replicate();
  const nowhere = { topic: undefined, partition: undefined, peer: 2 };
  driver.emit(-1, "fenced", nowhere);
  driver.partition("isr", 1, 0, [1]);
  driver.emit(-1, "unfenced", nowhere);
  driver.partition("isr", 1, 0, [1, 2]);
  const evidence = Object.fromEntries(driver.story.rows[4].evidence.map(({ label, value }) => [label, value]));
  assert.equal(evidence["Broker 2's log"], "ended at 1: not truncated, nothing missed");
  assert.equal(evidence["Broker 2 caught up"], "0 bytes to 1, 1000 ms after it was unfenced");
});

test("a wrong CRC stays red until a later read succeeds, regardless of event order", () => {
  const detail = { client: "holdfast-reader-r", to: 1 };
  for (const isBrokerFirst of [true, false]) {
    const driver = new StoryDriver();
    driver.run();
    driver.replicate();
    if (isBrokerFirst) driver.emit(1, "fetched", { offset: 0, hw: 1, detail });
    driver.emit(1, "read", { offset: 0, hw: 1, detail: { run: "r", crc: 8, equal: false } });
    const late = { offset: 0, hw: 1, detail, tNs: driver.events.length * 1e9 };
    if (!isBrokerFirst) driver.emit(1, "fetched", late);
    driver.emit(2, "offset-committed", { offset: 1, detail: { group: "breakdown-reader" } });
    assert.equal(driver.lights, "lit lit dark red dark");
    assert.match(driver.story.messageState, /^Damaged/);
    assert.deepEqual(
      [driver.story.stations[5].light, driver.story.stations[6].light, driver.story.tracker[3].light],
      ["red", "red", "red"],
    );
    driver.emit(2, "fetched", { offset: 0, hw: 1, detail });
    driver.emit(2, "read", { offset: 0, hw: 1, detail: { run: "r", crc: 7, equal: true } });
    assert.equal(driver.story.rows[3].light, "lit");
    assert.equal(driver.story.messageState, "Available");
  }
});

test("a wiped replica has the record again after fetching it", () => {
  const driver = new StoryDriver();
  driver.run();
  driver.replicate();
  driver.process(2, "killed");
  driver.emit(2, "fault", { topic: undefined, partition: undefined, cause: "wipe" });
  driver.process(2, "running");
  driver.emit(2, "replica-appended", { offset: 1, detail: { from: 0 } });
  assert.deepEqual(
    driver.story.holders.map(({ id }) => id),
    [1, 2],
  );
});

test("the transcript reports a removed log, its repair and records that were set aside", () => {
  const driver = new StoryDriver();
  driver.run();
  driver.replicate();
  driver.emit(2, "fault", { cause: "remove-folder" });
  assert.deepEqual(
    driver.story.holders.map(({ id }) => id),
    [1],
  );
  driver.emit(2, "damaged", { offset: 0, cause: "its directory is missing" });
  driver.emit(2, "repaired", { offset: 1, cause: "fetched again from the leader" });
  driver.emit(1, "set-aside", { offset: 0, cause: "an unclean election" });
  assert.deepEqual(
    driver.story.transcript.slice(-4).map(({ text }) => text),
    [
      "Broker 2's files of this partition were removed.",
      "Broker 2 found that its log is damaged at offset 0: its directory is missing.",
      "Broker 2's log is no longer damaged. The missing records were fetched again from the leader.",
      "Broker 1 set its records from offset 0 aside, instead of deleting them: an unclean election.",
    ],
  );
});

test("a record's path shows its validation between the request and the append", () => {
  const driver = new StoryDriver();
  const detail = { run: "r", client: "me", acks: -1, bytes: 5, crc: 7, value: "hello" };
  driver.emit(-1, "run", { detail });
  driver.emit(1, "produce-received", { detail });
  driver.emit(1, "validated", { offset: 0, detail: { records: 1 } });
  driver.emit(1, "appended", { offset: 0, detail: { records: 1 } });
  assert.deepEqual(
    driver.story.journey.stops.map(({ key }) => key),
    ["received", "validated", "appended"],
  );
});

test("with too few in-sync replicas, step 2 turns from amber to red when the producer gives up", () => {
  const driver = new StoryDriver();
  driver.emit(1, "config", { partition: undefined, cause: "any words", detail: { type: 2, minInsync: 2 } });
  assert.equal(driver.story.minInsync, 2);
  driver.run();
  const rejection = { cause: "too few replicas", detail: { client: "me", error: "NOT_ENOUGH_REPLICAS" } };
  driver.emit(1, "refused", { ...rejection, detail: { client: "me", error: "NOT_LEADER_OR_FOLLOWER" } });
  assert.equal(driver.lights, "lit dark dark dark dark", "the next attempt finds the leader");
  driver.emit(1, "refused", rejection);
  driver.emit(1, "refused", rejection);
  assert.equal(driver.lights, "lit amber dark dark dark");
  assert.equal(
    driver.story.transcript.filter(({ text }) => text === "Broker 1 rejected it: too few replicas.").length,
    1,
  );
  driver.emit(-1, "answer", { cause: "too few replicas", detail: { run: "r", attempts: 9 } });
  assert.equal(driver.lights, "lit red dark dark dark");
  assert.equal(driver.story.rows[1].message, "Not acknowledged");
});

test("a broker without a replica is not shown as a replica, even if it reports events about the partition", () => {
  const driver = new StoryDriver();
  driver.run();
  driver.replicate();
  driver.emit(3, "leader", { leader: 2, epoch: 1, isr: [2], detail: { partitionEpoch: 9 } });
  driver.emit(3, "offset-committed", { offset: 1, detail: { group: "breakdown-reader" } });
  assert.deepEqual([...driver.story.lanes.keys()], [1, 2]);
  assert.equal(driver.story.leader, 2);
});

test("the failover row keeps its text when all brokers are running again", () => {
  const driver = new StoryDriver();
  driver.run();
  driver.replicate();
  driver.process(2, "killed");
  driver.partition("isr", 1, 0, [1]);
  assert.equal(driver.story.rows[2].brokers, "One broker down (broker 2)");
  driver.process(2, "running");
  driver.partition("isr", 1, 0, [1, 2]);
  assert.equal(driver.story.rows[2].brokers, "One broker down (broker 2)");
  assert.equal(driver.story.rows[4].brokers, "All brokers up");
});

test("the flow says that a broker was killed, even if its fencing is reported first", () => {
  const driver = new StoryDriver();
  driver.run();
  driver.replicate();
  driver.emit(2, "fenced", { topic: undefined, partition: undefined, peer: 1, cause: "its process is dead" });
  driver.process(1, "killed");
  assert.equal(driver.story.stations[3].note, "broker 1 was killed");
});
