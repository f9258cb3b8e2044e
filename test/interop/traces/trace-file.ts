// A trace has one line for each event of a group, which begins with its time in ms:
//
//   TIME look ACTIVE MEMBERS FLAGS PARTITION…   FLAGS has "r" while it rebalances and "l" if it is leisurely, or is "-".
//                                               PARTITION is INDEX,COMMITTED,START,END,EXPIRING
//   TIME join CONNECTION POLL-INTERVAL
//   TIME leave CONNECTION REASON
//   TIME reset
//
// The line "mark" stands at the second of the label.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { GroupEvent, Leave } from "../../../src/core/server/applications/group-history.ts";
import { repositoryRoot } from "../../support/repository.ts";

const TRACES = join(repositoryRoot(), "test", "interop", "traces", "recorded");

export interface Trace {
  readonly events: readonly GroupEvent[];
  /** Number of the events before the mark. */
  readonly mark: number;
}

/** Times are saved relative to the first event. */
export function writeTrace(name: string, { events, mark }: Trace): void {
  const zeroMs = events[0].atMs;
  const lines = events.map((event) => [event.atMs - zeroMs, event.kind, ...wordsOf(event, zeroMs)].join(" "));
  writeFileSync(join(TRACES, `${name}.txt`), `${lines.toSpliced(mark, 0, "mark").join("\n")}\n`);
}

function wordsOf(event: GroupEvent, zeroMs: number): (string | number)[] {
  if (event.kind === "reset") return [];
  if (event.kind !== "look") return [event.connection, event.kind === "join" ? event.pollIntervalMs : event.reason];
  const flags = `${event.isRebalancing ? "r" : ""}${event.isLeisurely ? "l" : ""}` || "-";
  const partitions = event.partitions.map((each) => [
    each.partition,
    each.committed,
    each.start,
    each.end,
    each.expiring,
  ]);
  return [event.activeMs - zeroMs, event.members, flags, ...partitions.map(String)];
}

export function readTrace(name: string): Trace {
  const lines = readFileSync(join(TRACES, `${name}.txt`), "utf8")
    .trimEnd()
    .split("\n");
  const events = lines
    .filter((line) => line !== "mark")
    .map((line): GroupEvent => {
      const [time, kind, first, second, flags, ...rest] = line.split(" ");
      const atMs = Number(time);
      if (kind === "reset") return { kind, atMs };
      if (kind === "join") return { kind, atMs, connection: Number(first), pollIntervalMs: Number(second) };
      if (kind === "leave") return { kind, atMs, connection: Number(first), reason: second as Leave["reason"] };
      const partitions = rest.map((word) => {
        const [partition, committed, start, end, expiring] = word.split(",").map(Number);
        return { topic: name, partition, committed, start, end, expiring };
      });
      const [isRebalancing, isLeisurely] = [flags.includes("r"), flags.includes("l")];
      return {
        kind: "look",
        atMs,
        activeMs: Number(first),
        members: Number(second),
        isRebalancing,
        isLeisurely,
        partitions,
      };
    });
  return { events, mark: lines.indexOf("mark") };
}
