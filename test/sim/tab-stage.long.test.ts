import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsoleEvent, StoryBase } from "../../src/console/event.ts";
import { type Chapter, type ChapterRun, lessonTopicName } from "../../src/learn/chapters/chapter.ts";
import { quorum, twice } from "../../src/learn/chapters/machines.ts";
import { group, half, queue } from "../../src/learn/chapters/programs.ts";
import { accountOf } from "../../src/learn/story/chapter-account.ts";
import { chapterTexts } from "../../src/learn/story/chapter-telling.ts";
import {
  buildConsumerView,
  buildCopyView,
  buildLogView,
  findWatermark,
  newestPerOffset,
} from "../../src/learn/story/log-cells.ts";
import { buildPicture } from "../../src/learn/story/pictures/pictures.ts";
import type { Story } from "../../src/learn/story/story.ts";
import { answerQuestions } from "../../src/learn/story/telling.ts";
import { ChapterPlayer, moveSequencesOf, SIMULATED_CHAPTERS } from "../support/chapter-player.ts";
import { logOn } from "../support/simulated-logs.ts";

// Plays every move of every chapter. After each move, compares the scene with the files on the
// brokers' disks, including those of brokers that are down, and with the partition's metadata.

interface Stored {
  readonly offset: number;
  readonly value: string;
}

const player = new ChapterPlayer(1);
const { brokers } = player.cluster;
const textOf = ({ offset, value }: { offset: number | null; value: string }): string => `${offset}: ${value}`;

/** Records the contents of the brokers' disks throughout one run of a chapter. */
class DiskHistory {
  readonly events: ConsoleEvent[] = [];
  private readonly topic: string;
  private readonly seen = new Map(brokers.map(({ plan }) => [plan.id, new Map<string, Stored>()]));

  constructor(topic: string) {
    this.topic = topic;
  }

  /**
   * Reads the disks. Call this on every event, because a single move may write a record and then
   * truncate it.
   */
  look(): void {
    for (const [id, seen] of this.seen) for (const record of this.on(id)) seen.set(textOf(record), record);
  }

  /** Returns the records that are currently on a broker's disk. */
  on(id: number, topic = this.topic): Stored[] {
    const log = logOn(player.cluster.broker(id).node.disk, topic) ?? [];
    return [...log].map(([offset, value]) => ({ offset, value }));
  }

  has(id: number, record: Stored): boolean {
    return this.on(id).some((each) => textOf(each) === textOf(record));
  }

  /** Returns the records that were once on a broker's disk but have been removed. */
  goneFrom(id: number): Stored[] {
    return [...(this.seen.get(id)?.values() ?? [])].filter((record) => !this.has(id, record));
  }

  /** The records that were acknowledged to the producer. */
  get acknowledged(): Stored[] {
    let value = "";
    return this.events.flatMap(({ kind, topic, offset = -1, detail }) => {
      if (topic !== this.topic) return [];
      if (kind === "run") value = String(detail?.value);
      return kind === "acknowledged" ? [{ offset, value }] : [];
    });
  }
}

/** The data that is compared when a scene is checked. */
interface Scene {
  readonly run: ChapterRun;
  readonly story: Story;
  readonly disks: DiskHistory;
  /** The partition as the brokers report it; null if the topic is gone or no broker responds. */
  readonly view: StoryBase["view"];
  readonly isDeleted: boolean;
  readonly isCompacted: boolean;
}

/**
 * Outcomes and claims that the scenes have shown so far. Outcomes have the form "chapter: outcome".
 */
const shownAnywhere = new Set<string>();

function checkLogs({ run, story, disks, view, isDeleted, isCompacted }: Scene): void {
  const { play } = player;
  for (const lane of story.allBrokers) {
    const { id } = lane;
    const { cells, role } = buildLogView(play, story, lane, newestPerOffset(play));
    const { state } = player.cluster.broker(id);
    if (state !== "running") assert.equal(role, state);
    else assert.equal(role.startsWith("leader"), id === view?.leader, `broker ${id} is shown as ${role}`);
    if (!story.lanes.has(id)) {
      assert.deepEqual(disks.on(id), [], `broker ${id} is shown without a replica`);
      continue;
    }
    const shown = (...states: string[]): string[] =>
      cells.filter(({ state }) => states.includes(state)).map(({ message }) => textOf(message));
    const replaced = cells.flatMap((cell) => cell.replaced.map(textOf));
    const gone = disks.goneFrom(id).map(textOf);
    assert.deepEqual(
      {
        id,
        here: shown("here"),
        lost: [...shown("lost"), ...replaced].sort(),
        deleted: shown("deleted"),
        compacted: shown("compacted"),
        pending: shown("next", "arriving"),
      },
      {
        id,
        here: disks.on(id).map(textOf),
        lost: isDeleted || isCompacted ? [] : gone.sort(),
        deleted: isDeleted ? gone : [],
        compacted: isCompacted ? gone : [],
        pending: [],
      },
    );
    // Only the last message may still be waiting for an offset.
    const offsets = cells.map(({ message }) => message.offset ?? Number.POSITIVE_INFINITY);
    assert.ok(
      offsets.every((offset, at) => at === 0 || offset > offsets[at - 1]),
      `broker ${id} shows the offsets ${offsets}`,
    );
    for (const cell of cells) shownAnywhere.add(`${run.chapter.id}: ${cell.state}`);
    if (replaced.length > 0) shownAnywhere.add(`${run.chapter.id}: replaced`);
  }
}

/** Returns the brokers whose disks have the last message that was sent. */
function brokersWithLastMessage({ disks }: Scene): number[] {
  const { offset = null, value = "" } = player.play.last ?? {};
  return brokers.map(({ plan }) => plan.id).filter((id) => offset !== null && disks.has(id, { offset, value }));
}

function checkAnswers(scene: Scene): void {
  const { story, view } = scene;
  const isRunning = (id: number): boolean => player.cluster.broker(id).state === "running";
  const holders = brokersWithLastMessage(scene);
  const [lastMessage, inSync] = answerQuestions(story);
  assert.ok(lastMessage.question.includes(player.play.last?.value.replace(/\.$/, "") ?? ""), lastMessage.question);
  assert.deepEqual(lastMessage.brokers, holders.filter(isRunning), "running brokers with the last message");
  assert.deepEqual(
    (lastMessage.says.match(/\d/g) ?? []).map(Number),
    holders.filter((id) => !isRunning(id)),
    "other disks with the last message",
  );
  if (view === null) return;
  if (inSync.question === "In-sync replicas (ISR)") assert.deepEqual(inSync.brokers, [...view.isr].sort(), "the ISR");
  if (view.leader !== null && isRunning(view.leader))
    assert.equal(findWatermark(story, newestPerOffset(player.play))?.offset, view.highWatermark, "the high watermark");
}

/**
 * Returns the number of acknowledged messages that no consumer will ever get: no disk has them, or
 * the leader has reused their offsets or was elected without them. A message that the learner has
 * copied to another topic is safe.
 */
function countLostMessages({ run, disks, view, isDeleted, isCompacted }: Scene): number {
  if (isDeleted || isCompacted) return 0;
  const leader = view?.leader ?? null;
  const isUnclean = disks.events.some(({ detail }) => detail?.unclean === true);
  const made = run.completedMoves.flatMap((move) => move.do).flatMap((each) => (each.do === "make" ? each.topic : []));
  const copies = brokers.flatMap(({ plan }) => made.flatMap((name) => disks.on(plan.id, lessonTopicName(name))));
  return disks.acknowledged.filter((record) => {
    if (copies.some(({ value }) => value === record.value)) return false;
    if (!brokers.some(({ plan }) => disks.has(plan.id, record))) return true;
    if (leader === null || disks.has(leader, record)) return false;
    return isUnclean || disks.on(leader).some(({ offset }) => offset === record.offset);
  }).length;
}

function checkLargeNumber(scene: Scene): void {
  const { run, disks } = scene;
  const { highlight } = chapterTexts(run, player.play);
  // The learner has to find the loss in this chapter, so only its last scene shows the number.
  const isPuzzle = run.chapter.id === "lying" && run.step !== null;
  assert.equal(highlight?.lost ?? 0, isPuzzle ? 0 : countLostMessages(scene), "the number of lost messages");
  if (highlight === null) return;
  shownAnywhere.add(`${run.chapter.id}: ${highlight.lost === undefined ? "duration" : `${highlight.lost} lost`}`);
  if (highlight.lost !== undefined) return;
  const events = disks.events.filter(({ topic, kind }) => topic === scene.story.topic || kind === "process");
  const sinceSend = events.slice(events.findLastIndex(({ kind }) => kind === "run"));
  const [from, to] = ["produce-received", "acknowledged"].map((kind) => sinceSend.findIndex((e) => e.kind === kind));
  assert.equal(highlight.ns, sinceSend[to].tNs - sinceSend[from].tNs, "the time until the acknowledgement");
  assert.ok(
    !sinceSend.slice(to).some(({ kind }) => kind === "process"),
    "a fault after the acknowledgement hides its duration",
  );
}

/** Checks the logs of the topic to which the learner has copied the message. */
function checkCopy({ run: { chapter, copy, isMoved }, story, disks }: Scene): void {
  const { last } = player.play;
  if (!isMoved || copy === null || last === null) return;
  const views = story.allBrokers.map((lane) => buildCopyView(copy, story, lane, last));
  assert.deepEqual(
    views.map(({ cells }) => cells.filter(({ state }) => state === "here").map(({ message }) => textOf(message))),
    story.allBrokers.map(({ id }) => disks.on(id, copy.topic).map(textOf)),
  );
  const reader = disks.events.findLast(({ kind, topic }) => kind === "read" && topic === copy.topic)?.broker;
  assert.equal(copy.leader, reader, "the broker at which the consumer's line starts");
  shownAnywhere.add(`${chapter.id}: copy led by ${copy.leader === story.replicas[0] ? "the same" : "another"} broker`);
}

/** Checks that a message which the consumer shows as intact is on a disk. */
function checkConsumer({ run, disks }: Scene): void {
  const { message, isIntact, says } = buildConsumerView(player.play, run);
  shownAnywhere.add(`${run.chapter.id}: ${says}`);
  if (message === null || !isIntact) return;
  const topic = run.isMoved ? run.copy?.topic : undefined;
  const stored = brokers.flatMap(({ plan }) => disks.on(plan.id, topic).map(textOf));
  assert.ok(stored.includes(textOf(message)), `the consumer shows ${textOf(message)}`);
}

/** Patterns of headings that state how many replicas have the last message. */
const HOLDER_CLAIMS: readonly (readonly [RegExp, number])[] = [
  [/^(All three replicas have|Three replicas, on)/, 3],
  [/^(Both replicas have|Acknowledged by two|Brokers \d and \d have)/, 2],
  [/^Acknowledged by the only|only one was left|no other replica has it/, 1],
  [/^Rejected|Now it is lost|The message is lost|three replicas are gone|last complete replica is gone/, 0],
];

function checkHeading(scene: Scene): void {
  const { heading } = chapterTexts(scene.run, player.play);
  for (const [claim, count] of HOLDER_CLAIMS) {
    if (!claim.test(heading)) continue;
    assert.equal(brokersWithLastMessage(scene).length, count, heading);
    shownAnywhere.add(String(claim));
  }
}

// The pictures of these chapters show no replicas. They have their own tests below.
const WITHOUT_REPLICAS = [group, half, quorum];

for (const chapter of SIMULATED_CHAPTERS.filter((each) => !WITHOUT_REPLICAS.includes(each))) {
  test(`each scene of “${chapter.title}” is consistent with the brokers' logs`, async () => {
    const topic = lessonTopicName(chapter.id);
    for (const moves of moveSequencesOf(chapter)) {
      const disks = new DiskHistory(topic);
      const run = await player.begin(chapter, (event) => {
        disks.events.push(event);
        disks.look();
      });
      for (const move of moves) {
        await player.take(run, move);
        const { view } = await player.settle(chapter);
        // Wiping all disks also removes the topic, but its messages count as lost.
        const isWiped = disks.events.some(({ cause }) => cause === "wipe");
        const scene: Scene = {
          run,
          story: player.story as Story,
          disks,
          view,
          isDeleted: !isWiped && brokers.every(({ node }) => logOn(node.disk, topic) === null) && view === null,
          isCompacted: chapter.configs?.["cleanup.policy"] === "compact",
        };
        try {
          for (const check of [checkLogs, checkCopy, checkConsumer, checkAnswers, checkLargeNumber, checkHeading])
            check(scene);
        } catch (error) {
          throw new Error(`after “${move.button}”: ${(error as Error).message}`, { cause: error });
        }
      }
    }
  });
}

test("a worker keeps its job while the learner thinks for longer than a lock lasts", async () => {
  const run = await player.begin(queue);
  for (const step of queue.steps) {
    await player.take(run, step);
    // The default lock lasts 30 s, and each call lets 2 s pass.
    if (run.completedSteps === 2) for (let i = 0; i < 16; i++) await player.settle(queue);
  }
  assert.deepEqual(boxesOf(run), [
    "Partition 0, shared by all workers: cake (done by Ben, delivery count 2); tea (done by Ben, delivery count 1)",
    "Ann, killed before the cake was done: ",
    "Ben, finished the cake: ",
  ]);
  assert.deepEqual(accountOf(run, player.story as Story)[3].sentences, [
    "Ann crashed at offset 0: cake.",
    "Ben has locked “cake” at offset 0, on delivery 2.",
  ]);
});

/** Returns the boxes of the chapter's picture as text. */
function boxesOf(run: ChapterRun): string[] {
  const { top = [], bottom = [] } = buildPicture(run, player.play, player.story as Story) ?? {};
  return [...top, ...bottom].map(({ name, note, tiles, line }) => {
    const texts = tiles.map(({ text, tags }) => (tags ? `${text} (${tags.map((tag) => tag.text).join(", ")})` : text));
    if (line !== undefined) texts.splice(line.after, 0, `[${line.label}]`);
    return `${name}, ${note}: ${texts.join("; ")}`;
  });
}

/** Plays a chapter, and returns its picture after each step. */
async function picturesOf(chapter: Chapter): Promise<string[][]> {
  const run = await player.begin(chapter);
  const pictures: string[][] = [];
  for (const step of chapter.steps) {
    await player.take(run, step);
    await player.settle(chapter);
    pictures.push(boxesOf(run));
  }
  return pictures;
}

test("the picture of a group shows each partition's owner, and who read each order", async () => {
  const [, shared, left, , killed] = await picturesOf(group);
  assert.equal(shared[2], "Partition 2, owned by Ben: pie (Ann); egg (Ben)");
  assert.deepEqual(shared.slice(3), ["Ann, reads partitions 0 and 1: ", "Ben, reads partition 2: "]);
  assert.deepEqual(left.slice(3), ["Ann, reads partitions 0, 1 and 2: ", "Ben, left the group: "]);
  assert.equal(killed[0], "Partition 0, owned by Ben: soup (Ann); tea (Ann); fish (Ben)");
  assert.equal(killed[3], "Ann, killed: ");
});

test("the picture of transactions shows their outcomes, the last stable offset and what consumers get", async () => {
  const [, held, ended] = await picturesOf(half);
  assert.deepEqual(held, [
    "Partition 0, payments: [last stable offset 0]; Ann -5 (still open); Hello (no transaction)",
    "read_committed, stops at the last stable offset: ",
    "read_uncommitted, gets every message: Ann -5; Hello",
  ]);
  assert.match(ended[0], /5 \(aborted\); Hello .*; abort .*5 \(committed\); commit .*\[last stable offset 6\]$/);
  assert.match(ended[1], /: Hello; Ann -5; Ben \+5$/);
});

test("the picture of retries shows that only the first attempt is stored", async () => {
  const [, [producer, log]] = await picturesOf(twice);
  assert.match(producer, /\(first attempt, stored\); Pay 5 to Ann\. \(sent \d+ more times?, not stored again\)$/);
  assert.match(log, /the leader's log: Pay 5 to Ann\.$/);
});

test("the picture of the quorum shows an active controller only with a majority of the votes", async () => {
  const tallies = (await picturesOf(quorum)).map((boxes) => boxes[3].replace(/^Broker \d is the |:.*/g, ""));
  assert.deepEqual(tallies, [
    "active controller, 3 of 3 votes",
    "active controller, 2 of 3 votes",
    "No active controller, 1 of 3 votes",
    "active controller, 2 of 3 votes",
  ]);
});

test("the chapters show all expected message losses, removals and claims about replicas", () => {
  const expected = [
    ...["early: replaced", "late: replaced", "lying: replaced", "alone: lost"],
    ...["mistake: deleted", "last: compacted", "early: 1 lost", "late: 1 lost", "learn: duration"],
    ...["sixty: copy led by the same broker", "sixty: copy led by another broker", "sixty: same bytes"],
    ...["lying: nothing new to read", "lying: 1 lost", "wiped: lost", "wiped: 1 lost"],
    ...HOLDER_CLAIMS.map(([claim]) => String(claim)),
  ];
  assert.deepEqual(
    expected.filter((each) => !shownAnywhere.has(each)),
    [],
  );
});
