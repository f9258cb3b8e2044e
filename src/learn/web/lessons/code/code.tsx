import { Loading } from "../../../../console/web/ui/parts";
import { CODE_STEPS, TOPIC } from "../../../lessons/code-steps";
import { StepText } from "../../parts/step";
import { Brokers } from "../brokers";
import { useTopic } from "../topic";
import { useSteps } from "../use-steps";
import { Lines } from "./lines";

/**
 * Renders the lesson in which the learner writes programs for this cluster. The cluster's events
 * determine when a step is complete.
 */
export function Page() {
  const store = useTopic(TOPIC);
  const steps = useSteps(store, CODE_STEPS, true);
  const { at, account, isOver } = steps;
  if (store.base === null) return <Loading what="the cluster" />;
  if (isOver)
    return (
      <StepText
        heading={`All ${account.end} are there: each message was replicated before it was acknowledged.`}
        text="Your program wrote them, a leader died meanwhile, and your consumer missed nothing."
      />
    );
  const { heading, text, offered } = CODE_STEPS[at];
  return (
    <>
      <StepText heading={heading} text={text} />
      <Lines store={store} steps={steps} offered={offered} />
      <Brokers store={store} />
    </>
  );
}
