import { useEffect, useState, useSyncExternalStore } from "react";
import { useAction } from "../../../console/web/ui/act";
import { Dialog, ErrorNote } from "../../../console/web/ui/parts";
import { ChapterRun } from "../../chapters/chapter";
import { replayChapter } from "../../tab/chapter-replay";
import { type Link, LinkFailure } from "../../tab/link";
import { actionText, affectedBroker, firstShownTime, formatVirtualTime, withBroker } from "../../tab/script-actions";
import type { WorkerBackend } from "../../tab/worker-backend";
import type { StoryStore } from "../engine/store";
import { Icon } from "../parts/icons";
import { linkTo } from "./run-link";

const SPEEDS = [1, 0.1, 0.01, 0.001] as const;

interface TimeToolsProps {
  readonly backend: WorkerBackend;
  /** Link that opened this page; null if the page started a new cluster. */
  readonly link: Link | null;
  /** Store of the first page; null on other pages. */
  readonly store: StoryStore | null;
}

/**
 * Renders the controls for virtual time. The learner can start and stop time, continue to the next
 * event, and look at earlier states.
 */
export function TimeTools({ backend, link, store }: TimeToolsProps) {
  const run = useSyncExternalStore(backend.subscribe, backend.getRun);
  const { speed, us, until, pendingCommands, failure, script } = run;
  const [chosenSpeed, setChosen] = useState(1);
  const [isListOpen, setTelling] = useState(false);
  /** Whether the controls are open. This matters only on a phone, where they can be closed. */
  const [isOpen, setOpen] = useState(false);
  const isStopped = speed === 0;
  const needsChapterReplay = run.isShown && (store?.chapter ?? null) !== null;
  useEffect(() => {
    const chapter = store?.chapter ?? null;
    if (!needsChapterReplay || store === null || chapter === null) return;
    const played = new ChapterRun(chapter.chapter, chapter.cast);
    const moments = store.events.map((event) => ({ us: backend.momentOf(event), event }));
    replayChapter(played, backend.run.script, moments);
    store.setChapter(played);
  }, [needsChapterReplay, store, backend]);
  return (
    <section className="time-tools" aria-label="Time">
      <div className="time-row">
        <button type="button" className="quiet time-key" onClick={() => backend.setSpeed(isStopped ? chosenSpeed : 0)}>
          <Icon name={isStopped ? "play" : "pause"} /> <span>{isStopped ? "Continue" : "Stop time"}</span>
        </button>
        <button type="button" className="quiet time-key" data-repeats onClick={() => backend.step()}>
          <Icon name="next" /> <span>Next event</span>
        </button>
        <label>
          <span className="visually-hidden">Speed of time</span>
          <select
            value={chosenSpeed}
            onChange={(event) => {
              const next = Number(event.target.value);
              setChosen(next);
              if (!isStopped) backend.setSpeed(next);
            }}
          >
            {SPEEDS.map((each) => (
              <option key={each} value={each}>
                {each} ×
              </option>
            ))}
          </select>
        </label>
        <span className="time-now mono" data-moment={us} data-still={isStopped}>
          {formatVirtualTime(us)}
        </span>
        <button
          type="button"
          className="quiet time-more"
          aria-expanded={isOpen}
          aria-controls="time-rest"
          onClick={() => setOpen(!isOpen)}
        >
          {isOpen ? "Less" : "More"}
        </button>
        <div className="time-rest" id="time-rest" data-open={isOpen}>
          {store === null ? null : (
            <>
              <HistorySlider backend={backend} store={store} />
              <button type="button" className="quiet" onClick={() => setTelling(true)} disabled={script.length === 0}>
                What you did
              </button>
            </>
          )}
          <CopyLink backend={backend} store={store} />
        </div>
      </div>
      <div className="time-note" role="status">
        {store !== null && store.cursor !== null ? (
          <PastActions backend={backend} store={store} />
        ) : until !== null ? (
          <span className="time-late">
            Playing the run up to {formatVirtualTime(until)} … <progress max={until} value={us} />
          </span>
        ) : pendingCommands > 0 && isStopped ? (
          "Your last action is waiting, because time is stopped. Press “Continue” or “Next event”."
        ) : (
          <>
            {link === null ? null : <ReplayResult link={link} hash={run.hash} />}{" "}
            {run.isShown && isStopped ? "Time is stopped until you do something or press “Continue”." : null}
          </>
        )}
      </div>
      {failure === null ? null : (
        <div className="note is-red" role="alert">
          <strong>{failure.error}</strong> {failure.advice}
        </div>
      )}
      {isListOpen ? <ActionList backend={backend} onClose={() => setTelling(false)} /> : null}
    </section>
  );
}

/** Shows whether replaying a link produced the same result as the original run. */
function ReplayResult({ link, hash }: { link: Link; hash: WorkerBackend["run"]["hash"] }) {
  const [shownHash, setShownHash] = useState<string | null>(null);
  useEffect(() => {
    if (hash?.us === link.us) setShownHash(hash.hash.slice(0, link.hash.length));
  }, [hash, link]);
  if (shownHash === null) return null;
  return shownHash === link.hash ? (
    <span data-compared="equal">
      This run is identical to the link's, event for event: both have the hash {shownHash}.
    </span>
  ) : (
    <span className="bad" data-compared="different">
      This run differs from the link's: its hash is {shownHash}, not {link.hash}. The link is damaged, or was created
      with a different build of the brokers.
    </span>
  );
}

/** Returns the index of the last event that the first page shows. */
function shownEventIndex({ events, cursor }: StoryStore): number {
  return cursor === null ? events.length - 1 : events.findLastIndex(({ seq }) => seq <= cursor);
}

/**
 * Renders a slider that lets the learner view the state after any event that the page has received.
 */
function HistorySlider({ backend, store }: { backend: WorkerBackend; store: StoryStore }) {
  const { events } = store;
  const at = shownEventIndex(store);
  const event = events[at];
  return (
    <input
      type="range"
      aria-label="Look back"
      aria-valuetext={event === undefined ? "nothing yet" : formatVirtualTime(backend.momentOf(event))}
      min={0}
      max={Math.max(0, events.length - 1)}
      value={Math.max(0, at)}
      disabled={events.length < 2}
      onChange={({ target: { value } }) => {
        const index = Number(value);
        store.scrub(index >= events.length - 1 ? null : events[index].seq);
      }}
    />
  );
}

/**
 * Renders buttons for continuing from the earlier state that the page shows. The buttons replay the
 * run up to that time.
 */
function PastActions({ backend, store }: { backend: WorkerBackend; store: StoryStore }) {
  const event = store.events[shownEventIndex(store)];
  if (event === undefined) return null;
  const moment = backend.momentOf(event);
  const { seed, script } = backend.run;
  // If an action was executed at this time, go back one microsecond to get the state before the
  // action.
  const done = script.find(({ at }) => at === moment);
  const to = done === undefined ? moment : moment - 1;
  return (
    <>
      {done === undefined
        ? `This is the state at ${formatVirtualTime(moment)}.`
        : `At ${formatVirtualTime(moment)} you ${actionText(done)}.`}
      <button
        type="button"
        className="quiet"
        onClick={() => {
          const before = script.filter(({ at }) => at <= to);
          backend.open({ seed, script: before, from: firstShownTime(before, to), to });
        }}
      >
        {done === undefined ? "Continue differently from here" : "Do something else instead"}
      </button>
      <button type="button" className="quiet" onClick={() => store.scrub(null)}>
        Back to now
      </button>
    </>
  );
}

/**
 * Lists all actions in the run. For each fault, the learner can replay the run with the fault
 * applied to a different broker.
 */
function ActionList({ backend, onClose }: { backend: WorkerBackend; onClose(): void }) {
  const { seed, script, us } = backend.run;
  return (
    <Dialog title="What you did" onClose={onClose}>
      <ol className="time-done">
        {script.map((action, index) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: executed actions never move
          <li key={index}>
            <span className="mono muted">{formatVirtualTime(action.at)}</span> you {actionText(action)}
            {affectedBroker(action) === null ? null : (
              <span className="time-instead">
                And if it had been
                {[1, 2, 3]
                  .filter((broker) => broker !== affectedBroker(action))
                  .map((broker) => (
                    <button
                      key={broker}
                      type="button"
                      onClick={() => {
                        const other = withBroker(script, index, broker);
                        backend.open({ seed, script: other, from: firstShownTime(other, us), to: us });
                      }}
                    >
                      broker {broker}?
                    </button>
                  ))}
              </span>
            )}
          </li>
        ))}
      </ol>
      <p className="small muted">The same run is played again with that one difference, up to this moment.</p>
    </Dialog>
  );
}

function CopyLink({ backend, store }: { backend: WorkerBackend; store: StoryStore | null }) {
  const [copied, setCopied] = useState("");
  const { busy, error, act } = useAction();
  const copy = (): Promise<void> =>
    act(async () => {
      const link = await linkTo(backend, store?.chapter?.chapter.id ?? null);
      setCopied(link);
      await navigator.clipboard.writeText(link).catch(() => {
        throw new LinkFailure("The browser does not allow this page to copy the link. Copy it from the field.");
      });
    });
  return (
    <>
      <button type="button" className="quiet" disabled={busy} onClick={() => void copy()} data-link={copied}>
        <span aria-live="polite">{copied === "" || error !== null ? "Copy a link to this run" : "Link copied"}</span>
      </button>
      {error === null ? null : (
        <span className="time-past">
          <ErrorNote error={error} />
          {copied === "" ? null : <input readOnly value={copied} aria-label="Link to this run" />}
        </span>
      )}
    </>
  );
}
