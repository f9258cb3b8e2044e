import assert from "node:assert/strict";
import { test } from "node:test";
import { findChapter } from "../chapters/chapters.js";
import { ELEMENT_HINTS, hintForAction } from "../story/hints.js";
import { CARDS } from "./cards.js";
import { CODE_STEPS } from "./code-steps.js";
import { CHOICES, COST_STEPS } from "./cost-steps.js";
import { FIRST_SCENE } from "./first-scene.js";
import { STOPS_QUESTION, WRONG_GUESS_REPLIES } from "./inside.js";
import { proofSteps } from "./proof-steps.js";
import { PHASE_TEXTS } from "./protocols.js";

const MAX_SENTENCE = 16;
const MAX_STEP = 40;

/** Groups of texts that a learner reads at the same time. */
const STEPS: readonly (readonly string[])[] = [
  ...CARDS.map(({ question, answer }) => [question, answer]),
  ...CODE_STEPS.map(({ heading, text }) => [heading, text]),
  ...proofSteps(true).map(({ heading, text }) => [heading, text]),
  ...COST_STEPS.map(({ heading, text, question }) => [heading, text, question.ask]),
  ...COST_STEPS.map(({ conclusion }) => [conclusion]),
  ...Object.values(PHASE_TEXTS).map(({ heading, text }) => [heading, text]),
  ...CHOICES.map(({ ask, why }) => [ask, why]),
  ...Object.values(ELEMENT_HINTS).map((what) => [what]),
  ...(["send", "read", "skip", "retry"] as const).map((each) => [hintForAction({ do: each, label: "" })]),
  ...(["kill", "start", "heal"] as const).map((each) => [hintForAction({ do: each, broker: 1, label: "" })]),
  [STOPS_QUESTION.ask, ...Object.values(WRONG_GUESS_REPLIES)],
];

const countWords = (text: string): number => text.split(/\s+/).filter((word) => /\w/.test(word)).length;

test("lessons show at most 40 words at a time, in sentences of at most 16 words", () => {
  const long = STEPS.flat()
    .flatMap((text) => text.split(/(?<=[.?!:])\s+/))
    .filter((sentence) => countWords(sentence) > MAX_SENTENCE);
  assert.deepEqual(long, []);
  assert.deepEqual(
    STEPS.filter((step) => countWords(step.join(" ")) > MAX_STEP),
    [],
  );
});

test("every right answer is among the offered answers", () => {
  for (const { question, right } of [...COST_STEPS, ...CHOICES.map((choice) => ({ ...choice, question: choice }))])
    assert.ok(
      question.answers.some(({ id }) => id === right),
      question.ask,
    );
});

test("every card refers to an existing scene", () => {
  assert.deepEqual(
    CARDS.filter(({ scene }) => scene !== FIRST_SCENE && findChapter(scene) === null),
    [],
  );
});
