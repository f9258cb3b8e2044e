import { useEffect, useState } from "react";
import { colourClass } from "../../../console/web/ui/theme";
import type { Mark, Play } from "../../story/play";
import type { Highlight } from "../../story/telling";
import type { StoryStore } from "../breakdown/store";
import { brokerShape, Icon } from "./icons";

/** Formats a duration with a suitable number of digits, such as 0.04 ms, 3.5 ms, 53 ms or 0.8 s. */
export function timeText(ns: number): string {
  const ms = ns / 1e6;
  if (ms < 0.1) return `${ms.toFixed(2)} ms`;
  if (ms < 10) return `${ms.toFixed(1)} ms`;
  return ms < 500 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
}

const RUNNING = {
  send: "since the leader received it",
  death: "without a leader, so no writes",
  return: "since the broker was started",
} as const;

/** Re-renders the component on every frame while the clock is running. */
function useFrames(isRunning: boolean): void {
  const [, setFrame] = useState(0);
  useEffect(() => {
    if (!isRunning) return;
    let frame = requestAnimationFrame(function next() {
      setFrame((old) => old + 1);
      frame = requestAnimationFrame(next);
    });
    return () => cancelAnimationFrame(frame);
  }, [isRunning]);
}

/** Returns the time since the start of the period that the time bar shows, in ns. */
function elapsedNs(store: StoryStore, play: Play): number {
  const { period } = play;
  if (period === null) return 0;
  return period.durationNs ?? Math.max(0, store.clock.ns - period.fromNs);
}

interface ClockProps {
  readonly store: StoryStore;
  readonly highlight: Highlight | null;
  readonly isRunning: boolean;
  onReplay: (() => void) | null;
}

/**
 * Renders a number, usually a duration, in large type. While a duration is still being measured,
 * also shows the slow-motion factor.
 */
export function Clock({ store, highlight, isRunning, onReplay }: ClockProps) {
  useFrames(isRunning);
  const { period } = store.play;
  if (isRunning && period !== null) {
    const { factor } = store.clock;
    return (
      <p className="clock" aria-hidden="true">
        <strong className={period.kind === "death" ? "bad" : ""}>{timeText(elapsedNs(store, store.play))}</strong>{" "}
        {RUNNING[period.kind]}
        {factor > 1 ? (
          <>
            <br />
            <span className="slow">
              <Icon name="slow" /> Shown {factor.toLocaleString("en")} times slower
            </span>
          </>
        ) : null}
      </p>
    );
  }
  if (highlight === null) return null;
  return (
    <p className="clock">
      <strong className={highlight.lost === undefined ? "" : "bad"}>
        {highlight.lost === undefined ? timeText(highlight.ns) : `${highlight.lost} lost`}
      </strong>{" "}
      {highlight.says}
      {onReplay === null ? null : (
        <>
          <br />{" "}
          <button type="button" className="quiet" onClick={onReplay}>
            Play again <kbd>P</kbd>
          </button>
        </>
      )}
    </p>
  );
}

/** Minimum distance between two labels on the time bar, as a percentage of the bar's length. */
const MIN_LABEL_GAP = 9;
/**
 * Minimum distance between a long label at either end of the time bar and the next label, as a
 * percentage of the bar's length.
 */
const MIN_END_LABEL_GAP = 18;

interface Point {
  readonly at: number;
  readonly icon: "dot" | "check" | "cross" | "eye" | "play" | "broker";
  readonly broker: number;
  readonly says: string;
  readonly time: string;
  readonly tone: string;
}

/** Shows the events of a period to scale. Events that are too close together have no label. */
export function TimeBar({ store, isRunning }: { store: StoryStore; isRunning: boolean }) {
  useFrames(isRunning);
  const { play } = store;
  const { period } = play;
  if (period === null) return <div className="time" aria-hidden="true" />;
  const passed = elapsedNs(store, play);
  const whole = period.durationNs ?? Math.max(store.sceneNs ?? 0, passed * 1.25, 1);
  const points = timeBarPoints(period.marks, whole);
  return (
    <div className="time" aria-hidden="true" data-thing="time">
      <span className="axis">
        <i
          className={period.kind === "death" ? "stop" : ""}
          style={{ "--now": `${Math.min(100, (passed / whole) * 100)}%` } as React.CSSProperties}
        />
      </span>
      {points.map((point, index) => (
        <span
          key={`${point.icon}${point.broker}${point.at}`}
          className={`mark ${index === 0 ? "first" : point.at > 99.5 ? "last" : ""} ${point.tone}`}
          style={{ "--at": `${point.at}%` } as React.CSSProperties}
        >
          <span className="k">
            {point.icon === "broker" ? <Icon name={brokerShape(point.broker)} /> : <Icon name={point.icon} />}
          </span>
          <span>
            <em>{point.says}</em> <span className="t num">{point.time}</span>
          </span>
        </span>
      ))}
    </div>
  );
}

/**
 * Returns the points on the time bar. A point gets a label only if it is the first, is the last, or
 * has enough space around it.
 */
function timeBarPoints(marks: readonly Mark[], whole: number): Point[] {
  const has = new Set(marks.filter(({ kind }) => kind === "has").map(({ broker }) => broker));
  const points = marks
    // Leave out a broker's fetch once the broker has the message.
    .filter((mark) => mark.kind !== "fetches" || !has.has(mark.broker))
    .map((mark) => ({
      ...MARK_LABELS[mark.kind](mark.broker),
      at: Math.min(100, (mark.atNs / whole) * 100),
      broker: mark.broker,
      time: mark.atNs === 0 ? "" : timeText(mark.atNs),
    }));
  const last = points.at(-1);
  let taken = 0;
  return points.map((point, index) => {
    // While the period is in progress, its latest event may be too close to the first one to get a
    // label.
    const isEnd = index === 0 || (point === last && point.at >= MIN_LABEL_GAP);
    const gapMin = taken === 0 && marks[0].kind !== "sent" ? MIN_END_LABEL_GAP : MIN_LABEL_GAP;
    const hasRoom = isEnd || (point.at - taken >= gapMin && (last?.at ?? 100) - point.at >= MIN_END_LABEL_GAP);
    if (!hasRoom) return { ...point, says: "", time: "" };
    taken = point.at;
    return point;
  });
}

type PointLabel = Pick<Point, "icon" | "says" | "tone">;

const MARK_LABELS: Readonly<Record<Mark["kind"], (broker: number) => PointLabel>> = {
  sent: () => ({ icon: "dot", says: "Received", tone: "" }),
  has: (broker) => ({ icon: "broker", says: `${broker} has it`, tone: colourClass(broker) }),
  fetches: (broker) => ({ icon: "broker", says: `${broker} fetches it`, tone: colourClass(broker) }),
  yes: () => ({ icon: "check", says: "Acknowledged", tone: "good" }),
  killed: (broker) => ({ icon: "cross", says: `Broker ${broker} is down`, tone: "bad" }),
  noticed: () => ({ icon: "eye", says: "The controllers notice", tone: "" }),
  leads: (broker) => ({ icon: "broker", says: `${broker} is leader`, tone: colourClass(broker) }),
  starts: (broker) => ({ icon: "play", says: `Broker ${broker} starts`, tone: "good" }),
  "in-sync": (broker) => ({ icon: "broker", says: `${broker} is in sync`, tone: colourClass(broker) }),
};
