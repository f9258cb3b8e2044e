import { useEffect, useState } from "react";
import { ELEMENT_HINTS, type ExplainedElement, hintForAction } from "../../story/hints";
import type { PageAction } from "../../story/telling";
import type { TermNote } from "../../story/words";

/** Idle time after which the page explains the button, in ms. */
const IDLE_MS = 20_000;
const INPUT_EVENTS = ["keydown", "pointerdown", "scroll"] as const;

const CONTROLS = "button, a, input, select, summary, label";

/**
 * Renders the hint above the next button. The hint normally explains the scene's Kafka term, but
 * switches to the button if the learner is idle for a while. Clicking another part of the page
 * shows an explanation of that part.
 */
export function Hint({ act, word }: { act: PageAction | null; word: TermNote | null }) {
  const hint = act === null ? "" : hintForAction(act);
  const [shown, setShown] = useState("");
  useEffect(() => {
    let timer = 0;
    const wait = (): void => {
      clearTimeout(timer);
      timer = window.setTimeout(() => setShown(hint), IDLE_MS);
    };
    const explain = ({ target }: MouseEvent): void => {
      if (!(target instanceof Element) || target.closest(CONTROLS) !== null) return;
      const thing = target.closest<HTMLElement>("[data-thing]")?.dataset.thing;
      if (thing !== undefined) setShown(ELEMENT_HINTS[thing as ExplainedElement]);
    };
    setShown("");
    wait();
    addEventListener("click", explain);
    for (const move of INPUT_EVENTS) addEventListener(move, wait, { passive: true });
    return () => {
      clearTimeout(timer);
      removeEventListener("click", explain);
      for (const move of INPUT_EVENTS) removeEventListener(move, wait);
    };
  }, [hint]);
  if (shown !== "") return <p className="word">{shown}</p>;
  if (word === null) return null;
  return (
    <p className="word">
      <dfn>{word.term}</dfn> <span>{word.says}</span>
    </p>
  );
}
