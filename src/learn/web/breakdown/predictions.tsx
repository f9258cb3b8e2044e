import { useState } from "react";
import type { ConsoleEvent } from "../../../console/event";
import { type Answer, choices, grade, type Question } from "../../chapters/step";
import { formatBrokerIds } from "../../story/parts";
import type { Story } from "../../story/story";
import type { StoryStore } from "../engine/store";
import { QuestionPrompt } from "../parts/ask";

export type PredictionKind = "offset" | "leader" | "read";

interface Prediction {
  readonly kind: PredictionKind;
  readonly guess: Answer;
  /**
   * Text of the question at the time the learner answered it. The text names the leader, so it may
   * have changed since.
   */
  readonly question: string;
  /**
   * Sequence number of the last event before the prediction. The next event of the matching kind
   * determines whether the prediction was right.
   */
  readonly after: number;
}

export interface PredictionResult {
  readonly kind: PredictionKind;
  readonly seq: number;
  readonly isRight: boolean;
  readonly text: string;
}

export interface Predictions {
  readonly isOn: boolean;
  of(kind: PredictionKind): Prediction | null;
  /** Returns the result of the prediction, or null if there is no prediction or no result yet. */
  outcome(kind: PredictionKind): PredictionResult | null;
  /** Predictions whose outcome is known, oldest first. */
  readonly results: readonly PredictionResult[];
  predict(kind: PredictionKind, guess: Answer, question: string): void;
}

/**
 * Stores the learner's predictions about the displayed partition and checks them against the
 * events.
 */
export function usePredictions(store: StoryStore, story: Story | null, isOn: boolean): Predictions {
  const [made, setMade] = useState<{ place: string; all: readonly Prediction[] }>({ place: "", all: [] });
  const { topic, partition, isScratch } = store.place;
  const place = `${topic}-${partition} ${isScratch}`;
  const all = made.place === place ? made.all : [];
  const outcomes = new Map<Prediction, PredictionResult>();
  if (story !== null) {
    for (const each of all) {
      const graded = evaluatePrediction(each, store.events, story);
      if (graded !== null) outcomes.set(each, graded);
    }
  }
  const newest = (kind: PredictionKind): Prediction | null => all.findLast((each) => each.kind === kind) ?? null;
  return {
    isOn,
    of: newest,
    outcome(kind) {
      const last = newest(kind);
      return last === null ? null : (outcomes.get(last) ?? null);
    },
    results: [...outcomes.values()].sort((a, b) => a.seq - b.seq),
    predict(kind, guess, question) {
      // A new prediction replaces a pending prediction of the same kind.
      const kept = all.filter((each) => each.kind !== kind || outcomes.has(each));
      setMade({ place, all: [...kept, { kind, guess, question, after: story?.seq ?? 0 }] });
    },
  };
}

const DELIVERED = "Yes, the same bytes";
const leaderName = (id: number): string => (id < 0 ? "Nobody" : `Broker ${id}`);

/** Returns the question for a prediction. The reply to each answer says how to test it. */
function questionAbout(kind: PredictionKind, story: Story): Question {
  const { hw, leader, replicaBrokers } = story;
  if (kind === "read")
    return { ask: "Will it be delivered?", answers: choices([DELIVERED, "No"], -1, "Now press Read it.") };
  if (kind === "offset") {
    const offsets = hw > 0 ? [hw - 1, hw, hw + 1] : [0, 1];
    return { ask: "Which offset will the message get?", answers: choices(offsets.map(String), -1, "Now press Run.") };
  }
  const isLed = replicaBrokers.some((lane) => lane.id === leader && story.isUp(lane));
  const names = [...replicaBrokers.map(({ id }) => id).filter((id) => id !== leader), -1].map(leaderName);
  return {
    ask: `If ${isLed ? `broker ${leader}, the leader,` : "the leader"} is killed, which broker becomes leader?`,
    answers: choices(names, -1, isLed ? `Now kill broker ${leader}.` : "There is no leader now."),
  };
}

/**
 * Asks the learner to predict what a button will do, and shows the result after the button has been
 * pressed.
 */
export function Predict({
  predictions,
  kind,
  story,
}: {
  predictions: Predictions;
  kind: PredictionKind;
  story: Story;
}) {
  if (!predictions.isOn) return null;
  const question = questionAbout(kind, story);
  const latest = predictions.of(kind);
  const outcome = predictions.outcome(kind);
  const guess = outcome === null ? (latest?.guess ?? null) : null;
  const earlier = latest?.question === question.ask ? "" : latest?.question;
  return (
    <div className="prediction small" data-guess={kind}>
      <QuestionPrompt
        question={question}
        guess={guess}
        onGuess={(answer) => predictions.predict(kind, answer, question.ask)}
        reply={
          outcome === null ? (
            guess && question.answers[0].reply
          ) : (
            <>
              {earlier} <Outcome graded={outcome} />
            </>
          )
        }
      />
    </div>
  );
}

export function Outcome({ graded }: { graded: PredictionResult }) {
  return (
    <span className={graded.isRight ? "is-right" : "is-wrong"}>
      <b>{grade(graded.isRight)}</b> {graded.text} <a href={`#event-${graded.seq}`}>#{graded.seq}</a>
    </span>
  );
}

function evaluatePrediction(
  { kind, guess, after }: Prediction,
  events: readonly ConsoleEvent[],
  story: Story,
): PredictionResult | null {
  for (const event of events) {
    if (event.seq <= after || event.topic !== story.topic || event.partition !== story.partition) continue;
    const result = OUTCOME_CHECKS[kind](event);
    if (result !== null) return { kind, seq: event.seq, isRight: result.say === guess.say, text: result.reply };
  }
  return null;
}

function checkLeader({ kind, leader = -1, epoch, isr = [] }: ConsoleEvent): Answer | null {
  if (kind !== "leader") return null;
  const reply =
    leader < 0
      ? `There is no leader in epoch ${epoch}: no in-sync replica is running.`
      : `Broker ${leader} is the leader in epoch ${epoch}; in sync: ${formatBrokerIds(isr)}.`;
  return { say: leaderName(leader), reply };
}

function checkOffset({ kind, offset }: ConsoleEvent): Answer | null {
  if (kind !== "acknowledged") return null;
  return { say: String(offset), reply: `It is at offset ${offset}, the log end offset before it was appended.` };
}

/** Functions that return the right answer according to an event, or null if it decides nothing. */
const OUTCOME_CHECKS = { leader: checkLeader, offset: checkOffset, read: checkRead } as const;

function checkRead({ kind, broker, offset, hw, cause, detail }: ConsoleEvent): Answer | null {
  if (kind !== "read") return null;
  if (detail?.failed === true) return { say: "No", reply: `The consumer got nothing: ${cause}.` };
  const where = `Broker ${broker} served offset ${offset}, below high watermark ${hw}`;
  return detail?.equal === true
    ? { say: DELIVERED, reply: `${where}, with the bytes that were sent.` }
    : { say: "No", reply: `${where}, but not with the bytes that were sent.` };
}
