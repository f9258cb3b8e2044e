import { type ReactNode, useState } from "react";
import type { Answer, Question } from "../../chapters/step";

interface QuestionPromptProps {
  readonly question: Question;
  readonly guess: Answer | null;
  onGuess(answer: Answer): void;
  /** Feedback on the learner's answer, shown once the result is known. */
  readonly reply: ReactNode;
}

/**
 * Renders an optional question. The page's buttons work whether or not it is answered. The answer
 * stays visible next to the result.
 */
export function QuestionPrompt({ question: { ask, answers }, guess, onGuess, reply }: QuestionPromptProps) {
  return (
    <fieldset className="guess">
      <legend>{ask}</legend>
      {answers.map((answer) => (
        <button key={answer.say} type="button" aria-pressed={guess?.say === answer.say} onClick={() => onGuess(answer)}>
          {answer.say}
        </button>
      ))}
      <p role="status">{reply}</p>
    </fieldset>
  );
}

/** Renders a question, and keeps the learner's answer for as long as the question is shown. */
export function Ask({ question, replyTo }: { question: Question; replyTo(guess: Answer | null): ReactNode }) {
  const [guess, setGuess] = useState<Answer | null>(null);
  return <QuestionPrompt question={question} guess={guess} onGuess={setGuess} reply={replyTo(guess)} />;
}
