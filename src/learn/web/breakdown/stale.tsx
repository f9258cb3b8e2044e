import { type RefObject, useEffect, useRef, useState } from "react";
import type { StoryBase } from "../../../console/event";
import { useAction } from "../../../console/web/ui/act";
import { ErrorNote } from "../../../console/web/ui/parts";
import { formatBrokerIds } from "../../story/parts";
import type { Story } from "../../story/story";
import { injectFault, send } from "../engine/actions";
import type { PartitionLocation, StoryStore } from "../engine/store";

const STALE_TOPIC = "breakdown-stale";
const FIRST_MESSAGE = "Both replicas have this.";
const SECOND_MESSAGE = "Only one replica has this.";

interface Roles {
  /** Id of the original leader, which ends up with both messages. */
  readonly holder: number;
  readonly stale: number;
}

interface Props {
  store: StoryStore;
  story: Story;
  base: StoryBase;
  isPast: boolean;
  onLocationChange(place: PartitionLocation): void;
}

/**
 * Renders an experiment in which all replicas are down and the first replica to restart lacks an
 * acknowledged record. Each step is complete when its events have arrived.
 */
export function StaleReplica({ store, story, base, isPast, onLocationChange }: Props) {
  const [guess, setGuess] = useState<string | null>(null);
  const { busy, error, act } = useAction();
  const isHere = story.topic === STALE_TOPIC;
  const [holder = 1, stale = 2] = isHere ? story.replicas : [];
  const done = isHere ? countCompletedSteps(story, { holder, stale }) : 0;
  const container = useRef<HTMLDivElement>(null);
  const keepPlace = useFocusOnNext(container, done, busy);
  const runStep = (step: () => Promise<unknown>): void => {
    keepPlace();
    void act(step);
  };

  const prepare = async (): Promise<void> => {
    await store.command("/api/experiment/stale", {});
    const place = { ...store.place, topic: STALE_TOPIC, partition: 0 };
    const opening = store.open(place);
    onLocationChange(place);
    await opening;
    await store.waitUntilLive();
    await send(store, FIRST_MESSAGE, -1);
  };

  const steps: readonly { label: string; text: string; run(): Promise<unknown> }[] = [
    {
      label: done >= 6 ? "Start over" : "Create a topic with two replicas",
      text: "One in-sync replica is enough for an acknowledgement. Both get the first message.",
      run: prepare,
    },
    {
      label: `Kill broker ${stale}, the follower`,
      text: "From now on, its replica is outdated.",
      run: () => injectFault(store, "kill", stale),
    },
    {
      label: "Send another message",
      text: `Acknowledged with one replica only, on broker ${holder}.`,
      run: () => send(store, SECOND_MESSAGE, -1),
    },
    {
      label: `Kill broker ${holder}, the leader`,
      text: "Both replicas are down.",
      run: () => injectFault(store, "kill", holder),
    },
    {
      label: `Start broker ${stale} first`,
      text: "It is running but lacks an acknowledged record, so the partition stays offline.",
      run: () => injectFault(store, "restart", stale),
    },
  ];

  return (
    <div className="stale" data-stale={done} ref={container}>
      <h3>c · The outdated replica returns first</h3>
      <p className="small">
        A replica that missed an acknowledged record must not become leader. What if no other replica is running?
        Predict:
      </p>
      <div className="choices">
        {["It becomes leader; the record is lost", "There is no leader until the other returns"].map((text) => (
          <button key={text} type="button" aria-pressed={guess === text} onClick={() => setGuess(text)}>
            {text}
          </button>
        ))}
      </div>
      <ol className="stale-steps">
        {steps.map((step, index) => (
          <li key={step.text} className={index < done ? "is-done" : index === done ? "is-next" : ""}>
            <button
              type="button"
              disabled={isPast || busy || guess === null || !base.ephemeral || (index !== done && index !== 0)}
              onClick={() => runStep(step.run)}
            >
              {step.label}
            </button>
            <span className="small">{step.text}</span>
          </li>
        ))}
        <li className={done >= 6 ? "is-done" : done === 5 ? "is-next" : ""}>
          <span className="buttons">
            <button
              type="button"
              disabled={isPast || busy || done !== 5}
              onClick={() => runStep(() => injectFault(store, "restart", holder))}
            >
              Start broker {holder}
            </button>
            <button
              type="button"
              className="danger"
              disabled={isPast || busy || done !== 5}
              onClick={() =>
                runStep(() => store.command("/api/experiment/unclean", { topic: STALE_TOPIC, partition: 0 }))
              }
            >
              Allow the unclean election
            </button>
          </span>
          <span className="small">The safe way, or unclean.leader.election.enable.</span>
        </li>
      </ol>
      <p role="status" className={story.loss !== null && isHere ? "is-wrong" : ""} data-stale-outcome>
        {isHere ? outcome(story, { holder, stale }, done, guess) : ""}
      </p>
      {isHere && story.loss !== null && done >= 6 && story.lanes.get(holder)?.state !== "running" ? (
        <button type="button" disabled={busy} onClick={() => void act(() => injectFault(store, "restart", holder))}>
          Start broker {holder}, which still has it
        </button>
      ) : null}
      <ErrorNote error={error} />
    </div>
  );
}

/**
 * Moves the keyboard focus to the next step's button once that button is enabled. The previous
 * button is disabled when pressed, so it loses the focus.
 */
function useFocusOnNext(containerRef: RefObject<HTMLDivElement | null>, done: number, busy: boolean): () => void {
  const pressedAt = useRef<number | null>(null);
  useEffect(() => {
    if (pressedAt.current === null || pressedAt.current === done || busy) return;
    pressedAt.current = null;
    if (document.activeElement !== document.body) return;
    const next = ".is-next button:not(:disabled), [data-stale-outcome] + button";
    containerRef.current?.querySelector<HTMLButtonElement>(next)?.focus({ preventScroll: true });
  }, [containerRef, done, busy]);
  return () => {
    pressedAt.current = done;
  };
}

/** Returns the number of steps whose events have arrived. */
function countCompletedSteps(story: Story, { holder, stale }: Roles): number {
  const { run } = story;
  const isUp = (id: number): boolean => {
    const lane = story.lanes.get(id);
    return lane !== undefined && story.isUp(lane);
  };
  if (run === null || story.rows[1].light === "dark") return 0;
  if (run.value !== SECOND_MESSAGE) return isUp(stale) || story.isr.includes(stale) ? 1 : 2;
  if (story.fault?.broker !== holder) return 3;
  if (story.loss !== null || isUp(holder)) return 6;
  return isUp(stale) && story.leader < 0 ? 5 : 4;
}

function outcome(story: Story, { holder, stale }: Roles, done: number, guess: string | null): string {
  const offset = story.run?.offset ?? 0;
  if (done < 5) return "";
  const isRight = guess === "There is no leader until the other returns";
  const gradeText = guess === null ? "" : isRight ? "As predicted: " : "Not as predicted: ";
  if (story.loss !== null) {
    const cut = story.returnTracker.truncationOffsetOf(holder);
    const end =
      cut === null ? "" : ` Broker ${holder} returned and truncated its log to ${cut}, so its copy is lost, too.`;
    return `Lost: ${story.loss}.${end} The record at offset ${offset} had been acknowledged.`;
  }
  if (done === 5)
    return `${gradeText}broker ${stale} is running, its log ends at ${story.lanes.get(stale)?.end ?? "?"}, and there is no leader. Eligible: ${formatBrokerIds(story.elr)}. An unclean election would lose the record at offset ${offset}.`;
  return `Broker ${holder} is the leader again, in epoch ${story.epoch}. The record at offset ${offset} is still there.`;
}
