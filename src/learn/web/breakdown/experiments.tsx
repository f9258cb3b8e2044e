import { useState } from "react";
import type { StoryBase } from "../../../console/event";
import { ErrorNote } from "../../../console/web/ui/parts";
import type { Story } from "../../story/story";
import type { PartitionLocation, StoryStore } from "../engine/store";
import { ScratchButton } from "./scratch";
import { StaleReplica } from "./stale";

interface Props {
  store: StoryStore;
  story: Story;
  base: StoryBase;
  onFault(verb: string, broker: number | null): void;
  onLocationChange(place: PartitionLocation): void;
  /** Error from the last experiment; null if the experiment succeeded. */
  error: unknown;
}

/**
 * Renders an experiment that kills all brokers at the same time. On the scratch cluster, the
 * experiment can also wipe their disks.
 */
export function KillAllExperiment({ store, story, base, onFault, onLocationChange, error }: Props) {
  const [guess, setGuess] = useState<string | null>(null);
  if (base.noFaults !== null) return null;
  const isPast = store.cursor !== null || store.feed === "file";
  const isScratch = base.scratch === "here";
  const down = story.downBrokers.length;
  return (
    <section className="card" id="all-at-once" aria-label="All brokers at once">
      <header>
        <h2>All brokers at once</h2>
        <span className="tag">an experiment</span>
      </header>
      <p>All processes are killed at the same moment. What happens to an acknowledged record? Predict first.</p>
      <div className="choices">
        {["It returns with the brokers", "It is lost"].map((text) => (
          <button key={text} type="button" aria-pressed={guess === text} onClick={() => setGuess(text)}>
            {text}
          </button>
        ))}
      </div>
      <div className="experiment-grid">
        <div>
          <h3>a · Kill all brokers, keep the disks</h3>
          <p className="small">
            The page cache belongs to the operating system, so it keeps what a killed broker wrote. To survive power
            cuts as well, set <code>holdfast.ack.after=fsync</code>.
          </p>
          <button
            type="button"
            className="danger"
            disabled={isPast || guess === null}
            onClick={() => onFault("kill", null)}
          >
            Kill all
          </button>
        </div>
        <div>
          <h3>b · Wipe the disks</h3>
          <p className="small">
            This deletes every data directory, with all records, topics and the cluster's metadata.
            {isScratch ? "" : " It runs only on a scratch cluster, which leaves your own cluster unchanged."}
          </p>
          <button
            type="button"
            className="danger"
            disabled={isPast || guess === null || !isScratch}
            onClick={() => onFault("wipe", null)}
          >
            Kill all and wipe
          </button>
          {isScratch || base.scratch === null ? null : (
            <ScratchButton base={base} onLocationChange={onLocationChange} />
          )}
        </div>
        <div>
          <h3>Then</h3>
          <p className="small">
            Start them again and press “Read it”. With only one of three running there is no quorum, so no leader can be
            elected.
          </p>
          <button type="button" disabled={isPast || down === 0} onClick={() => onFault("heal", null)}>
            Start all
          </button>
        </div>
      </div>
      <p className="small" role="status" data-all-outcome>
        {outcome(story, guess)}
      </p>
      <ErrorNote error={error} />
      <StaleReplica store={store} story={story} base={base} isPast={isPast} onLocationChange={onLocationChange} />
    </section>
  );
}

function outcome(story: Story, guess: string | null): string {
  if (downCount(story) === story.lanes.size && story.lanes.size > 0)
    return "All brokers are down. Start them, then read.";
  const row = story.rows[3];
  const isRead = row.light !== "dark" && story.fault !== null && row.seq > story.fault.seq;
  if (!story.wasAllDown || !isRead) return "";
  const returned = row.light === "lit";
  const gradeText =
    guess === null ? "" : (guess === "It is lost") === returned ? "Not as predicted. " : "As predicted. ";
  return returned
    ? `${gradeText}The consumer got the record, with the same bytes.`
    : `${gradeText}The consumer got nothing.`;
}

function downCount(story: Story): number {
  return story.downBrokers.length;
}
