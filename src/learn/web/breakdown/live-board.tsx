import { type BoardView, EMPTY_SUMMARY } from "../../story/summary";
import { withoutEvents } from "../engine/saved-summary";
import { StepsTable } from "./process-table";
import { Stations } from "./stepper";

/** Shows the flow and the process table below the picture, while the story fills them in. */
export function LiveBoard({ story }: { story: BoardView | null }) {
  const board = withoutEvents(story ?? EMPTY_SUMMARY);
  return (
    <div className="live-board">
      <section aria-label="Process flow" className="live-flow">
        <h2>Process flow</h2>
        <Stations story={board} />
      </section>
      <section aria-label="Process table">
        <header>
          <h2>Process table</h2>
          <p>It fills in as you play. A status tracker, key moments and a quiz follow.</p>
        </header>
        <StepsTable story={board} highlighted={null} hasEvidence={false} />
      </section>
    </div>
  );
}
