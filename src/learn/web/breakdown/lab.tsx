import { REPLICATED_TOPIC } from "../engine/actions";
import type { StoryStore } from "../engine/store";
import { AllBrokers } from "./all-brokers";
import type { Controls } from "./controls";
import { JourneyView } from "./journey-view";
import { Lanes } from "./lanes";
import { Consumer, Producer } from "./players";
import { ProcessTable, StatusTracker } from "./process-table";
import { RunFile } from "./run-file";
import { ScratchNote } from "./scratch";
import { Stepper } from "./stepper";
import { Timeline } from "./timeline";

/**
 * Renders the panel with all controls: the producer and its settings, faults, experiments, and the
 * timeline.
 */
export function Lab(props: Controls & { readonly highlighted: number | null }) {
  const { store, sending, onRun, onLocationChange, predictions, onTogglePredictions } = props;
  const { hasLetterKeys, onLetterKeys, onHelp, highlighted } = props;
  const { story, base } = store;
  return (
    <>
      <div className="hero-do">
        <button type="button" className="primary big" onClick={onRun} disabled={sending || base?.readOnly === true}>
          {sending ? "Sending …" : story?.run ? "Run again" : "Run"}
        </button>
        <button type="button" aria-pressed={predictions.isOn} onClick={() => onTogglePredictions(!predictions.isOn)}>
          Predict first
        </button>
        <FeedBadge store={store} />
      </div>
      {base?.source === "protocol" ? (
        <div className="note is-amber">
          This cluster has no event feed. The console requests leaders, epochs, ISR and end offsets four times a second,
          and shows what changed. The journey of a record needs Holdfast's feed
          {base.noFaults === null || base.readOnly
            ? "."
            : ". Start this console with --http if these are Holdfast's brokers."}
        </div>
      ) : null}
      {base?.readOnly ? (
        <div className="note is-amber" data-read-only>
          This console is read-only: it shows what happens, but cannot send, read or inject faults.
        </div>
      ) : null}
      {base === null || store.feed === "file" ? null : <ScratchNote base={base} onLocationChange={onLocationChange} />}
      {story === null || base === null ? null : (
        <>
          <Stepper story={story} />
          <div className="stage">
            <div>
              <Producer {...props} story={story} base={base} />
              <Consumer {...props} story={story} base={base} />
            </div>
            <div>
              <Lanes {...props} story={story} base={base} />
              <Timeline store={store} story={story} />
            </div>
            <div className="facts">
              <ProcessTable story={story} highlighted={highlighted} />
              <StatusTracker story={story} />
            </div>
          </div>
          <JourneyView story={story} base={base} />
          <AllBrokers {...props} story={story} base={base} />
          <RunFile store={store} />
          <p className="keys">
            <label className="check">
              <input type="checkbox" checked={hasLetterKeys} onChange={(event) => onLetterKeys(event.target.checked)} />
              Single-letter keys
            </label>
            <button type="button" className="quiet" onClick={onHelp}>
              Which keys?
            </button>
          </p>
        </>
      )}
    </>
  );
}

function FeedBadge({ store }: { store: StoryStore }) {
  if (store.isPast) {
    return (
      <button
        type="button"
        className="feed is-past"
        onClick={() =>
          store.feed === "file"
            ? void store.open({ topic: REPLICATED_TOPIC, partition: 0, isScratch: false })
            : store.scrub(null)
        }
      >
        {store.feed === "file" ? "A saved run — back to LIVE" : "In the past — back to LIVE"}
      </button>
    );
  }
  const texts = { live: "LIVE", connecting: "Connecting …", lost: "Feed lost", file: "" };
  return (
    <span className={`feed is-${store.feed}`} data-feed={store.feed}>
      <i aria-hidden="true" />
      {texts[store.feed]}
    </span>
  );
}
