import { useChange } from "../../../../console/web/ui/change";
import { grade } from "../../../chapters/step";
import {
  buildGroupStates,
  currentPhase,
  observedAnswer,
  PHASE_TEXTS,
  PROTOCOLS_QUESTION,
  PROTOCOLS_TOPIC,
} from "../../../lessons/protocols";
import { Ask } from "../../parts/ask";
import { useFrames } from "../../parts/frames";
import { StepActions, StepText } from "../../parts/step";
import { useTopic } from "../topic";
import { GroupSide } from "./group-side";
import "../../styles/protocols.css";

/**
 * Renders the lesson that compares the classic and consumer protocols side by side by killing one
 * consumer in a group of each kind.
 */
export function Page() {
  const store = useTopic(PROTOCOLS_TOPIC);
  const sides = buildGroupStates(store.events);
  const phase = currentPhase(sides);
  useFrames(phase === "waiting", true);
  const { heading, text, button } = PHASE_TEXTS[phase];
  const {
    isPending: busy,
    error,
    start: press,
  } = useChange(async (send) => {
    // The page shows only events that arrive after it has connected.
    await store.waitUntil(() => store.feed === "live");
    await store.command(phase === "shared" ? "/api/protocols/kill" : "/api/protocols/start", {}, send);
  });
  return (
    <>
      <StepText heading={heading} text={text} />
      <StepActions
        label={button}
        isWaiting={busy || phase === "joining" || phase === "waiting"}
        tone={phase === "shared" ? "red" : ""}
        onPress={() => press()}
        error={error ?? store.problem ?? sides.find(({ problem }) => problem !== null)?.problem}
      />
      {phase === "before" || phase === "joining" ? null : (
        <Ask
          place={{ chapter: "protocols", step: 0 }}
          question={PROTOCOLS_QUESTION}
          right={phase === "over" ? observedAnswer(sides) : null}
          replyTo={(guess) => phase === "over" && guess && grade(guess.say === observedAnswer(sides))}
        />
      )}
      <div className="protocols" data-phase={phase}>
        {sides.map((side) => (
          <GroupSide key={side.protocol} side={side} nowNs={store.clock.ns} />
        ))}
      </div>
    </>
  );
}
