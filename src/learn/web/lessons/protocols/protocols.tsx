import { useEffect, useState } from "react";
import { useAction } from "../../../../console/web/ui/act";
import { ErrorNote } from "../../../../console/web/ui/parts";
import {
  buildGroupStates,
  currentPhase,
  observedAnswer,
  PHASE_TEXTS,
  PROTOCOLS_QUESTION,
  PROTOCOLS_TOPIC,
} from "../../../lessons/protocols";
import { QuestionPrompt } from "../../parts/ask";
import { PrimaryButton } from "../../parts/go";
import { useTopic } from "../topic";
import { GroupSide } from "./group-side";
import "../../styles/protocols.css";

const TICK_MS = 250;

/**
 * Renders the lesson that compares the classic and consumer protocols side by side by killing one
 * consumer in a group of each kind.
 */
export function Page() {
  const store = useTopic(PROTOCOLS_TOPIC);
  const [guess, setGuess] = useState<string | null>(null);
  const { busy, error, act } = useAction();
  const sides = buildGroupStates(store.events);
  const phase = currentPhase(sides);
  useTicks(phase === "waiting");
  const { heading, text, button } = PHASE_TEXTS[phase];
  const press = (): Promise<void> =>
    act(async () => {
      if (phase === "over") setGuess(null);
      // The page shows only events that arrive after it has connected.
      await store.waitUntil(() => store.feed === "live");
      await store.command(phase === "shared" ? "/api/protocols/kill" : "/api/protocols/start", {});
    });
  const reply = phase !== "over" || guess === null ? "" : guess === observedAnswer(sides) ? "Right." : "Not quite.";
  return (
    <>
      <div className="told" role="status">
        <h1>{heading}</h1>
        <p className="lede">{text}</p>
      </div>
      <div className="act">
        <PrimaryButton
          isWaiting={busy || phase === "joining" || phase === "waiting"}
          isDanger={phase === "shared"}
          onPress={() => void press()}
        >
          {button}
        </PrimaryButton>
      </div>
      <ErrorNote error={error ?? store.problem ?? sides.find(({ problem }) => problem !== null)?.problem} />
      {phase === "before" || phase === "joining" ? null : (
        <QuestionPrompt question={PROTOCOLS_QUESTION} guess={guess} onGuess={setGuess} reply={reply} />
      )}
      <div className="protocols" data-phase={phase}>
        {sides.map((side) => (
          <GroupSide key={side.protocol} side={side} nowNs={store.clock.ns} />
        ))}
      </div>
    </>
  );
}

/**
 * Re-renders the component periodically while `isOn` is true, because no events arrive during the
 * wait.
 */
function useTicks(isOn: boolean): void {
  const [, setTicks] = useState(0);
  useEffect(() => {
    if (!isOn) return;
    const timer = setInterval(() => setTicks((ticks) => ticks + 1), TICK_MS);
    return () => clearInterval(timer);
  }, [isOn]);
}
