import { type ReactNode, useEffect, useId } from "react";
import { loadPreference } from "../../../console/web/ui/keep";
import type { Answer, Question } from "../../chapters/step";

/** Selector for the fields in which a key types text instead of acting as a shortcut. */
export const TEXT_FIELDS = "input:not([type=radio], [type=checkbox]), textarea, select";

/** Maximum length of a heading that fits on one line. */
const MAX_HEADING_LENGTH = 46;

/** Renders the heading of a step. A long one gets smaller type. */
export function Heading({ text, id }: { text: string; id?: string }) {
  return (
    <h1 id={id} className={text.length > MAX_HEADING_LENGTH ? "is-long" : ""}>
      {text}
    </h1>
  );
}

interface PredictionProps {
  readonly question: Question;
  readonly guess: Answer | null;
  onGuess(answer: Answer): void;
  /** Text next to the answers. */
  readonly reply?: ReactNode;
}

/** Renders a question as the heading of its step. The keys 1, 2, 3, … choose an answer. */
export function Prediction({ question: { ask, answers }, guess, onGuess, reply }: PredictionProps) {
  const id = useId();
  useEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      const answer = /^[1-9]$/.test(event.key) ? answers[Number(event.key) - 1] : undefined;
      if (answer === undefined || event.ctrlKey || event.metaKey || event.altKey) return;
      if ((event.target as Element).matches(TEXT_FIELDS) || document.querySelector("dialog[open]") !== null) return;
      if (loadPreference("letters") !== "off") onGuess(answer);
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, [answers, onGuess]);
  return (
    <div className={`asked ${guess === null ? "is-open" : ""}`}>
      <div aria-live="polite">
        <Heading id={id} text={ask} />
      </div>
      <fieldset className="guess" aria-labelledby={id}>
        {answers.map((answer, index) => (
          <button
            key={answer.say}
            type="button"
            aria-pressed={guess?.say === answer.say}
            aria-keyshortcuts={String(index + 1)}
            onClick={() => onGuess(answer)}
          >
            <span aria-hidden="true">
              <kbd>{index + 1}</kbd>
            </span>
            {answer.say}
          </button>
        ))}
        <p role="status">{reply}</p>
      </fieldset>
    </div>
  );
}
