// The words for the coordinators' verdicts on groups.

import { counted } from "../../core/base/text.ts";
import type { GroupCause, OverduePartition } from "../../core/server/applications/group-verdict.ts";
import { durationText } from "../../core/server/health/findings.ts";
import { type ApplicationIncident, plain } from "./incident.ts";

/** A coordinator's `GroupVerdict`. The console and earlier releases know only which partitions stand still. */
export interface Suspect {
  readonly groupId: string;
  readonly cause?: string;
  readonly lastedMs?: number;
  readonly times?: number;
  readonly pollIntervalMs?: number;
  readonly isPresumed?: boolean | undefined;
  readonly partitions: readonly (OverduePartition & { readonly mayRead: boolean; readonly offsets?: number })[];
}

/** The worst partition of a verdict. `offset` is that of the record which the group reads next. */
export interface Place extends Pick<OverduePartition, "topic" | "partition" | "committed" | "waitedMs"> {
  readonly offset: number;
  readonly offsets: number;
}

interface Facts {
  readonly times: number;
  readonly pollIntervalMs: number;
  /** The number of affected offsets in all partitions, as records. */
  readonly records: string;
  /** The topic and partition that are worst off, and the number of the others. */
  readonly where: string;
  readonly place: Place;
}

type Texts = readonly [state: string, message: string, advice: string];

const TEXTS: Readonly<Record<GroupCause, (facts: Facts) => Texts>> = {
  "records-lost": ({ records, where, place }) => [
    "has lost records",
    `Up to ${records} in ${where} were deleted before the group had committed them, beginning at offset ${place.committed}. It has missed those that it had not fetched yet.`,
    "Raise the topic's `retention.ms` or `retention.bytes`, and let the consumers catch up. Get the lost records from their source or a backup, or with `holdfast undo` if somebody deleted them.",
  ],
  "retention-near": ({ records, where }) => [
    "is about to lose records",
    `About ${records} in ${where} have used up three quarters of their retention, and the group is not catching up with them.`,
    "Raise the topic's `retention.ms` or `retention.bytes` now, then let the consumers catch up. If the group is no longer needed, delete it with `holdfast group delete`.",
  ],
  "crash-loop": ({ times, place }) => [
    "keeps crashing at one record",
    `Its consumers have started ${counted(times, "time")} without committing anything.`,
    `Read the consumer's log. ${nextRecords(place)} Correct the handler, or stop the consumers and skip the record with \`holdfast group reset\`.`,
  ],
  evicted: ({ times, pollIntervalMs }) => [
    "is evicted again and again",
    `Running consumers have been removed from the group ${counted(times, "time")}, ${evictionReason(pollIntervalMs)}. What they had not committed is processed again.`,
    pollIntervalMs !== 0
      ? "Process fewer records between two polls (`max.poll.records`), or raise `max.poll.interval.ms` above the longest time that they take."
      : "Raise `session.timeout.ms` and `max.poll.interval.ms` above the longest time that a handler takes. With kafkajs, raise `sessionTimeout`, or call `heartbeat()` in the handler.",
  ],
  "no-members": () => ["has lost its consumers", "", "Start the consumers, and read in their logs why they stopped."],
  stuck: ({ times, pollIntervalMs, place }) =>
    times === 0
      ? ["is stuck", "", `Read the consumer's log. ${nextRecords(place)}`]
      : [
          "is stuck",
          `A running consumer has been removed from the group, ${evictionReason(pollIntervalMs)}.`,
          `Find out with a thread dump what its handler waits for, and restart it. If the work just takes that long, raise \`${pollIntervalMs !== 0 ? "max.poll.interval.ms" : "session.timeout.ms"}\`. ${nextRecords(place)}`,
        ],
  "falling-behind": ({ records, where, place }) => [
    "is falling further behind",
    `The group commits, but its lag keeps growing: about ${records} are waiting in ${where}, for at least ${durationText(place.waitedMs)}.`,
    "Add consumers, up to the number of partitions, or make them faster. If only one partition lags, spread the keys more evenly.",
  ],
};

/** The causes that need a reader's confirmation, because a lag may consist of transaction markers and aborted records. */
export function standsStill({ cause = "" }: Suspect): boolean {
  return ["", "stuck", "no-members", "crash-loop"].includes(cause);
}

/** Returns the incident for a verdict. `place` replaces its worst partition. */
export function groupIncident(suspect: Suspect, nowMs: number, place = worstPlace(suspect)): ApplicationIncident {
  const { groupId: group, times = 0, pollIntervalMs = 0, partitions } = suspect;
  const cause = suspect.cause || "stuck";
  const others = partitions.length > 1 ? ` and ${counted(partitions.length - 1, "other partition")}` : "";
  const where = `partition ${place.partition} of ${place.topic}${others}`;
  const records = counted(partitions.reduce((sum, { offsets = 0 }) => sum + offsets, 0));
  // A later release may know more causes.
  const [state, message, advice] = Object.hasOwn(TEXTS, cause)
    ? TEXTS[cause as GroupCause]({ times, pollIntervalMs, records, where, place })
    : ["is in trouble", `Its coordinator reports ${plain(cause)}.`, "Read the consumer's log."];
  const isStill = standsStill(suspect);
  const topics = [...new Set([place, ...partitions].map(({ topic }) => topic))];
  return {
    id: cause === "records-lost" || cause === "retention-near" ? `${cause} ${group}` : `group ${group}`,
    ...{ cause, group, advice, headline: `Group ${plain(group)} ${state}` },
    ...(partitions.length === 0 ? {} : { topic: place.topic, topics }),
    message: isStill ? `${message} ${standstillText(group, place)}`.trim() : message,
    since: Math.round(nowMs - (isStill ? place.waitedMs : (suspect.lastedMs ?? 0))),
  };
}

export function standstillText(group: string, { topic, partition, committed, offsets }: Place): string {
  const commits = `group ${plain(group)} has committed nothing${committed < 0 ? "" : ` beyond offset ${committed}`}`;
  const waiting = `about ${counted(offsets)} ${offsets === 1 ? "is" : "are"} waiting`;
  return `Partition ${partition} of ${topic} is stuck: ${commits}, and ${waiting}.`;
}

/** A group that is evicted may have no partition yet. Its texts name none. */
function worstPlace({ partitions: [worst] }: Suspect): Place {
  const { topic = "", partition = 0, committed = -1, waitedMs = 0, offsets = 0 } = worst ?? {};
  return { topic, partition, committed, waitedMs, offsets, offset: committed };
}

function nextRecords({ topic, partition, offset }: Place): string {
  return `\`holdfast consume ${topic} --partition ${partition} --offset ${offset}\` begins with the first record that it has not committed.`;
}

function evictionReason(pollIntervalMs: number): string {
  if (pollIntervalMs === 0) return "after missing heartbeats or a rebalance";
  return `after not polling for max.poll.interval.ms${pollIntervalMs < 0 ? "" : ` (${durationText(pollIntervalMs)})`}`;
}
