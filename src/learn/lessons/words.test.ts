import assert from "node:assert/strict";
import { test } from "node:test";
import { findChapter } from "../chapters/chapters.ts";
import { FIRST_SCENE } from "../chapters/path.ts";
import { ELEMENT_HINTS, hintForAction } from "../story/hints.ts";
import { CARDS } from "./cards.ts";
import { CODE_ENDING, CODE_STEPS } from "./code-steps.ts";
import { CHOICES, COST_STEPS } from "./cost-steps.ts";
import { INSIDE_STEPS, STOPS_QUESTION } from "./inside.ts";
import { PROOF_STEPS } from "./proof-steps.ts";
import { PHASE_TEXTS } from "./protocols.ts";

const MAX_SENTENCE = 16;
const MAX_STEP = 40;

/** Groups of texts that a learner reads at the same time. */
const STEPS: readonly (readonly string[])[] = [
  ...CARDS.map(({ question, answer }) => [question, answer]),
  ...[...CODE_STEPS, CODE_ENDING, ...PROOF_STEPS, ...COST_STEPS, ...INSIDE_STEPS, ...Object.values(PHASE_TEXTS)].map(
    ({ heading = "", text = "", ask = "" }) => [heading, text, ask],
  ),
  ...[...COST_STEPS, ...CHOICES].flatMap(({ ask, answers }) => answers.map(({ reply }) => [ask, reply])),
  ...Object.values(ELEMENT_HINTS).map((what) => [what]),
  ...(["send", "read", "skip", "retry"] as const).map((each) => [hintForAction({ do: each, label: "" })]),
  ...(["kill", "start", "heal"] as const).map((each) => [hintForAction({ do: each, broker: 1, label: "" })]),
  [STOPS_QUESTION.ask, ...STOPS_QUESTION.answers.map(({ reply }) => reply)],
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
  for (const { ask, answers } of [...COST_STEPS, ...CHOICES])
    assert.equal(answers.filter(({ right }) => right).length, 1, ask);
});

test("every card refers to an existing scene", () => {
  assert.deepEqual(
    CARDS.filter(({ scene }) => scene !== FIRST_SCENE && findChapter(scene) === null),
    [],
  );
});
