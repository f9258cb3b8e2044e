import { type ReactNode, useState } from "react";
import { loadPreference, savePreference } from "../../../console/web/ui/keep";
import { FIRST_SCENE } from "../../chapters/path";
import { choices, grade, type Question } from "../../chapters/step";
import type { BoardView } from "../../story/summary";
import { storeFirstAnswer } from "../engine/stored-guesses";
import { QuestionPrompt } from "../parts/ask";
import { Card } from "./card";
import type { LoadedControls } from "./controls";
import { Outcome } from "./predictions";

/** A question with a hint, and the row of the process table that answers it. */
type QuizQuestion = Question & { hint: string; row: number };

/** Returns the index of the first question's right answer, which depends on how many brokers the learner killed. */
function brokerStatusAnswer(status: string): number {
  if (status === "" || status.startsWith("One broker down")) return 0;
  if (status === "All brokers up") return 1;
  return status === "All brokers down" ? 2 : 3;
}

const questionsAbout = (story: BoardView): readonly QuizQuestion[] => [
  {
    ask: "What is the broker status in row 3 of the process table?",
    answers: choices(
      ["One broker down", "All brokers up", "All brokers down", "Some brokers down"],
      brokerStatusAnswer(story.rows[2].brokers),
      story.rows[2].light === "dark"
        ? "One broker fails in that row. Kill one to see it in the table."
        : `In your run: ${story.rows[2].brokers}.`,
    ),
    hint: "See the “Broker status” column.",
    row: 3,
  },
  {
    ask: "In which row of the table does the client read the message despite a broker failure?",
    answers: choices(
      ["Row 2", "Row 3", "Row 4", "Row 5"],
      2,
      story.rows[3].light === "dark"
        ? "Read your message back to see it in the table."
        : `In your run it was read from ${story.rows[3].evidence[0]?.value ?? "the new leader"}.`,
    ),
    hint: "See the “Action” column.",
    row: 4,
  },
  {
    ask: "Suppose the broker that fails in row 3 had the only replica. What would happen to the message?",
    answers: choices(
      [
        "The message would stay available",
        "Nobody could read it until the broker returns",
        "It would be lost immediately",
        "It would be replicated more often",
      ],
      1,
      "The message is lost if that broker's disk is lost. If only its process dies, the message stays on the disk until the broker returns.",
    ),
    hint: "Where does a broker keep its messages?",
    row: 3,
  },
];

/** Renders the questions. The browser remembers the answers. */
export function Quiz({ story, children }: { story: BoardView; children?: ReactNode }) {
  return (
    <Card title="Quiz" tag="test your understanding" id="quiz">
      {questionsAbout(story).map((question, index) => (
        <SavedQuestion key={question.ask} number={index + 1} question={question} />
      ))}
      {children}
    </Card>
  );
}

function SavedQuestion({ number, question }: { number: number; question: QuizQuestion }) {
  const name = `quiz-${number}`;
  const { hint, row } = question;
  const [said, setSaid] = useState(() => loadPreference(name));
  const guess = question.answers.find(({ say }) => say === said) ?? null;
  return (
    <div className="question" data-question={number}>
      <QuestionPrompt
        question={question}
        guess={guess}
        onGuess={(answer) => {
          setSaid(answer.say);
          savePreference(name, answer.say);
          storeFirstAnswer({ chapter: FIRST_SCENE, step: number, ask: question.ask }, answer, question.answers);
        }}
        reply={
          guess && (
            <span className={guess.right ? "is-right" : "is-wrong"}>{`${grade(guess.right)} ${guess.reply}`}</span>
          )
        }
      />
      <p className="small">
        {/* The row's number is the answer to one of the questions. */}
        Hint: {hint} {guess === null ? null : <a href={`#row-${row}`}>Show row {row}</a>}
      </p>
    </div>
  );
}

export function Score({
  predictions,
  onTogglePredictions,
}: Pick<LoadedControls, "predictions" | "onTogglePredictions">) {
  const { isOn, results } = predictions;
  const right = results.filter(({ isRight }) => isRight).length;
  return (
    <div className="score">
      <h3>Predict, then act</h3>
      <p>
        {isOn
          ? "Under Experiment, there is now a question next to each button that sends, kills or reads."
          : "Predict the result before you act. The cluster's next event shows whether you were right."}
      </p>
      <button type="button" aria-pressed={isOn} onClick={() => onTogglePredictions(!isOn)}>
        Predict first
      </button>
      {results.length === 0 ? null : (
        <>
          <p data-score>
            <b>
              {right} of {results.length}
            </b>{" "}
            {results.length === 1 ? "prediction was" : "predictions were"} right.
          </p>
          <ol className="graded small">
            {results.slice(-MAX_SHOWN).map((each) => (
              <li key={`${each.kind}-${each.seq}`}>
                <Outcome graded={each} />
              </li>
            ))}
          </ol>
        </>
      )}
    </div>
  );
}

const MAX_SHOWN = 6;
