import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsoleEvent } from "../../console/event.ts";
import { STEPS } from "../flow/steps.ts";
import { createGuess } from "../lessons/guesses.ts";
import { chapterTexts } from "../story/chapter-telling.ts";
import { Play } from "../story/play.ts";
import { type Cast, ChapterRun, matches, movesOf, movesUpTo } from "./chapter.ts";
import { CHAPTERS, EVERY_CHAPTER, findChapter } from "./chapters.ts";
import { OPENING_STEPS } from "./opening.ts";
import { nextOnPath, STOPS } from "./path.ts";
import { mistake } from "./people.ts";
import { lying } from "./repair.ts";

const CAST: Cast = { leader: 3, copy: 1, third: 2 };

test("chapter steps have at most 40 words, in sentences of at most 16 words", () => {
  const words = (text: string): number => text.split(/\s+/).filter(Boolean).length;
  for (const { id, scene, end, steps, difference = "" } of EVERY_CHAPTER) {
    const texts = steps.flatMap(({ ask = "", answers = [], ...step }) => [
      ask,
      ...answers.flatMap(({ say, reply }) => [say, reply]),
      ...movesOf(step).flatMap(({ button, say }) => [button, say]),
    ]);
    for (const { ask = "", ...step } of steps)
      for (const { button, say } of movesOf(step))
        assert.ok(words(`${ask} ${button} ${say}`) <= 40, `${id}: ${button}`);
    for (const sentence of [scene, end, difference, ...texts].flatMap((text) => text.split(/(?<=[.?!])\s/)))
      assert.ok(words(sentence) <= 16, `${id}: ${sentence}`);
  }
});

test("the opening can be read in a minute, in sentences of at most 16 words", () => {
  const texts = OPENING_STEPS.flatMap(({ heading, text }) => [heading, text]);
  assert.ok(texts.join(" ").split(" ").length <= 180);
  for (const sentence of texts.flatMap((text) => text.split(/(?<=[.?!])\s/)))
    assert.ok(sentence.split(" ").length <= 16, sentence);
});

test("every chapter has valid links, questions and moves", () => {
  for (const { id, steps } of EVERY_CHAPTER) {
    for (const see of steps.flatMap(({ answers = [] }) => answers.flatMap((answer) => answer.see ?? []))) {
      const [name, move = null] = see.split("/");
      const chapter = findChapter(name);
      assert.ok(chapter !== null, `${id} shows ${see}`);
      if (move !== null) assert.equal(movesUpTo(chapter, move).at(-1)?.id, move, `${id} shows ${see}`);
    }
    for (const { answers, ...step } of steps) {
      if (answers !== undefined) assert.equal(answers.filter(({ right }) => right).length, 1, id);
      for (const { button, expect } of movesOf(step)) assert.ok(expect.length > 0, `${id}: ${button}`);
    }
  }
});

test("the path has every chapter once, and skips a chapter that simulated brokers cannot play", () => {
  for (const { id } of CHAPTERS) assert.equal(STOPS.filter((stop) => stop.id === id).length, 1, id);
  assert.equal(nextOnPath("wiped", false)?.id, "bucket");
  assert.equal(nextOnPath("wiped", true)?.id, "mistake");
});

function event(kind: ConsoleEvent["kind"], more: Partial<ConsoleEvent>): ConsoleEvent {
  return { seq: 1, tNs: 0, broker: 1, ...more, kind };
}

test("a move completes once its expected events have arrived in order", () => {
  const late = findChapter("late");
  assert.ok(late);
  const run = new ChapterRun(late, CAST);
  run.completedSteps = 5;
  const wait = late.steps[5];
  run.begin(wait);
  run.apply(event("read", { detail: { equal: true } }));
  assert.equal(run.move, wait, "nobody leads yet");
  run.apply(event("leader", { leader: 3 }));
  run.apply(event("read", { detail: { equal: true } }));
  assert.equal(run.step, null);
  assert.equal(run.explanation, "Both messages are there. Waiting saved the second one.");

  const wrong = new ChapterRun(late, CAST);
  wrong.completedSteps = 4;
  wrong.begin(late.steps[4]);
  wrong.apply(event("leader", { leader: 1 }));
  assert.match(wrong.unexpectedEvent, /“leader” must not occur/);
});

test("a trap move can be played to its end but does not advance the chapter", () => {
  const blocked = findChapter("blocked");
  assert.ok(blocked);
  const run = new ChapterRun(blocked, CAST);
  run.completedSteps = 1;
  const trap = blocked.steps[1].alternatives?.find(({ isTrap }) => isTrap);
  assert.ok(trap);
  run.begin(trap);
  run.apply(event("acknowledged", { offset: 0 }));
  assert.ok(!run.isTrapped);
  run.apply(event("read", { detail: { failed: true } }));
  assert.ok(run.isTrapped);
  assert.equal(run.completedSteps, 1);
});

test("a role in an expected event matches the broker that has that role", () => {
  assert.ok(matches(event("isr", { isr: [3] }), { kind: "isr", isr: ["leader"] }, CAST));
  assert.ok(!matches(event("isr", { isr: [3, 1] }), { kind: "isr", isr: ["leader"] }, CAST));
  assert.ok(matches(event("leader", { leader: -1 }), { kind: "leader", leader: -1 }, CAST));
  assert.ok(!matches(event("leader", { leader: 3 }), { kind: "leader", notLeader: "leader" }, CAST));
  assert.ok(matches(event("leader", { leader: 2 }), { kind: "leader", notLeader: "leader" }, CAST));
});

test("headlines name their subject, and buttons say that a number is a broker", () => {
  for (const { id, steps } of EVERY_CHAPTER) {
    for (const { button, say } of steps.flatMap(movesOf)) {
      assert.doesNotMatch(say, /^Its? /, id);
      assert.doesNotMatch(button, /(?<!brokers? |\} and )\{/, id);
    }
  }
});

test("a prediction gets its reply only after the move that tests it", () => {
  const run = new ChapterRun(mistake, CAST);
  run.completedSteps = 1;
  const { answers = [] } = mistake.steps[1];
  const texts = () => chapterTexts(run, new Play(CAST.leader));
  run.guess = answers[0];
  assert.equal(texts().question?.reply, "Now try it, and see whether you are right.");
  run.begin(mistake.steps[1]);
  run.apply(event("topic", { cause: "deleted" }));
  assert.equal(texts().settledGuess ?? null, null);
  run.apply(event("read", { detail: { failed: true } }));
  assert.equal(texts().settledGuess, answers[0]);
});

test("a question about the indicators gets its reply immediately", () => {
  const run = new ChapterRun(lying, CAST);
  run.completedSteps = 1;
  run.guess = lying.steps[1].answers?.[0] ?? null;
  assert.match(chapterTexts(run, new Play(CAST.leader)).question?.reply ?? "", /^It shows which replicas/);
});

test("a chapter that ends differently on Apache Kafka says so, and credits the answer that is right there", () => {
  for (const [id, said] of [
    ["empty", "They delete the message too"],
    ["bucket", "None"],
  ]) {
    const chapter = findChapter(id);
    assert.ok(chapter);
    const step = chapter.steps.findIndex(({ ask }) => ask !== undefined);
    const { ask = "", answers = [] } = chapter.steps[step];
    const answer = answers.find(({ say }) => say === said);
    assert.ok(answer);
    assert.equal(createGuess({ chapter: id, step, ask }, answer, answers).right, "", "it is not listed as wrong");
    const run = new ChapterRun(chapter, CAST);
    run.completedSteps = chapter.steps.length;
    assert.match(chapterTexts(run, new Play(CAST.leader)).difference ?? "", /Holdfast.*Apache Kafka/);
  }
});

test("always pressing the same key does no better than guessing", () => {
  const questions = [
    ...EVERY_CHAPTER.flatMap(({ steps }) => steps),
    ...STEPS.flatMap((step) => ("question" in step ? step.question : [])),
  ].flatMap(({ answers }) => (answers === undefined ? [] : [answers]));
  const byChance = questions.reduce((sum, { length }) => sum + 1 / length, 0);
  for (const key of [1, 2, 3]) {
    const hits = questions.filter((answers) => answers[key - 1]?.right).length;
    assert.ok(hits <= byChance + 1, `key ${key} is right in ${hits} of ${questions.length} questions`);
  }
});
