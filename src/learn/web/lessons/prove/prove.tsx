import { useState } from "react";
import { backend } from "../../../../console/web/ui/backend";
import { Copy, Loading } from "../../../../console/web/ui/parts";
import { PROOF_TOPIC, proofLines, proofSteps } from "../../../lessons/proof-steps";
import { PrimaryButton } from "../../parts/go";
import { ReceiptCard } from "../../parts/slip";
import { Brokers } from "../brokers";
import { Lines } from "../code/lines";
import { useProgramName } from "../program-name";
import { Proof } from "../proof";
import { useTopic } from "../topic";
import { useSteps } from "../use-steps";

const STEPS = proofSteps(backend.isInPage);

/**
 * Renders the lesson in which the learner proves in four steps that no acknowledged message is
 * lost. The cluster's events determine when a step is complete, regardless of which program caused
 * them.
 */
export function Page() {
  const store = useTopic(PROOF_TOPIC);
  const { at, account, checked, isOver, next } = useSteps(store, STEPS, false);
  const holdfast = useProgramName();
  const [lines, setLines] = useState(STEPS[0].code);
  if (store.base === null) return <Loading what="the cluster" />;
  if (isOver)
    return (
      <>
        <div className="told" role="status">
          <h1>Nothing is missing: each message was replicated before it was acknowledged.</h1>
          <p className="lede">Your program, your consumer, a dead leader. Keep the receipt.</p>
        </div>
        <ReceiptCard
          receipt={{
            value: `${account.end} lines of my own`,
            lines: proofLines(account),
            isSame: true,
            why: "it was replicated before it was acknowledged",
          }}
        />
      </>
    );
  const { heading, text, commands } = STEPS[at];
  return (
    <>
      <div className="told" role="status">
        <h1>
          <span className="muted">{at + 1} of 4</span> {heading}
        </h1>
        <p className="lede">{text}</p>
      </div>
      {backend.isInPage ? (
        <Lines
          store={store}
          code={lines}
          onCode={setLines}
          checked={checked}
          onNext={() => {
            // Keep the previous code if the next step has none.
            setLines(STEPS[at + 1]?.code || lines);
            next();
          }}
          keepsRunning={STEPS[at + 1]?.code === ""}
        />
      ) : (
        <>
          <ol className="commands">
            {commands(holdfast, account.leader).map((command) => (
              <li key={command}>
                <Copy text={command} />
              </li>
            ))}
          </ol>
          <Proof checked={checked} />
          <div className="act">
            <PrimaryButton isWaiting={!checked.isDone} onPress={next}>
              {checked.isDone ? "Next" : "Waiting for your shell …"}
            </PrimaryButton>
          </div>
        </>
      )}
      <Brokers store={store} />
    </>
  );
}
