import type { ProcessChange } from "../../shapes";
import { clockTime } from "../ui/parts";

const SHOWN = 8;

/** Lists the starts, pauses and exits of a broker's process, newest first. */
export function BrokerHistory({ id, history }: { id: number; history: readonly ProcessChange[] }) {
  const isResumed = (index: number): boolean =>
    history[index].state === "running" && history[index + 1]?.state === "paused";
  const starts = history.filter(({ state }, index) => state === "running" && !isResumed(index)).length;
  return (
    <details data-history={id}>
      <summary>
        Restart history <span className="muted">({starts < 2 ? "never restarted" : `started ${starts} times`})</span>
      </summary>
      <ol className="small history">
        {history.slice(0, SHOWN).map((each, index) => (
          <li key={`${each.at}-${each.state}`}>
            <time dateTime={new Date(each.at).toISOString()}>{clockTime(each.at)}</time>{" "}
            {isResumed(index) ? "resumed" : each.state}
            {each.pid === null ? "" : `, process ${each.pid}`}
            {each.cause === "" ? "" : ` (${each.cause})`}
          </li>
        ))}
      </ol>
    </details>
  );
}
