import { useState } from "react";
import { useAction } from "../../../../console/web/ui/act";
import { backend } from "../../../../console/web/ui/backend";
import { Copy, ErrorNote } from "../../../../console/web/ui/parts";
import {
  longestPart,
  type PathPart,
  partDurations,
  STOPS_QUESTION,
  type Stop,
  toStops,
  WRONG_GUESS_REPLIES,
} from "../../../lessons/inside";
import { explainBounds } from "../../../story/journey";
import { timeText } from "../../../story/time-bar";
import { read, send } from "../../engine/actions";
import type { StoryStore } from "../../engine/store";
import { QuestionPrompt } from "../../parts/ask";
import { PrimaryButton } from "../../parts/go";
import { BrokerMark } from "../../parts/icons";
import { useProgramName } from "../program-name";

const PART_NAMES: Readonly<Record<PathPart, string>> = {
  write: "Writing it",
  copy: "Replicating it",
  yes: "Acknowledging it",
};

interface StepProps {
  readonly store: StoryStore;
  onNext(): void;
}

/** Shows all events on the path of one message, to scale. */
export function Stops({ store, onNext }: StepProps) {
  const [guess, setGuess] = useState<PathPart | null>(null);
  const { busy, error, act } = useAction();
  const holdfast = useProgramName();
  const journey = store.story?.journey.stops ?? [];
  const stops = toStops(journey);
  const durations = partDurations(stops);
  const isFollowed = durations !== null && stops.some(({ part }) => part === "read");
  const follow = (): Promise<void> =>
    act(async () => {
      await send(store, "hi", -1);
      await store.waitUntil(() => (store.story?.run?.offset ?? null) !== null);
      await read(store);
    });
  return (
    <>
      <QuestionPrompt<PathPart>
        question={STOPS_QUESTION}
        guess={guess}
        onGuess={setGuess}
        reply={guess === null || durations === null ? "" : replyTo(guess, durations)}
      />
      <div className="act">
        <PrimaryButton isWaiting={busy} onPress={() => (isFollowed ? onNext() : void follow())}>
          {busy ? "Following …" : isFollowed ? "Next" : "Follow one"}
        </PrimaryButton>
        {isFollowed ? (
          <button type="button" className="quiet" onClick={() => void follow()}>
            Follow another
          </button>
        ) : null}
        {backend.isInPage ? null : (
          <span className="yourself wide">
            or in your terminal: <Copy text={`${holdfast} trace story --send hi`} />
          </span>
        )}
      </div>
      <ErrorNote error={error} />
      {durations === null ? null : <PathChart stops={stops} />}
      <p className="muted">{explainBounds(journey)}</p>
    </>
  );
}

function replyTo(guess: PathPart, durations: Readonly<Record<PathPart, number>>): string {
  const longest = longestPart(durations);
  const summary = `${PART_NAMES[longest]}: ${timeText(durations[longest] * 1e6)}.`;
  return guess === longest ? `Right. ${summary}` : `${summary} ${WRONG_GUESS_REPLIES[guess]}`;
}

function PathChart({ stops }: { stops: readonly Stop[] }) {
  // Leave out the read, because its time depends on when the learner requests it.
  const end = Math.max(...stops.filter(({ part }) => part !== "read").map(({ ms }) => ms), 0.001);
  return (
    <ol className="stops">
      {stops.map(({ key, label, broker, ms, part }) => (
        <li key={key} className={`is-${part}`}>
          <BrokerMark id={broker} />
          <span>{label}</span>
          <span className="rail" aria-hidden="true">
            {part === "read" ? null : (
              <i style={{ "--at": `${Math.max(0, Math.min(100, (ms / end) * 100))}%` } as React.CSSProperties} />
            )}
          </span>
          <span className="num">
            {part === "read" ? "when you read it" : ms < 0.005 ? "immediately" : timeText(ms * 1e6)}
          </span>
        </li>
      ))}
    </ol>
  );
}
