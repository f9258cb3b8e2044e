import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsoleEvent, StoryBase } from "../../console/event.ts";
import { Play } from "./play.ts";
import { BASE } from "./story.test.support.ts";
import { Story } from "./story.ts";
import { answerQuestions, buildPageTexts } from "./telling.ts";
import { explainTerms } from "./terms.ts";

const MS = 1e6;
const THREE_BROKERS: StoryBase = {
  ...BASE,
  brokers: [1, 2, 3],
  processes: [1, 2, 3].map((broker) => ({ broker, pid: 100 + broker, state: "running" })),
  view: BASE.view && {
    ...BASE.view,
    leader: 3,
    replicas: [3, 1, 2],
    isr: [3, 1, 2],
    ends: { 1: 0, 2: 0, 3: 0 },
    minInsync: 2,
  },
};

/** Simulates the first page. Event times are in ms since the page was opened. */
class Page {
  readonly story: Story;
  readonly play: Play;
  readonly base: StoryBase;
  private seq = 0;
  private changes = 0;

  constructor(base: StoryBase = THREE_BROKERS) {
    this.base = base;
    this.story = new Story(base, "t", 0);
    this.play = new Play(this.story.leader);
  }

  receive(ms: number, broker: number, kind: ConsoleEvent["kind"], more: Partial<ConsoleEvent> = {}): void {
    const event = { topic: "t", partition: 0, ...more, broker, kind, tNs: ms * MS, seq: ++this.seq };
    this.story.apply(event);
    this.play.apply(event, this.story);
  }

  partition(ms: number, leader: number, epoch: number, isr: number[]): void {
    const detail = { partitionEpoch: ++this.changes };
    for (const kind of ["leader", "isr"] as const) this.receive(ms, 1, kind, { leader, epoch, isr, detail });
  }

  process(ms: number, broker: number, state: string): void {
    const cause = state === "running" ? "" : "SIGKILL";
    this.receive(ms, broker, "process", { topic: undefined, partition: undefined, cause, detail: { pid: 103, state } });
  }

  request(ms: number, leader: number, run: string, offset: number): void {
    const detail = { run, client: run, acks: -1, bytes: 5, crc: 7, value: run };
    this.receive(ms, -1, "run", { detail });
    this.receive(ms, leader, "produce-received", { detail });
    this.receive(ms + 0.4, leader, "appended", { offset, detail: { records: 1 } });
  }

  copy(ms: number, leader: number, follower: number, offset: number): void {
    this.receive(ms, leader, "fetched", { peer: follower, offset, detail: { to: offset + 1 } });
    this.receive(ms + 0.4, follower, "replica-appended", { offset: offset + 1, leader, detail: { from: offset } });
  }

  acknowledge(ms: number, leader: number, run: string, offset: number): void {
    this.receive(ms, leader, "high-watermark", { hw: offset + 1, leader });
    this.receive(ms, leader, "acknowledged", { offset, detail: { client: run } });
  }

  /** Current scene and the action that the page suggests. */
  get suggestion(): string {
    const { scene, next } = buildPageTexts(this.play, this.story, this.base);
    return `${scene}: ${next?.label ?? "nothing"}`;
  }

  get answers(): string[] {
    return answerQuestions(this.story).map(({ brokers, joined, says }) =>
      `${brokers.join(` ${joined} `)} ${says}`.trim(),
    );
  }
}

test("the story runs from the first message to the last scene, with one suggested action at a time", () => {
  const page = new Page();
  assert.equal(page.suggestion, "write: Send");
  page.request(0, 3, "hello", 0);
  assert.equal(page.suggestion, "travel: Skip to the acknowledgement");
  assert.deepEqual(page.answers, ["3", "all in-sync replicas, at least two", "1 or 2"]);
  page.copy(1.5, 3, 2, 0);
  page.copy(2, 3, 1, 0);
  page.acknowledge(3.5, 3, "hello", 0);
  assert.equal(page.suggestion, "break: Kill broker 3");
  assert.deepEqual(page.answers, ["1 and 2 and 3", "1 and 2 and 3", "1 or 2"]);
  assert.equal(buildPageTexts(page.play, page.story, page.base).highlight?.ns, 3.5 * MS);

  page.process(1000, 3, "killed");
  assert.equal(page.suggestion, "elect: Skip to the new leader");
  assert.deepEqual(page.answers, ["1 and 2 and on the disk of broker 3 (down)", "1 and 2 and 3", "1 or 2"]);
  page.partition(1053, 1, 1, [1, 2]);
  assert.equal(page.suggestion, "read: Read it back");
  assert.equal(page.play.death?.leaderlessNs, 53 * MS);

  page.receive(2000, 1, "read", { offset: 0, detail: { run: "hello", equal: true, crc: 7 } });
  assert.equal(page.suggestion, "kept: Start broker 3");
  page.request(3000, 1, "more", 1);
  page.copy(3001, 1, 2, 1);
  page.acknowledge(3002, 1, "more", 1);
  assert.equal(page.suggestion, "missed: Start broker 3");

  page.process(4000, 3, "running");
  assert.equal(page.suggestion, "return: Skip to the end");
  page.receive(4800, 1, "unfenced", { topic: undefined, partition: undefined, peer: 3 });
  page.copy(4801, 1, 3, 1);
  assert.equal(buildPageTexts(page.play, page.story, page.base).heading, "Broker 3 is back. It missed one message.");
  page.partition(4900, 1, 1, [1, 2, 3]);
  assert.equal(page.suggestion, "end: Take the quiz");
  const terms = explainTerms(page.play, page.story, (ns) => `${ns / MS} ms`);
  assert.deepEqual(
    terms.map(({ name, here }) => `${name}: ${here}`),
    [
      "Topic: You sent 2 messages to the topic “t”.",
      "Partition: Your messages are at positions (offsets) 0 and 1 of partition 0.",
      "Leader: Broker 3, until it was killed. Then broker 1.",
      "Replica: One each on brokers 1, 2 and 3.",
      "In-sync replicas (ISR): Brokers 1, 2 and 3. After its death, broker 3 had to catch up to be one of them.",
      "Acknowledgement: After 3.5 ms, once all in-sync replicas had your message.",
      "High watermark: It is 2: all in-sync replicas have the messages before offset 2.",
      "Controller quorum: A majority of them chose broker 1 as the new leader.",
    ],
  );
});

test("a leader change is attributed to a broker's death even if the election is reported first", () => {
  const page = new Page();
  page.request(0, 3, "hello", 0);
  page.copy(1, 3, 1, 0);
  page.copy(1, 3, 2, 0);
  page.acknowledge(2, 3, "hello", 0);
  page.partition(1010, 1, 1, [1, 2]);
  page.process(1012, 3, "killed");
  assert.equal(page.suggestion, "read: Read it back");
  assert.equal(page.play.death?.wasLeader, true);
});

test("if a death is reported after the election, the time without a leader is zero, not negative", () => {
  const page = new Page();
  page.request(0, 3, "hello", 0);
  page.copy(1, 3, 1, 0);
  page.copy(1, 3, 2, 0);
  page.acknowledge(2, 3, "hello", 0);
  page.process(1012, 3, "killed");
  page.partition(1010, 1, 1, [1, 2]);
  assert.equal(page.play.death?.leaderlessNs, 0);
  assert.equal(buildPageTexts(page.play, page.story, page.base).highlight, null, "the duration is unknown");
  assert.deepEqual([page.story.outage?.leaderNs, page.story.outageText], [page.story.outage?.fromNs, "0.00 ms"]);
});

test("the story does not report a message as lost while brokers are merely down", () => {
  const page = new Page();
  page.request(0, 3, "hello", 0);
  page.copy(1, 3, 1, 0);
  page.copy(1, 3, 2, 0);
  page.acknowledge(2, 3, "hello", 0);
  page.process(1000, 1, "killed");
  page.partition(1010, 3, 0, [3, 2]);
  assert.equal(page.suggestion, "unmoved: Start broker 1");
  page.process(2000, 3, "killed");
  assert.equal(page.suggestion, "stuck: Start broker 3");
  assert.match(buildPageTexts(page.play, page.story, page.base).why, /can still be read/);
  page.process(3000, 2, "killed");
  assert.match(buildPageTexts(page.play, page.story, page.base).heading, /All brokers are down/);
  assert.match(buildPageTexts(page.play, page.story, page.base).why, /not lost/);
});

test("while a broker is missing, the page suggests restoring it instead of killing the leader", () => {
  const processes = THREE_BROKERS.processes.map((each) => (each.broker === 1 ? { ...each, state: "killed" } : each));
  const view = THREE_BROKERS.view && { ...THREE_BROKERS.view, isr: [3, 2] };
  const page = new Page({ ...THREE_BROKERS, processes, view });
  const reason = "If one more broker fails, too few are left to choose a new leader.";
  const opened = buildPageTexts(page.play, page.story, page.base);
  assert.equal(opened.why, `Broker 1 is down. ${reason}`);
  assert.deepEqual(opened.alternatives, [{ do: "start", broker: 1, label: "or start broker 1 first" }]);
  page.request(0, 3, "hello", 0);
  page.copy(1, 3, 2, 0);
  page.acknowledge(2, 3, "hello", 0);
  assert.equal(page.suggestion, "break: Start broker 1");
  assert.equal(buildPageTexts(page.play, page.story, page.base).why, `Start it first. ${reason}`);
  page.process(1000, 1, "running");
  assert.equal(page.suggestion, "break: Waiting for broker 1");
  assert.deepEqual(buildPageTexts(page.play, page.story, page.base).alternatives, []);
  page.copy(1500, 3, 1, 0);
  page.partition(1501, 3, 0, [3, 2, 1]);
  assert.equal(page.suggestion, "break: Kill broker 3");
  assert.equal(
    buildPageTexts(page.play, page.story, page.base).why,
    "Broker 3, the leader, stored it. Broker 2 copied it. Then it was acknowledged (confirmed to you). Broker 1 copied it later.",
  );
  // Another program cuts the leader off from a follower.
  page.partition(1800, 3, 0, [3, 1]);
  assert.equal(page.suggestion, "break: Waiting for broker 2");
  const heal = { do: "heal", broker: 2, label: "or reconnect and repair it" };
  assert.deepEqual(buildPageTexts(page.play, page.story, page.base).alternatives, [heal]);
  page.process(2000, 2, "paused");
  assert.equal(page.suggestion, "break: Resume broker 2");
});

test("killing the leader is offered but not suggested in a two-broker cluster, which cannot fail over", () => {
  const page = new Page(BASE);
  page.request(0, 1, "hello", 0);
  page.copy(1, 1, 2, 0);
  page.acknowledge(2, 1, "hello", 0);
  const kill = { do: "kill", broker: 1, label: "or kill broker 1 anyway" };
  assert.equal(page.suggestion, "break: Read it back");
  assert.deepEqual(buildPageTexts(page.play, page.story, page.base).alternatives, [kill]);
  page.receive(9, 1, "read", { offset: 0, detail: { run: "hello", equal: true, crc: 7 } });
  assert.equal(page.suggestion, "kept: Start over");
  assert.deepEqual(buildPageTexts(page.play, page.story, page.base).alternatives, [kill]);
});

test("a broker's recovery is complete when it is in sync, even if another broker is still down", () => {
  const page = new Page();
  page.request(0, 3, "hello", 0);
  page.copy(1, 3, 1, 0);
  page.copy(1, 3, 2, 0);
  page.acknowledge(2, 3, "hello", 0);
  page.process(1000, 3, "killed");
  page.partition(1050, 1, 1, [1, 2]);
  page.process(2000, 2, "killed");
  assert.equal(page.suggestion, "unmoved: Start broker 3");
  const { heading, why } = buildPageTexts(page.play, page.story, page.base);
  assert.equal(
    `${heading} ${why}`,
    "Brokers 2 and 3 are down. Choosing a leader takes more than half of the brokers, and too few are running.",
  );
  page.process(3000, 2, "running");
  assert.equal(page.suggestion, "return: Start broker 3");
  page.partition(3500, 1, 2, [1, 2]);
  assert.equal(page.suggestion, "unmoved: Start broker 3");
  assert.match(buildPageTexts(page.play, page.story, page.base).why, /^Broker 3 is still down\. Start it/);
});

test("if a message is rejected, the page says why and offers to start a missing broker", () => {
  const page = new Page();
  page.process(0, 1, "killed");
  page.process(1, 2, "killed");
  const detail = { run: "hello", client: "hello", acks: -1, bytes: 5, crc: 7, value: "hello" };
  page.receive(10, -1, "run", { detail });
  const rejection = { client: "hello", error: "NOT_ENOUGH_REPLICAS" };
  page.receive(20, 3, "refused", { cause: "too few replicas in sync", detail: rejection });
  assert.equal(page.suggestion, "refused: Start broker 1");
  const { why } = buildPageTexts(page.play, page.story, page.base);
  assert.equal(
    why,
    "Two in-sync replicas must have it. Only broker 3 is running. Without an acknowledgement, do not count on it being stored.",
  );
});

test("if no faults can be injected, the page offers to read the message back", () => {
  const page = new Page({ ...THREE_BROKERS, noFaults: "it runs elsewhere" });
  page.request(0, 3, "hello", 0);
  page.copy(1, 3, 1, 0);
  page.copy(1, 3, 2, 0);
  page.acknowledge(2, 3, "hello", 0);
  assert.equal(page.suggestion, "break: Read it back");
  page.receive(9, 3, "read", { offset: 0, detail: { run: "hello", equal: true, crc: 7 } });
  assert.equal(page.suggestion, "kept: Start over");
});

test("a follower is not shown as copying if its append is reported before its fetch", () => {
  const page = new Page();
  page.request(0, 3, "hello", 0);
  page.receive(2, 1, "replica-appended", { offset: 1, leader: 3, detail: { from: 0 } });
  for (const peer of [1, 2]) page.receive(2, 3, "fetched", { peer, offset: 0, detail: { to: 1 } });
  assert.deepEqual([...page.play.copying], [2]);
});
