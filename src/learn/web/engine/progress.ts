/** The learner's progress in a lesson, as stored in this browser. */
export interface StoredProgress {
  /** The stored text; null if there is none. */
  readonly text: string | null;
  /** Sentence that explains why progress cannot be stored; "" if it can be stored. */
  readonly problem: string;
}

export function readProgress(name: string): StoredProgress {
  try {
    return { text: localStorage.getItem(`holdfast.${name}`), problem: "" };
  } catch {
    return { text: null, problem: "This browser cannot save your progress. Next time, you will start over." };
  }
}

/**
 * Stores the learner's progress in a lesson. Returns "" on success, or a sentence that explains the
 * error.
 */
export function storeProgress(name: string, text: string): string {
  try {
    localStorage.setItem(`holdfast.${name}`, text);
    return "";
  } catch (problem) {
    return (problem as Error).name === "QuotaExceededError"
      ? "This browser has no storage left, so it cannot save your progress."
      : "This browser cannot save your progress. Next time, you will start over.";
  }
}
