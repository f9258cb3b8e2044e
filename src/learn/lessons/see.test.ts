import assert from "node:assert/strict";
import { test } from "node:test";
import { FATES, ROWS, SEE_STEPS, SENT_ONCE } from "./see.js";

const wordsIn = (text: string): number => text.split(/\s+/).filter((word) => word !== "").length;

test("steps of the leader failure lesson have at most 40 words, in sentences of at most 16 words", () => {
  const steps = SEE_STEPS.map(({ heading, text, button }) => `${heading} ${text} ${button}`);
  for (const step of steps) assert.ok(wordsIn(step) <= 40, step);
  const others = [
    ...Object.values(ROWS).map(({ name, says }) => `${name}. ${says}`),
    ...Object.values(FATES),
    SENT_ONCE,
  ];
  for (const sentence of [...steps, ...others].flatMap((text) => text.split(/[.?]/)))
    assert.ok(wordsIn(sentence) <= 16, sentence);
});
