import { useState } from "react";
import type { ConsoleEvent } from "../../../console/event";
import { formatBrokerIds } from "../../story/parts";
import type { Story } from "../../story/story";
import type { StoryStore } from "../engine/store";

export type PredictionKind = "offset" | "leader" | "read";

interface Prediction {
  readonly kind: PredictionKind;
  readonly guess: string;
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
  predict(kind: PredictionKind, guess: string, question: string): void;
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

interface GuessProps {
  readonly predictions: Predictions;
  readonly kind: PredictionKind;
  readonly question: string;
  /** Action that tests the prediction, phrased as an imperative. */
  readonly actionLabel: string;
  readonly options: readonly { readonly guess: string; readonly label: string }[];
}

/**
 * Asks the learner to predict what a button will do, and shows the result after the button has been
 * pressed.
 */
export function Guess({ predictions, kind, question, actionLabel, options }: GuessProps) {
  if (!predictions.isOn) return null;
  const latest = predictions.of(kind);
  const outcome = predictions.outcome(kind);
  const isOpen = latest !== null && outcome === null;
  return (
    <fieldset className="guess" data-guess={kind}>
      <legend>
        <span className="guess-mark" aria-hidden="true">
          ?
        </span>
        {question}
      </legend>
      <div className="choices">
        {options.map(({ guess, label }) => (
          <button
            key={guess}
            type="button"
            aria-pressed={isOpen && latest.guess === guess}
            onClick={() => predictions.predict(kind, guess, question)}
          >
            {label}
          </button>
        ))}
      </div>
      <p className="small" role="status">
        {isOpen ? actionLabel : null}
        {outcome === null ? null : (
          <>
            {latest === null || latest.question === question ? "" : `${latest.question} `}
            <Outcome graded={outcome} />
          </>
        )}
      </p>
    </fieldset>
  );
}

export function Outcome({ graded }: { graded: PredictionResult }) {
  return (
    <span className={graded.isRight ? "is-right" : "is-wrong"}>
      <b>{graded.isRight ? "Right." : "Not quite."}</b> {graded.text} <a href={`#event-${graded.seq}`}>#{graded.seq}</a>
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
    if (result !== null) return { kind, seq: event.seq, isRight: result.guess === guess, text: result.text };
  }
  return null;
}

interface CorrectAnswer {
  /** Id of the answer that this event proves right. */
  readonly guess: string;
  readonly text: string;
}

function checkLeader({ kind, leader = -1, epoch, isr = [] }: ConsoleEvent): CorrectAnswer | null {
  if (kind !== "leader") return null;
  const text =
    leader < 0
      ? `There is no leader in epoch ${epoch}: no in-sync replica is running.`
      : `Broker ${leader} is the leader in epoch ${epoch}; in sync: ${formatBrokerIds(isr)}.`;
  return { guess: String(leader), text };
}

function checkOffset({ kind, offset }: ConsoleEvent): CorrectAnswer | null {
  if (kind !== "acknowledged") return null;
  return { guess: String(offset), text: `It is at offset ${offset}, the log end offset before it was appended.` };
}

const OUTCOME_CHECKS = { leader: checkLeader, offset: checkOffset, read: checkRead } as const;

function checkRead({ kind, broker, offset, hw, cause, detail }: ConsoleEvent): CorrectAnswer | null {
  if (kind !== "read") return null;
  if (detail?.failed === true) return { guess: "no", text: `The consumer got nothing: ${cause}.` };
  const where = `Broker ${broker} served offset ${offset}, below high watermark ${hw}`;
  return detail?.equal === true
    ? { guess: "yes", text: `${where}, with the bytes that were sent.` }
    : { guess: "no", text: `${where}, but not with the bytes that were sent.` };
}
