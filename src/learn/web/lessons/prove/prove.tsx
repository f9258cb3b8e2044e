import { backend } from "../../../../console/web/ui/backend";
import { Copy, Loading } from "../../../../console/web/ui/parts";
import { PROOF_STEPS, PROOF_TOPIC, proofLines, SIMULATED_PROOF_STEPS } from "../../../lessons/proof-steps";
import { ReceiptCard } from "../../parts/slip";
import { StepActions, StepText } from "../../parts/step";
import { Brokers } from "../brokers";
import { Lines } from "../code/lines";
import { useLessonCommand } from "../lesson-command";
import { Proof } from "../proof";
import { useTopic } from "../topic";
import { useSteps } from "../use-steps";

const STEPS = backend.isInPage ? SIMULATED_PROOF_STEPS : PROOF_STEPS;

/**
 * Renders the lesson in which the learner proves in four steps that no acknowledged message is
 * lost. The cluster's events determine when a step is complete, regardless of which program caused
 * them.
 */
export function Page() {
  const store = useTopic(PROOF_TOPIC);
  const steps = useSteps(store, STEPS, false);
  const { at, account, checked, isOver, next } = steps;
  const holdfast = useLessonCommand();
  if (store.base === null) return <Loading what="the cluster" />;
  if (isOver)
    return (
      <>
        <StepText
          heading="The leader died, and nothing is missing."
          text="With acks=all, each message was replicated before it was acknowledged. This receipt shows what you have proved."
        />
        <ReceiptCard
          receipt={{
            value: `${account.end - account.start} lines of my own`,
            lines: proofLines(account, backend.isInPage),
            isSame: true,
            why: "it was replicated before it was acknowledged",
          }}
        />
      </>
    );
  const { heading, text, commands } = STEPS[at];
  return (
    <>
      <StepText heading={heading} text={text} position={`${at + 1} of ${STEPS.length}`} />
      {backend.isInPage ? (
        <Lines store={store} steps={steps} keepsRunning={at + 1 < STEPS.length && STEPS[at + 1].code === undefined} />
      ) : (
        <>
          <ol className="commands">
            {commands?.(holdfast, account.leader).map((command) => (
              <li key={command}>
                <Copy text={command} />
              </li>
            ))}
          </ol>
          <Proof checked={checked} />
          <StepActions
            label={checked.isDone ? "Next" : "Waiting for your shell …"}
            isWaiting={!checked.isDone}
            onPress={next}
          />
        </>
      )}
      <Brokers store={store} />
    </>
  );
}
