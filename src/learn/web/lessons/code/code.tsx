import { useState } from "react";
import { Loading } from "../../../../console/web/ui/parts";
import { CODE_STEPS, READ, SEND, SEND_MANY, TOPIC } from "../../../lessons/code-steps";
import { Brokers } from "../brokers";
import { useTopic } from "../topic";
import { useSteps } from "../use-steps";
import { Lines } from "./lines";

/** Code that each step offers to insert, by step number. */
const OFFERED_CODE: Readonly<Record<number, { readonly label: string; readonly code: string }>> = {
  2: { label: "Write the loop for me", code: SEND_MANY },
  3: { label: "Add a consumer", code: READ },
};

/**
 * Renders the lesson in which the learner writes programs for this cluster. The cluster's events
 * determine when a step is complete.
 */
export function Page() {
  const store = useTopic(TOPIC);
  const { at, account, checked, isOver, next } = useSteps(store, CODE_STEPS, true);
  const [code, setCode] = useState(SEND);
  if (store.base === null) return <Loading what="the cluster" />;
  if (isOver)
    return (
      <div className="told" role="status">
        <h1>All {account.end} are there: each message was replicated before it was acknowledged.</h1>
        <p className="lede">Your program wrote them, a leader died meanwhile, and your consumer missed nothing.</p>
      </div>
    );
  const { heading, text } = CODE_STEPS[at];
  return (
    <>
      <div className="told" role="status">
        <h1>{heading}</h1>
        <p className="lede">{text}</p>
      </div>
      <Lines store={store} code={code} onCode={setCode} checked={checked} onNext={next} offered={OFFERED_CODE[at]} />
      <Brokers store={store} />
    </>
  );
}
