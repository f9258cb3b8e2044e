import type { Writes } from "../../src/sim/judge/final-log.ts";
import type { FinalLog, History, PartitionName } from "../history.ts";
import type { Anomaly } from "./anomaly.ts";

const NO_OFFSET = -1;

/** An offset commit, with the positions of its events. One with an unknown outcome never ends. */
interface Commit {
  readonly member: string;
  readonly offset: number;
  readonly start: number;
  end: number;
}

/** Checks that each final offset comes from a commit that no acknowledged commit has replaced. */
export function* checkGroupOffsets({ events, offsets }: History): Iterable<Anomaly> {
  const lanes = new Map<string, { group: string; partition: PartitionName; commits: Commit[] }>();
  for (const [index, event] of events.entries()) {
    if (event.type !== "committing-offset" && event.type !== "committed-offset") continue;
    const { client: group, member, partition, offset } = event;
    const lane = lanes.get(`${group} ${partition}`) ?? { group, partition, commits: [] };
    lanes.set(`${group} ${partition}`, lane);
    if (event.type === "committing-offset") lane.commits.push({ member, offset, start: index, end: Infinity });
    else {
      const commit = lane.commits.findLast((each) => each.member === member && each.offset === offset);
      if (commit === undefined) throw new Error(`Invalid history: ${member} did not try to commit offset ${offset}.`);
      commit.end = index;
    }
  }
  for (const { group, partition, commits } of lanes.values()) {
    const last = commits.findLast(({ end }) => end !== Infinity) ?? { offset: NO_OFFSET, start: -1 };
    const found = offsets[group]?.[partition] ?? NO_OFFSET;
    if (found === last.offset || commits.some(({ offset, end }) => offset === found && end > last.start)) continue;
    yield { kind: "wrong-offset", text: `${group} has offset ${found} for ${partition}, but committed ${last.offset}` };
  }
}

/** Checks that each transactional client's offset comes from its last visible transaction. */
export function* checkTransactionOffsets({ offsets }: History, log: FinalLog, writes: Writes): Iterable<Anomaly> {
  const visible = new Set(log.records.map(({ value }) => value));
  const expected = new Map<string, number>();
  for (const { client, number, writes: parts } of writes.transactions) {
    if (parts.some(({ send }) => visible.has(send.value))) expected.set(client, number);
    else if (!expected.has(client)) expected.set(client, NO_OFFSET);
  }
  for (const [client, number] of expected) {
    const [found = NO_OFFSET] = Object.values(offsets[client] ?? {});
    if (found === number) continue;
    yield {
      kind: "wrong-offset",
      text: `${client} has offset ${found}, but its last visible transaction set ${number}`,
    };
  }
}
