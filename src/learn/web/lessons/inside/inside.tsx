import { useState } from "react";
import { Loading } from "../../../../console/web/ui/parts";
import { INSIDE_STEPS } from "../../../lessons/inside";
import { StepText } from "../../parts/step";
import { useTopic } from "../topic";
import { Files } from "./files";
import { Scene } from "./scene";
import { Stops } from "./stops";

const TOPIC = "story";

/**
 * Renders the lesson that shows each broker's internal state as messages are sent and brokers fail.
 */
export function Page() {
  const store = useTopic(TOPIC);
  const [at, setAt] = useState(0);
  if (store.base === null) return <Loading what="the cluster" />;
  const next = (): void => setAt(at + 1);
  const { heading, text, chapter } = INSIDE_STEPS[at];
  return (
    <>
      <StepText heading={heading} text={text} />
      {at === 0 ? <Stops store={store} onNext={next} /> : null}
      {at === 1 ? <Files store={store} onNext={next} /> : null}
      {chapter === undefined ? null : (
        <Scene key={chapter.id} chapter={chapter} onNext={next} isLast={at === INSIDE_STEPS.length - 2} />
      )}
    </>
  );
}
