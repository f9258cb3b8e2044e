import { useEffect, useRef, useState } from "react";
import { command } from "../../../../console/web/ui/api";
import { backend } from "../../../../console/web/ui/backend";
import { useChange } from "../../../../console/web/ui/change";
import { Loading } from "../../../../console/web/ui/parts";
import { grade } from "../../../chapters/step";
import { ackTimes, countWork } from "../../../lessons/cost";
import { CHOICES, COST_STEPS, type CostStep } from "../../../lessons/cost-steps";
import type { StoryStore } from "../../engine/store";
import { Ask } from "../../parts/ask";
import { QuietButton, StepActions, StepText } from "../../parts/step";
import { buildAccount, useTopic } from "../topic";
import { DEFAULT_DELAY, type Delay, Delays } from "./delays";
import { Leaders, Times, Work } from "./tables";
import { killAndPauseLeaders, sendAlternately, sendToEach, sendWithSlowFollower } from "./trials";

const REPLICATION_FACTORS = [1, 2, 3] as const;
/**
 * Returns a topic name with the prefix that marks data as temporary. Without this prefix, the
 * single-replica topic would prevent chapters from wiping the disk that stores it.
 */
const topicFor = (copies: number): string => `breakdown-cost-${copies}`;

/**
 * Renders the lesson on the cost of acknowledgements. The learner guesses the cost, and the lesson
 * then measures the brokers' work and latency.
 */
export function Page() {
  const stores = [useTopic(topicFor(1)), useTopic(topicFor(2)), useTopic(topicFor(3))];
  const [at, setAt] = useState(0);
  const [delay, setDelay] = useState(DEFAULT_DELAY);
  const isSlow = useRef(false);
  isSlow.current = delay !== DEFAULT_DELAY;
  useEffect(
    () => () => {
      // Reset the delays when the learner leaves, because the cluster would seem inexplicably slow
      // on other pages. The request may fail if the cluster no longer exists.
      if (isSlow.current) command("/api/delays", DEFAULT_DELAY).catch(() => undefined);
    },
    [],
  );
  if (stores.some(({ base }) => base === null)) return <Loading what="the cluster" />;
  const step = COST_STEPS[at];
  if (step === undefined) return <Choices />;
  return (
    <Trial key={step.id} step={step} stores={stores} delay={delay} onDelay={setDelay} onNext={() => setAt(at + 1)} />
  );
}

interface TrialProps {
  readonly step: CostStep;
  readonly stores: readonly StoryStore[];
  readonly delay: Delay;
  onDelay(delay: Delay): void;
  onNext(): void;
}

function Trial({ step, stores, delay, onDelay, onNext }: TrialProps) {
  const { id, heading, text, answers, button } = step;
  /** Sequence number of the last event before the current trial. */
  const [since, setSince] = useState<number | null>(null);
  const [isDone, setDone] = useState(false);
  const [, , store] = stores;
  const isTimed = id !== "work";
  const {
    isPending: busy,
    error,
    start,
  } = useChange(async (send) => {
    setDone(false);
    // Start all brokers first, because replication cannot be measured without followers.
    const { base, story } = store;
    const needsHealing = base?.noFaults === null && story?.replicaBrokers.some((lane) => !story.isUp(lane)) === true;
    if (needsHealing) await send("/api/fault", { verb: "heal", broker: null });
    await Promise.all(
      REPLICATION_FACTORS.map((copies) => send("/api/story/topic", { topic: topicFor(copies), replicas: copies })),
    );
    if (needsHealing)
      await Promise.all(
        stores.map((each, index) => each.waitUntil(() => each.story?.isr.length === REPLICATION_FACTORS[index])),
      );
    setSince(store.events.at(-1)?.seq ?? 0);
    if (id === "work") await sendToEach(stores);
    else if (id === "yes") await sendAlternately(store);
    else if (id === "slow") await sendWithSlowFollower(store);
    else await killAndPauseLeaders(store);
    setDone(true);
  });
  const events = since === null ? [] : store.events.filter(({ seq }) => seq > since);
  const [{ reply }] = answers;
  return (
    <>
      <StepText heading={heading} text={text} />
      <Ask
        place={{ chapter: "cost", step: COST_STEPS.indexOf(step) }}
        question={step}
        right={isDone ? answers.find(({ right }) => right)?.say : null}
        replyTo={(guess) => isDone && (guess === null ? reply : `${grade(guess.right)} ${reply}`)}
      />
      {isTimed && backend.isInPage ? (
        <Delays
          delay={delay}
          onDelay={(next) => {
            // Drop the earlier results, because they were measured with different delays.
            setSince(null);
            setDone(false);
            onDelay(next);
          }}
        />
      ) : null}
      <StepActions
        label={busy ? "Trying …" : isDone ? "Next" : button}
        isWaiting={busy}
        onPress={() => (isDone ? onNext() : start())}
        error={error}
      >
        {isDone && !busy ? <QuietButton label="Try again" onPress={() => start()} /> : null}
      </StepActions>
      {since === null ? null : id === "work" ? (
        <Work
          rows={stores.map(({ events: all, topic }, index) => ({
            copies: REPLICATION_FACTORS[index],
            work: countWork(all, topic),
          }))}
        />
      ) : id === "dead" ? (
        <Leaders elections={buildAccount(store, since).elections} />
      ) : (
        <Times times={ackTimes(events, store.topic)} />
      )}
    </>
  );
}

function Choices() {
  return (
    <>
      <StepText heading="Waiting for the replicas costs a moment. Not waiting can cost a message." />
      {CHOICES.map((choice) => (
        <Ask
          key={choice.ask}
          question={choice}
          replyTo={(guess) =>
            guess &&
            `${guess.right ? "We would choose that too." : `We would choose ${choice.answers.find(({ right }) => right)?.say}.`} ${guess.reply}`
          }
        />
      ))}
    </>
  );
}
