import { useState } from "react";
import type { Story } from "../../story/story";
import { Outcome, type Predictions } from "./predictions";

interface Question {
  readonly text: string;
  readonly options: readonly string[];
  readonly right: number;
  readonly hint: string;
  readonly row: number;
  why(story: Story): string;
}

const QUESTIONS: readonly Question[] = [
  {
    text: "What is the broker status at step 3?",
    options: ["One broker down", "All brokers up", "All brokers down", "Some brokers down"],
    right: 0,
    hint: "See the “Broker status” column.",
    row: 3,
    why: (story) =>
      story.rows[2].light === "dark"
        ? "One broker fails at that step. Kill one to see it in the table."
        : `In your run: ${story.rows[2].brokers}.`,
  },
  {
    text: "At which step does the client read the message despite a broker failure?",
    options: ["Step 2", "Step 3", "Step 4", "Step 5"],
    right: 2,
    hint: "See the column Action.",
    row: 4,
    why: (story) =>
      story.rows[3].light === "dark"
        ? "Read your message back to see it in the table."
        : `In your run it was served by ${story.rows[3].evidence[0]?.value ?? "the new leader"}.`,
  },
  {
    text: "If the failed broker had the only replica, what would happen at step 3?",
    options: [
      "The message would stay available",
      "Nobody could read it until the broker returns",
      "It would be lost immediately",
      "It would be replicated more often",
    ],
    right: 1,
    hint: "Which brokers would still have it?",
    row: 3,
    why: () => "Killing a process does not delete its data. The message is lost only if its disk is lost, too.",
  },
];

interface QuizProps {
  readonly predictions: Predictions;
  readonly story: Story;
  onTogglePredictions(on: boolean): void;
}

export function Quiz({ predictions, story, onTogglePredictions }: QuizProps) {
  return (
    <section className="card quiz" id="quiz" aria-label="Quiz">
      <header>
        <h2>Test your understanding</h2>
      </header>
      {QUESTIONS.map((question, index) => (
        <QuestionCard key={question.text} question={question} number={index + 1} story={story} />
      ))}
      <Score predictions={predictions} onTogglePredictions={onTogglePredictions} />
    </section>
  );
}

function Score({ predictions, onTogglePredictions }: Pick<QuizProps, "predictions" | "onTogglePredictions">) {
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

interface QuestionCardProps {
  question: Question;
  number: number;
  story: Story;
}

function QuestionCard({ question, number, story }: QuestionCardProps) {
  const [chosen, setChosen] = useState<number | null>(null);
  return (
    <fieldset className="question" data-question={number}>
      <legend>{question.text}</legend>
      <div className="choices">
        {question.options.map((option, index) => (
          <button
            key={option}
            type="button"
            aria-pressed={chosen === index}
            className={chosen === null || chosen !== index ? "" : index === question.right ? "is-right" : "is-wrong"}
            onClick={() => setChosen(index)}
          >
            <span aria-hidden="true">{"ABCD"[index]}</span> {option}
          </button>
        ))}
      </div>
      <p className="small">
        Hint: {question.hint} <a href={`#row-${question.row}`}>Show step {question.row}</a>
      </p>
      <p role="status" className={chosen === null ? "" : chosen === question.right ? "is-right" : "is-wrong"}>
        {chosen === null ? "" : `${chosen === question.right ? "Right. " : "Not quite. "}${question.why(story)}`}
      </p>
    </fieldset>
  );
}
