import { useEffect, useState } from "react";
import { useMedia } from "../../../console/web/ui/media";
import { Dialog, ErrorNote, Glyph, Loading } from "../../../console/web/ui/parts";
import { colourClass } from "../../../console/web/ui/theme";
import {
  CONCLUSIONS,
  ELECTION_WORKER,
  ELECTIONS,
  type ElectionFrame,
  type ElectionKind,
  FETCH_TIMEOUT_MS,
  messagesOf,
  tellFrame,
  type VoterView,
} from "../../flow/election";
import { startWorker } from "../engine/start-worker";
import "../styles/stage/election.css";

/** Time for which each frame is shown, in ms. */
const READING_MS = 3_500;
const ROLES: Partial<Record<VoterView["role"], string>> = { prospective: "asks first", unattached: "waits" };

/** Plays an election of simulated controllers, one change at a time. */
export function ElectionDialog({ onClose }: { onClose(): void }) {
  const [kind, setKind] = useState<ElectionKind>("failure");
  return (
    <Dialog title="An election in slow motion" onClose={onClose}>
      <div className="election">
        <fieldset className="buttons" aria-label="Fault">
          {Object.entries(ELECTIONS).map(([id, title]) => (
            <button key={id} type="button" aria-pressed={id === kind} onClick={() => setKind(id as ElectionKind)}>
              {title}
            </button>
          ))}
        </fieldset>
        <div className="election-run">
          <Election key={kind} kind={kind} />
        </div>
        <p className="small muted">
          Holdfast's real Raft code, on three simulated machines. The leader is the active controller. The timeout is
          Apache Kafka's 2 seconds; Holdfast's default is shorter.
        </p>
      </div>
    </Dialog>
  );
}

function Election({ kind }: { kind: ElectionKind }) {
  const [frames, setFrames] = useState<readonly ElectionFrame[]>([]);
  const [problem, setProblem] = useState<string | null>(null);
  const [at, setAt] = useState(0);
  const [isPlaying, setPlaying] = useState(!useMedia("(prefers-reduced-motion: reduce)"));
  const isLast = at >= frames.length - 1;
  useEffect(() => {
    const worker = startWorker(ELECTION_WORKER, setProblem);
    worker.onmessage = ({ data }: MessageEvent<ElectionFrame[]>) => setFrames(data);
    worker.postMessage({ kind, seed: 1 });
    return () => worker.terminate();
  }, [kind]);
  useEffect(() => {
    if (!isPlaying || isLast) return;
    const timer = setTimeout(() => setAt(at + 1), READING_MS);
    return () => clearTimeout(timer);
  }, [isPlaying, isLast, at]);
  if (frames.length === 0) return problem === null ? <Loading what="the controllers" /> : <ErrorNote error={problem} />;
  const { ms, voters } = frames[at];
  const show = (index: number, plays = false): void => {
    setAt(Math.max(0, Math.min(frames.length - 1, index)));
    setPlaying(plays);
  };
  return (
    <>
      <div className="voters">
        {voters.map((voter) => (
          <Voter key={voter.id} voter={voter} voters={voters} />
        ))}
      </div>
      <div className="election-messages" aria-hidden="true">
        {messagesOf(frames[at], frames[at - 1]).map(({ from, to, text, isLost }) => (
          <span
            key={`${from} ${to} ${text}`}
            className={colourClass(from)}
            style={{ gridColumn: `${2 * Math.min(from, to)} / ${2 * Math.max(from, to)}` }}
            data-back={to < from}
            data-lost={isLost}
          >
            {text}
            {isLost ? " (lost)" : ""}
          </span>
        ))}
      </div>
      <p className="election-text" role="status">
        {tellFrame(frames[at], frames[at - 1])} {isLast ? <b>{CONCLUSIONS[kind]}</b> : null}
      </p>
      <div className="buttons">
        <button type="button" aria-disabled={at === 0} data-repeats onClick={() => show(at - 1)}>
          Back
        </button>
        <button type="button" className="primary" aria-disabled={isLast} data-repeats onClick={() => show(at + 1)}>
          Next
        </button>
        <button type="button" onClick={() => (isLast ? show(0, true) : setPlaying(!isPlaying))}>
          {isLast ? "Replay" : isPlaying ? "Pause" : "Play"}
        </button>
        <span className="small muted num">
          {at + 1} of {frames.length} · {(ms / 1000).toFixed(3)} s
        </span>
      </div>
    </>
  );
}

function Voter({ voter, voters }: { voter: VoterView; voters: readonly VoterView[] }) {
  const { id, role, isCutOff, epoch, vote, timerMs } = voter;
  const supporters = voters.filter((each) => each.epoch === epoch && each.vote === id);
  return (
    <section
      className={`voter ${colourClass(id)}`}
      aria-label={`Controller ${id}`}
      data-role={role}
      data-cut={isCutOff}
    >
      <div className="voter-timer">
        <svg viewBox="0 0 40 40" aria-hidden="true">
          <circle cx="20" cy="20" r="18" />
          <circle
            cx="20"
            cy="20"
            r="18"
            pathLength="1"
            style={{ strokeDashoffset: 1 - Math.min(1, (timerMs ?? 0) / FETCH_TIMEOUT_MS) }}
          />
        </svg>
        <b>{id}</b>
      </div>
      <strong>
        {ROLES[role] ?? role}
        {isCutOff ? <span className="bad"> cut off</span> : null}
      </strong>
      <dl>
        <dt>timer</dt>
        <dd>{timerMs === null ? "–" : `${(timerMs / 1000).toFixed(1)} s`}</dd>
        <dt>epoch</dt>
        <dd data-epoch>{epoch}</dd>
        <dt>chose</dt>
        <dd>
          {vote === null ? (
            "–"
          ) : (
            <>
              <Glyph id={vote} /> {vote}
            </>
          )}
        </dd>
        <dt>votes</dt>
        <dd data-votes>{role === "leader" || role === "candidate" ? `${supporters.length} of 3` : "–"}</dd>
      </dl>
    </section>
  );
}
