import { type MouseEvent, useEffect, useState } from "react";
import type { StoryBase } from "../../../console/event";
import { useMedia } from "../../../console/web/ui/media";
import type { Summary } from "../../story/summary";
import { saveSummary, withoutEvents } from "../engine/saved-summary";
import { Folded } from "../parts/folded";
import { FoldsCards } from "./card";
import { KeyMoments, Sample, Snapshot, TranscriptLines } from "./learn";
import { ProcessTable, StatusTracker } from "./process-table";
import { Quiz } from "./quiz";
import { Stepper } from "./stepper";

interface RecapProps {
  readonly summary: Summary;
  readonly base: StoryBase;
  /** Whether the browser keeps it for later visits. */
  readonly isKept: boolean;
}

/** Ends the first story with the learner's own run. */
export function Recap({ summary: story, base, isKept }: RecapProps) {
  const board = withoutEvents(story);
  const [row, setRow] = useState<number | null>(null);
  const isNarrow = useMedia("(max-width: 900px)");
  useEffect(() => {
    if (isKept) saveSummary(story);
  });
  const follow = (event: MouseEvent): void => {
    const [, step] = /^#row-(\d)$/.exec((event.target as Element).getAttribute("href") ?? "") ?? [];
    if (step === undefined) return;
    event.preventDefault();
    event.stopPropagation();
    setRow(Number(step));
    document.getElementById(`row-${step}`)?.scrollIntoView({ block: "nearest" });
  };
  return (
    <div className="breakdown recap" onClickCapture={follow}>
      <h2>Process flow: why distributed architecture ensures reliability</h2>
      <Stepper story={board} />
      <ProcessTable story={board} highlighted={row} />
      <FoldsCards value={isNarrow}>
        <div className="pair">
          <StatusTracker story={board} />
          <Sample story={story} />
        </div>
      </FoldsCards>
      <div className="pair">
        <FoldsCards value={isNarrow}>
          <div>
            <KeyMoments story={story} base={base} hasLab={false} />
            <Snapshot story={story} hasLinks={false} />
          </div>
        </FoldsCards>
        <Quiz story={board} />
      </div>
      <Folded title="Full transcript">
        <TranscriptLines story={story} highlighted={null} />
      </Folded>
    </div>
  );
}

/** Scrolls to the quiz, and moves the focus to its first answer. */
export function focusQuiz(): void {
  document.getElementById("quiz")?.scrollIntoView({ block: "nearest" });
  document.querySelector<HTMLElement>("#quiz button")?.focus({ preventScroll: true });
}
