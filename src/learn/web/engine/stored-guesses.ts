import type { ChapterRun } from "../../chapters/chapter";
import type { Answer } from "../../chapters/step";
import { createGuess, readGuesses, type StoredGuess, withGuess } from "../../lessons/guesses";
import { readProgress, storeProgress } from "./progress";

const STORAGE_KEY = "guesses";

/**
 * Answers given since the page was opened, kept in case the browser cannot store them; null if
 * there are none.
 */
let sessionGuesses: readonly StoredGuess[] | null = null;

export function storedGuesses(): { readonly guesses: readonly StoredGuess[]; readonly problem: string } {
  const { text, problem } = readProgress(STORAGE_KEY);
  const read = text === null ? [] : readGuesses(text);
  if (read === null && sessionGuesses === null)
    return { guesses: [], problem: "The guesses stored in this browser are damaged, so the list starts over." };
  return { guesses: sessionGuesses ?? read ?? [], problem };
}

/**
 * Stores the learner's answer to a question. Once the learner has seen a reply, later answers count
 * only if the chapter is played again.
 */
export function storeGuess(run: ChapterRun, ask: string, answer: Answer): void {
  const { chapter, completedSteps, guess, isPredicting, whatIf } = run;
  if ((guess !== null && !isPredicting) || whatIf !== null) return;
  const answers = chapter.steps[completedSteps]?.answers ?? [];
  storeAnswer({ chapter: chapter.id, step: completedSteps, ask }, answer, answers);
}

export function storeAnswer(
  place: Pick<StoredGuess, "chapter" | "step" | "ask">,
  answer: Answer,
  answers: readonly Answer[],
): void {
  sessionGuesses = withGuess(storedGuesses().guesses, createGuess(place, answer, answers));
  storeProgress(STORAGE_KEY, JSON.stringify(sessionGuesses));
}

/** Stores an answer to a question that can be answered again once its reply is shown. Only the first answer counts. */
export function storeFirstAnswer(...given: Parameters<typeof storeAnswer>): void {
  const [{ chapter, step }] = given;
  if (!storedGuesses().guesses.some((each) => each.chapter === chapter && each.step === step)) storeAnswer(...given);
}

export function deleteGuesses(): void {
  sessionGuesses = [];
  storeProgress(STORAGE_KEY, "[]");
}
