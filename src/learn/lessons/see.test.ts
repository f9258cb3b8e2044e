import assert from "node:assert/strict";
import { test } from "node:test";
import { checkFirstCopy, FATES, phasesOf, ROWS, SEE_STEPS, SENT_ONCE } from "./see.ts";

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

test("the leader is said to have the message only once it has written it", () => {
  const marks = [[], [], [2], [2, 3], [2, 3, 1], [2, 3, 1]].map((had, us) => ({
    ...{ us, nth: 1, kind: "", broker: 2, peer: -1 },
    had,
    isPromised: us === 5,
  }));
  assert.deepEqual(
    phasesOf({ leader: 2, brokers: [1, 2, 3], marks }).map(({ name, count }) => `${count} ${name}`),
    ["2 not written yet", "1 only broker 2 has it", "2 a follower has it too", "1 acknowledged"],
  );
});

test("only the moment of the first follower's copy completes the first step, and others say where to look", () => {
  const marks = [[], [2], [2, 3], [2, 3, 1]].map((had, us) => ({
    ...{ us, nth: 1, kind: "", broker: had.at(-1) ?? 2, peer: -1, isPromised: false },
    had,
  }));
  const check = (index: number) => checkFirstCopy({ leader: 2, brokers: [1, 2, 3], marks }, index);
  assert.deepEqual(check(1), { isDone: false, says: "No follower has a copy yet. Go right." });
  assert.deepEqual(check(3), { isDone: false, says: "The first follower got its copy earlier. Go left." });
  assert.ok(check(2).isDone);
});
