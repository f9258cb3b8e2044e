export interface Answer {
  readonly say: string;
  readonly right?: boolean;
  /** Whether the answer is right for Apache Kafka, although Holdfast does something else. It gets credit too. */
  readonly isRightOnKafka?: true;
  /**
   * Feedback on the answer. It explains why a correct answer is correct, or when a wrong answer
   * would be.
   */
  readonly reply: string;
  /** Chapter and move that show when this wrong answer would be right, such as `alone/wipe`. */
  readonly see?: string;
}

/** A question that the learner may skip. */
export interface Question {
  readonly ask: string;
  readonly answers: readonly Answer[];
}

/** What the learner sees of a step. Each chapter or lesson adds the task that completes the step. */
export interface Step extends Partial<Question> {
  /** Omitted in a chapter, whose heading is the result of the previous move. */
  readonly heading?: string;
  /** Text that announces what will happen. */
  readonly text?: string;
  /** Label of the main button; omitted if the learner's own program completes the step. */
  readonly button?: string;
}

/**
 * Returns answers that share one reply. `right` is the index of the right answer. Omit it if the
 * cluster's events decide.
 */
export function choices(texts: readonly string[], right = -1, reply = ""): readonly Answer[] {
  return texts.map((say, index) => ({ say, right: index === right, reply }));
}

export function grade(isRight = false): string {
  return isRight ? "Right." : "Not quite.";
}
