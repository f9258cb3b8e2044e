import { backend } from "../../../../console/web/ui/backend";
import { formatBytes } from "../../../../console/web/ui/parts";
import type { Election } from "../../../lessons/account";
import { computeSpread, type Work as WorkDone } from "../../../lessons/cost";
import { timeText } from "../../../story/time-bar";

interface WorkProps {
  readonly rows: readonly { readonly copies: number; readonly work: WorkDone }[];
}

/** Renders a table of the bytes that the brokers wrote and replicated per message. */
export function Work({ rows }: WorkProps) {
  return (
    <table className="costs">
      <caption>For each message, in bytes</caption>
      <thead>
        <tr>
          <th scope="col">replicas</th>
          <th scope="col">received</th>
          <th scope="col">written</th>
          <th scope="col">fetched</th>
        </tr>
      </thead>
      <tbody>
        {rows.map(({ copies, work: { messages, received, written, fetchedByFollowers } }) => {
          const each = (bytes: number): string => (messages === 0 ? "…" : formatBytes(Math.round(bytes / messages)));
          const times = received === 0 ? "" : ` · ${Math.round(written / received)} ×`;
          return (
            <tr key={copies}>
              <th scope="row">{copies}</th>
              <td>{each(received)}</td>
              <td>
                {each(written)}
                {times}
              </td>
              <td>{each(fetchedByFollowers)}</td>
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}

const ACKS_LABELS = [
  [1, "the leader"],
  [-1, "all in sync"],
] as const;

/**
 * Renders a table of latencies, measured from a message's arrival at the leader to its
 * acknowledgement.
 */
export function Times({ times }: { times: ReadonlyMap<number, readonly number[]> }) {
  return (
    <table className="costs">
      <caption>
        Time from the message's arrival to its acknowledgement
        {backend.isInPage ? ", with the network and the disks that you set" : ""}
      </caption>
      <thead>
        <tr>
          <th scope="col">waits for</th>
          <th scope="col">median</th>
          <th scope="col">range</th>
          <th scope="col">messages</th>
        </tr>
      </thead>
      <tbody>
        {ACKS_LABELS.map(([acks, name]) => {
          const spread = computeSpread(times.get(acks) ?? []);
          return (
            <tr key={acks}>
              <th scope="row">{name}</th>
              <td>{spread === null ? "…" : timeText(spread.median * 1e6)}</td>
              <td>{spread === null ? "" : `${timeText(spread.low * 1e6)} to ${timeText(spread.high * 1e6)}`}</td>
              <td>{spread?.count ?? 0}</td>
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}

/** Renders a table that compares the time without a leader after a kill and after a pause. */
export function Leaders({ elections }: { elections: readonly Election[] }) {
  return (
    <table className="costs">
      <caption>Time until another broker became leader{backend.isInPage ? ", in simulated time" : ""}</caption>
      <tbody>
        {["killed", "paused"].map((name, index) => {
          const ms = elections[index]?.ms ?? null;
          return (
            <tr key={name}>
              <th scope="row">The leader was {name}</th>
              <td>{ms === null ? "…" : timeText(ms * 1e6)}</td>
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}
