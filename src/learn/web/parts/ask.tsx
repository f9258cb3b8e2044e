import type { Question } from "../../lessons/inside";

interface QuestionPromptProps<Id extends string> {
  readonly question: Question<Id>;
  readonly guess: Id | null;
  onGuess(id: Id): void;
  /** Feedback on the learner's answer, shown once the result is known. */
  readonly reply?: string;
}

/**
 * Renders an optional question. The page's buttons work whether or not it is answered. The answer
 * stays visible next to the result.
 */
export function QuestionPrompt<Id extends string>({
  question: { ask, answers },
  guess,
  onGuess,
  reply = "",
}: QuestionPromptProps<Id>) {
  return (
    <div className="guess">
      <span>{ask}</span>
      {answers.map(({ id, say }) => (
        <button key={id} type="button" aria-pressed={guess === id} onClick={() => onGuess(id)}>
          {say}
        </button>
      ))}
      <p role="status">{reply}</p>
    </div>
  );
}
