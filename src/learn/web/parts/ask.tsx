import { type ReactNode, useEffect, useState } from "react";
import type { Answer, Question } from "../../chapters/step";
import type { StoredGuess } from "../../lessons/guesses";
import { storeFirstAnswer } from "../engine/stored-guesses";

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

interface AskProps {
  readonly question: Question;
  /** The lesson and step under which the guess is stored; omitted for a matter of opinion. */
  readonly place?: Pick<StoredGuess, "chapter" | "step">;
  /** Text of the right answer, once the cluster has shown it. */
  readonly right?: string | null | undefined;
  replyTo(guess: Answer | null): ReactNode;
}

/** Renders a question, and keeps the learner's answer for as long as the question is shown. */
export function Ask({ question, place, right = null, replyTo }: AskProps) {
  const [guess, setGuess] = useState<Answer | null>(null);
  useEffect(() => {
    if (place === undefined || guess === null || right === null) return;
    // The reply to an answer that only the cluster could judge is written for a wrong guess.
    const judge = (each: Answer): Answer =>
      each.say === right ? { ...each, right: true, reply: each.right ? each.reply : "" } : { ...each, right: false };
    storeFirstAnswer({ ...place, ask: question.ask }, judge(guess), question.answers.map(judge));
  });
  return <QuestionPrompt question={question} guess={guess} onGuess={setGuess} reply={replyTo(guess)} />;
}
