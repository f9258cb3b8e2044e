import { backend } from "../../../../console/web/ui/backend";
import { useChange } from "../../../../console/web/ui/change";
import type { Answer } from "../../../chapters/step";
import {
  longestPart,
  PART_ANSWERS,
  type PathPart,
  partDurations,
  STOPS_QUESTION,
  type Stop,
  toStops,
} from "../../../lessons/inside";
import { explainBounds } from "../../../story/journey";
import { timeText } from "../../../story/time-bar";
import { read, send } from "../../engine/actions";
import type { StoryStore } from "../../engine/store";
import { Ask } from "../../parts/ask";
import { BrokerMark } from "../../parts/icons";
import { InTerminal, QuietButton, StepActions } from "../../parts/step";
import { useLessonCommand } from "../lesson-command";

/** Shows all events on the path of one message, to scale. */
export function Stops({ store, onNext }: { store: StoryStore; onNext(): void }) {
  const holdfast = useLessonCommand();
  const journey = store.story?.journey.stops ?? [];
  const stops = toStops(journey);
  const durations = partDurations(stops);
  const isFollowed = durations !== null && stops.some(({ part }) => part === "read");
  const {
    isPending: busy,
    error,
    start: follow,
  } = useChange(async () => {
    await send(store, "hi", -1);
    await store.waitUntil(() => (store.story?.run?.offset ?? null) !== null);
    await read(store);
  });
  return (
    <>
      <Ask
        place={{ chapter: "inside", step: 0 }}
        question={STOPS_QUESTION}
        right={durations && PART_ANSWERS[longestPart(durations)].say}
        replyTo={(guess) => guess && durations && replyTo(guess, durations)}
      />
      <StepActions
        label={busy ? "Following …" : isFollowed ? "Next" : "Follow a message"}
        isWaiting={busy}
        onPress={() => (isFollowed ? onNext() : follow())}
        error={error}
      >
        {isFollowed ? <QuietButton label="Follow another" onPress={() => follow()} /> : null}
        {backend.isInPage ? null : <InTerminal command={holdfast("trace", "story", "--send", "hi")} />}
      </StepActions>
      {durations === null ? null : <PathChart stops={stops} />}
      <p className="muted">{explainBounds(journey)}</p>
    </>
  );
}

function replyTo(guess: Answer, durations: Readonly<Record<PathPart, number>>): string {
  const longest = longestPart(durations);
  const summary = `${PART_ANSWERS[longest].say}: ${timeText(durations[longest] * 1e6)}.`;
  return guess === PART_ANSWERS[longest] ? `Right. ${summary}` : `${summary} ${guess.reply}`;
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
