import type { StoryBase } from "../../../console/event";
import { Glyph } from "../../../console/web/ui/parts";
import { brokerColour } from "../../../console/web/ui/theme";
import { explainBounds, formatBounds, isExact, type JourneyStop, verdict } from "../../story/journey";
import type { Story } from "../../story/story";

/** Shows the events on a record's path in a waterfall chart, to scale. */
export function JourneyView({ story, base }: { story: Story; base: StoryBase }) {
  if (base.source === "protocol") return null;
  const { stops } = story.journey;
  // Show only the write in the chart, because the record may be read minutes later. The read is
  // listed below with its times.
  const write = stops.filter((stop) => !isConsumerStop(stop));
  const end = Math.max(1, ...write.map(({ low, high }) => (Number.isFinite(high) ? high : low)));
  const why = explainBounds(stops);
  const acknowledged = stops.find((stop) => stop.key === "acknowledged");
  const holders = story.holders.map((lane) => lane.id).sort((a, b) => a - b);
  const isCommitted = story.run?.offset != null && story.hw > story.run.offset;
  const description =
    story.loss === null
      ? verdict(holders, isCommitted, base.fsync)
      : { light: "red", text: `It was lost: ${story.loss}.` };
  return (
    <section className="card journey" id="journey" aria-label="Journey of the record">
      <header>
        <h2>Journey of the record</h2>
        {acknowledged === undefined ? null : (
          <span className="tag">{formatBounds(acknowledged)} ms from socket to acknowledgement</span>
        )}
      </header>
      {stops.length === 0 ? (
        <p className="muted small">
          Send a message. Each step of its journey appears with the time that its broker reported.
        </p>
      ) : (
        <ol className="waterfall">
          {stops.map((stop, index) => {
            const { left, width } = barGeometry(stop, stops.slice(0, index), end);
            return (
              <li key={stop.key} data-journey={stop.key} data-exact={isExact(stop)}>
                <span className="journey-label">
                  <Glyph id={stop.broker} />
                  {stop.label}
                </span>
                <span className="journey-track" aria-hidden="true">
                  <i
                    className={isExact(stop) ? "" : "is-bound"}
                    style={{ left: `${left}%`, width: `${width}%`, ...barColours(stop) }}
                  />
                </span>
                <span className="journey-time">+{formatBounds(stop)} ms</span>
              </li>
            );
          })}
        </ol>
      )}
      {why === "" ? null : (
        <p className="muted small bounded" data-bounded>
          {why} They are shown hatched.
        </p>
      )}
      {stops.length === 0 ? null : (
        <p className={`verdict is-${description.light}`} data-verdict={description.light}>
          {description.text}
        </p>
      )}
    </section>
  );
}

function isConsumerStop({ key }: JourneyStop): boolean {
  return key === "read" || key === "position";
}

/**
 * Returns the position and width of an event's bar, as percentages of the write's duration. If the
 * event's time is exact, the bar starts at the previous event with an exact time. Otherwise the bar
 * spans the interval in which the event may have occurred.
 */
function barGeometry(stop: JourneyStop, before: readonly JourneyStop[], end: number): { left: number; width: number } {
  if (isConsumerStop(stop)) return { left: 99, width: 0 };
  const from = isExact(stop) ? (before.findLast(isExact)?.low ?? 0) : stop.low;
  const to = Number.isFinite(stop.high) ? stop.high : end;
  return { left: Math.min((from / end) * 100, 99), width: Math.max(0.6, ((to - from) / end) * 100) };
}

function barColours(stop: JourneyStop): { background?: string; color?: string } {
  return isExact(stop) ? { background: brokerColour(stop.broker) } : { color: brokerColour(stop.broker) };
}
