import type { StoryBase } from "../../../console/event";
import { useMedia } from "../../../console/web/ui/media";
import { Copy, Scroller } from "../../../console/web/ui/parts";
import { listIds } from "../../story/parts";
import type { Summary } from "../../story/summary";
import { SendLine } from "../parts/send-line";
import { Card } from "./card";

interface LearnProps {
  readonly story: Summary;
}

function RowLink({ step }: { step: number }) {
  return (
    <a href={`#row-${step}`} className="row-link">
      row {step}
    </a>
  );
}

/**
 * Renders example code that sends the message. The code's comments contain data from the cluster's
 * events.
 */
export function Sample({ story }: LearnProps) {
  const { run, topic, holders } = story;
  const [row] = story.rows.slice(3, 4);
  const [{ value: from } = { value: "" }] = row.evidence;
  return (
    <Card title="Execution sample">
      <pre className="code-line">
        <SendLine topic={topic} message={run?.value ?? null} />
      </pre>
      <ol className="comments">
        <li>{run?.offset == null ? "The leader appends it." : `The leader appended it at offset ${run.offset}.`}</li>
        <li>{holders.length < 2 ? "The followers fetch it and store it." : `Brokers ${listIds(holders)} store it.`}</li>
        <li>{row.light === "lit" ? `A consumer read it from ${from}.` : "A consumer reads it from the leader."}</li>
      </ol>
    </Card>
  );
}

/** Answers three important questions about replication with numbers from this cluster. */
export function KeyMoments({
  story,
  base,
  hasLab = true,
}: LearnProps & { readonly base: StoryBase; readonly hasLab?: boolean }) {
  const isNarrow = useMedia("(max-width: 640px)");
  const { run, holders, failure } = story;
  const where = run === null || run.offset === null ? null : `offset ${run.offset} of the topic “${story.topic}”`;
  const min = base.view?.minInsync ?? -1;
  return (
    <Card title="Key moments">
      <details open={!isNarrow}>
        <summary>Why does the message survive when a broker fails?</summary>
        <p>
          {run === null || run.acks === -1
            ? "It was copied to other brokers before it was acknowledged."
            : `It survives only if another broker has copied it in time. With acks=${run.acks}, nobody waits for that.`}{" "}
          {where === null || holders.length === 0
            ? ""
            : `Yours is at ${where}, on broker${holders.length === 1 ? "" : "s"} ${listIds(holders)}.`}{" "}
          See <RowLink step={3} />.
        </p>
      </details>
      <details>
        <summary>What happens if all brokers fail at once?</summary>
        <p>
          Nobody can read it until a broker that has it returns. Killing a process does not delete its data; a message
          is lost only if every disk that has it is lost.{" "}
          {base.fsync
            ? "Here, each broker writes a message to its disk before it is acknowledged."
            : "A power cut is worse: in this cluster, the newest messages may not have reached the disks yet."}{" "}
          {hasLab && base.noFaults === null ? (
            <>
              Try it: <a href="#all-at-once">kill all brokers</a>.
            </>
          ) : null}
        </p>
      </details>
      <details>
        <summary>How does replication make it reliable?</summary>
        <p>
          {base.view === null
            ? "Each replica is a complete copy of the partition's log."
            : `This partition has ${base.view.replicas.length} replicas, on brokers ${listIds(base.view.replicas)}. With the safest setting, acks=all, the leader acknowledges a message only after every in-sync replica has it. ${min > 1 ? `If fewer than ${min} replicas are in sync, it rejects the message.` : ""}`}{" "}
          {failure || "If one fails, another in-sync replica takes over."} See <RowLink step={2} />.
        </p>
      </details>
    </Card>
  );
}

/** Sums the story up. Next to the quiz, links to the steps would give an answer away. */
export function Snapshot({ story, hasLinks = true }: { story: Summary; hasLinks?: boolean }) {
  const proof = (step: number) =>
    hasLinks && (
      <>
        :{" "}
        {story.rows[step - 1].light === "dark" ? <span className="muted">not seen yet</span> : <RowLink step={step} />}
      </>
    );
  return (
    <Card title="Concept snapshot">
      <ol className="snapshot">
        <li>Several brokers each store a copy of a message{proof(2)}.</li>
        <li>If one fails, the others still have every acknowledged message{proof(3)}.</li>
        <li>With acks=all, a message is copied before it is acknowledged{proof(2)}.</li>
        <li>Consumers get only messages that are fully copied{proof(4)}.</li>
        <li>A returning broker first copies what it missed{proof(5)}.</li>
      </ol>
    </Card>
  );
}

/** Renders a transcript that describes each event in a sentence. */
export function Transcript({ story, highlighted }: LearnProps & { readonly highlighted: string | null }) {
  const lines = story.transcript;
  return (
    <section className="card transcript" aria-label="Full transcript">
      <header>
        <h2>Full transcript</h2>
        {lines.length === 0 ? null : <Copy text={lines.map((line) => line.text).join("\n")} label="transcript" />}
      </header>
      {lines.length === 0 ? null : (
        <p className="muted small">
          Each line has its event's number. Routine events are left out, so some numbers are missing.
        </p>
      )}
      <TranscriptLines story={story} highlighted={highlighted} hasEventNumbers />
    </section>
  );
}

interface TranscriptLinesProps extends LearnProps {
  readonly highlighted: string | null;
  /** Whether the lines show the numbers by which other parts of the page link to events. Otherwise they count from 1. */
  readonly hasEventNumbers?: boolean;
}

export function TranscriptLines({ story, highlighted, hasEventNumbers = false }: TranscriptLinesProps) {
  const lines = story.transcript;
  if (lines.length === 0) return <p className="muted small">The events of your message will appear here.</p>;
  return (
    <Scroller className="transcript-text" label="Sentences of the transcript">
      {lines.map((line, index) => (
        <p
          key={`${line.seq}-${line.text}`}
          id={`event-${line.seq}`}
          className={highlighted === `event-${line.seq}` ? "is-highlighted" : ""}
        >
          <span className="muted">{hasEventNumbers ? `#${line.seq}` : `${index + 1}.`}</span> {line.text}
        </p>
      ))}
    </Scroller>
  );
}
