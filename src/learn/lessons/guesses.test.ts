import assert from "node:assert/strict";
import { test } from "node:test";
import type { Answer } from "../chapters/step.ts";
import { createGuess, guessesText, readGuesses, type StoredGuess, withGuess } from "./guesses.ts";

const ANSWERS: readonly Answer[] = [
  { say: "Immediately", reply: "If she had left the group, you would be right." },
  { say: "After the session timeout", right: true, reply: "She may just be slow." },
];

function guess(step: number, answer: number): StoredGuess {
  return createGuess({ chapter: "group", step, ask: "When does Ben take over?" }, ANSWERS[answer], ANSWERS);
}

test("only wrong guesses are listed, each with the right answer", () => {
  assert.equal(guess(3, 1).right, "");
  assert.equal(
    guessesText([guess(3, 0)]),
    "When does Ben take over?\nI said: Immediately. If she had left the group, you would be right.\nThe cluster: After the session timeout. She may just be slow.\n",
  );
});

test("only the latest guess per question is kept, for up to 200 questions", () => {
  assert.deepEqual(withGuess([guess(1, 0), guess(3, 0)], guess(1, 1)), [guess(3, 0), guess(1, 1)]);
  let all: readonly StoredGuess[] = [];
  for (let step = 0; step < 300; step++) all = withGuess(all, guess(step, 0));
  assert.deepEqual([all.length, all.at(-1)?.step], [200, 299]);
});

test("stored guesses are restored only if they are valid", () => {
  const all = [guess(1, 0), guess(3, 1)];
  assert.deepEqual(readGuesses(JSON.stringify(all)), all);
  for (const text of ["", "{}", "[1]", '[{"chapter":"group"}]', '[{"step":1}]', "null", "[null]"])
    assert.equal(readGuesses(text), null, text);
});
