import type { Answer } from "../chapters/step.ts";

/** The learner's first answer to a question, with the question as it was worded at the time. */
export interface StoredGuess {
  /**
   * Id of the chapter. Together with the step number, it identifies the question, so playing the
   * chapter again replaces the answer.
   */
  readonly chapter: string;
  readonly step: number;
  readonly ask: string;
  readonly said: string;
  /**
   * Feedback on the answer. It explains why a correct answer is correct, or when a wrong answer
   * would be.
   */
  readonly reply: string;
  /** The right answer; "" if the learner's answer was right. */
  readonly right: string;
  readonly why: string;
}

/** Maximum number of stored answers. The chapters have fewer questions than this. */
const MAX_GUESSES = 200;

export function createGuess(
  place: Pick<StoredGuess, "chapter" | "step" | "ask">,
  { say: said, reply, right, isRightOnKafka }: Answer,
  answers: readonly Answer[],
): StoredGuess {
  const best = right === true || isRightOnKafka ? undefined : answers.find((each) => each.right === true);
  return { ...place, said, reply, right: best?.say ?? "", why: best?.reply ?? "" };
}

/** Returns the answers with `guess` appended, replacing any earlier answer to the same question. */
export function withGuess(all: readonly StoredGuess[], guess: StoredGuess): readonly StoredGuess[] {
  const others = all.filter(({ chapter, step }) => chapter !== guess.chapter || step !== guess.step);
  return [...others, guess].slice(-MAX_GUESSES);
}

/** Parses stored answers. Returns null if they are invalid. */
export function readGuesses(text: string): readonly StoredGuess[] | null {
  let found: unknown;
  try {
    found = JSON.parse(text);
  } catch {
    return null;
  }
  return Array.isArray(found) && found.every(isStoredGuess) ? found : null;
}

function isStoredGuess(value: unknown): value is StoredGuess {
  const { step, ...texts } = (value ?? {}) as Partial<StoredGuess>;
  const fields = [texts.chapter, texts.ask, texts.said, texts.reply, texts.right, texts.why];
  return Number.isInteger(step) && fields.every((each) => typeof each === "string");
}

/**
 * Formats the wrong answers as text, which the learner can send to a teacher or attach to an issue.
 */
export function guessesText(wrong: readonly StoredGuess[]): string {
  return wrong
    .map(({ ask, said, reply, right, why }) => `${ask}\nI said: ${said}. ${reply}\nThe cluster: ${right}. ${why}\n`)
    .join("\n");
}
