import { type MouseEvent, useEffect, useRef } from "react";
import { withQueryClient } from "../../../console/web/operations";
import { summarize } from "../../story/summary";
import { loadSummary } from "../engine/saved-summary";
import { ChapterSteps } from "./chapter-steps";
import type { Controls } from "./controls";
import { JourneyView } from "./journey-view";
import { Lab } from "./lab";
import { KeyMoments, Sample, Snapshot, Transcript } from "./learn";
import { type Panel, TABS } from "./panels";
import { ProcessTable, StatusTracker } from "./process-table";
import { Quiz, Score } from "./quiz";
import { Recap } from "./recap";
import { Stepper } from "./stepper";

interface DetailProps extends Controls {
  readonly panel: Panel;
  onPanel(panel: Panel | null): void;
  /** Element to scroll to, taken from the page's URL or a clicked link; null if there is none. */
  readonly part: string | null;
  /** Opens the panel that contains the element, and scrolls to it. */
  onPart(part: string): void;
}

/** Renders a panel in place of the stage. */
function DetailPanel(props: DetailProps) {
  const { store, panel, onPanel, part, onPart } = props;
  const heading = useRef<HTMLHeadingElement>(null);
  const { story, base, chapter } = store;
  const isLoaded = story !== null && base !== null;
  const isLab = panel === "lab";
  const saved = chapter === null && !isLab && store.play.last === null ? loadSummary() : null;
  // The list of a chapter's moves announces its events itself.
  const last = panel === "steps" && chapter !== null ? "" : (story?.transcript.at(-1)?.text ?? "");
  // Move the focus to the heading, so that keyboard users start at the top of the panel.
  // biome-ignore lint/correctness/useExhaustiveDependencies: only when the panel opens
  useEffect(() => {
    if (part === null) heading.current?.focus({ preventScroll: true });
  }, [isLab]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: the part exists once its panel is shown
  useEffect(() => {
    if (isLoaded && part !== null) document.getElementById(part)?.scrollIntoView({ block: "center" });
  }, [isLoaded, part, panel]);
  const follow = (event: MouseEvent): void => {
    const href = (event.target as Element).closest("a")?.getAttribute("href") ?? "";
    // A recap follows its own links.
    if (!/^#[^/]/.test(href) || saved !== null) return;
    event.preventDefault();
    event.stopPropagation();
    onPart(href.slice(1));
  };
  return (
    <div className="breakdown" data-panel={panel} onClickCapture={follow}>
      <header className="panel-head">
        <div>
          <h1 ref={heading} tabIndex={-1}>
            {isLab ? "Experiment" : "What just happened"}
          </h1>
          <p className="lede">
            {isLab
              ? "Send your own messages, and break brokers in any way you like."
              : chapter !== null
                ? `Your moves in “${chapter.chapter.title}”, and the events that each one caused.`
                : saved !== null
                  ? "The message from your last story, with its table and quiz."
                  : story?.run == null
                    ? "Nothing has been sent yet. Send a message to fill in the steps."
                    : "Your message's path and its five steps, as the brokers reported them."}
          </p>
        </div>
        <button type="button" className="back" onClick={() => onPanel(null)}>
          Back to the {chapter === null ? "story" : "chapter"}
        </button>
      </header>
      {isLab || saved !== null || chapter?.chapter.picture !== undefined ? null : (
        <fieldset className="tabs">
          <legend className="visually-hidden">Show</legend>
          {TABS.map(({ id, name }) => (
            <label key={id}>
              <input type="radio" name="tab" checked={panel === id} onChange={() => onPanel(id)} /> {name}
            </label>
          ))}
        </fieldset>
      )}
      {isLab ? <Lab {...props} highlighted={linkedRow(part)} /> : null}
      {!isLoaded || isLab ? null : saved !== null ? (
        <Recap summary={{ ...saved, topic: saved.topic || story.topic }} base={base} isKept={false} />
      ) : panel === "steps" && chapter !== null ? (
        <ChapterSteps run={chapter} story={story} />
      ) : panel === "steps" ? (
        <>
          <Stepper story={story} />
          <ProcessTable story={story} highlighted={linkedRow(part)} />
          <div className="pair">
            <StatusTracker story={story} />
            <Sample story={summarize(story)} />
          </div>
        </>
      ) : panel === "evidence" ? (
        <>
          <JourneyView story={story} base={base} />
          <Transcript story={summarize(story)} highlighted={part} />
        </>
      ) : (
        <div className="pair">
          <Quiz story={story}>
            <Score {...props} />
          </Quiz>
          <div>
            <KeyMoments story={summarize(story)} base={base} />
            <Snapshot story={summarize(story)} />
          </div>
        </div>
      )}
      <p className="visually-hidden" role="status" aria-live="polite">
        {last}
      </p>
    </div>
  );
}

export const Detail = withQueryClient(DetailPanel);

/**
 * Returns the number of the table row that a link points to, or null if the link points to
 * something else.
 */
function linkedRow(part: string | null): number | null {
  const [, row] = /^row-(\d)$/.exec(part ?? "") ?? [];
  return row === undefined ? null : Number(row);
}
