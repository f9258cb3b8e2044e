/** The time and cause of a rebalance. */
export interface Rebalance {
  /** Time of the rebalance, in ms since 1970. */
  readonly at: number;
  /** Cause of the rebalance; null if it is unknown. */
  readonly cause: string | null;
  /** Generation or group epoch before the rebalance. */
  readonly generation: number;
}

/** Result of searching for a group's last rebalance. */
export interface RebalanceReport {
  /** The last rebalance; null if there was none after `since`, or if there is a `problem`. */
  readonly last: Rebalance | null;
  /** Start of the period that was searched, in ms since 1970. */
  readonly since: number;
  /** Reason why the coordinator's log could not be searched; null if the search succeeded. */
  readonly problem: string | null;
}

/** Describes a report in a sentence. `timeText` formats a time in ms since 1970. */
export function rebalanceText({ last, since, problem }: RebalanceReport, timeText: (ms: number) => string): string {
  if (problem !== null) return `The last rebalance is unknown. ${problem}`;
  if (last === null) return `The group has not rebalanced since ${timeText(since)}.`;
  return `Last rebalanced at ${timeText(last.at)}${last.cause === null ? "; the cause is unknown" : `: ${last.cause}`}.`;
}
