import type { Answer } from "../../chapters/chapter";
import type { Question } from "../../story/telling";
import type { StoryStore } from "../engine/store";
import { storeGuess } from "../engine/stored-guesses";
import { QuestionPrompt } from "./ask";
import { Icon } from "./icons";

/** Renders a chapter's question, and records the learner's answer. */
export function Guess({ question: { ask, answers, guess, reply }, store }: { question: Question; store: StoryStore }) {
  const onGuess = (id: string): void => {
    const { chapter } = store;
    const answer = answers.find(({ say }) => say === id);
    if (chapter === null || answer === undefined) return;
    storeGuess(chapter, ask, answer);
    chapter.guess = answer;
    store.setChapter(chapter);
  };
  return (
    <QuestionPrompt
      question={{ ask, answers: answers.map(({ say }) => ({ id: say, say })) }}
      guess={guess?.say ?? null}
      onGuess={onGuess}
      reply={reply}
    />
  );
}

interface VerdictProps {
  readonly guess: Answer;
  /** Plays the chapter in which a wrong guess would be right; omitted if the page cannot. */
  onDemonstrate?(): void;
}

/** Tells the learner whether a prediction came true. For a wrong one, says when it would have. */
export function Verdict({ guess: { say, right = false, reply, see }, onDemonstrate }: VerdictProps) {
  return (
    <p className="settled-guess">
      <b className={right ? "good" : ""}>
        <Icon name={right ? "check" : "cross"} /> Your guess “{say}” was {right ? "right" : "wrong"}.
      </b>{" "}
      {reply}{" "}
      {see === undefined || onDemonstrate === undefined ? null : (
        <button type="button" className="quiet" onClick={onDemonstrate}>
          See it
        </button>
      )}
    </p>
  );
}
