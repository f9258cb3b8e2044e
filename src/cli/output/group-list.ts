import type { Admin } from "../../admin/admin.ts";
import { fetchProgress, type RequestedGroup, sumLags } from "../../admin/groups/group-lags.ts";
import { listGroups } from "../../admin/groups/groups.ts";
import { fetchNextUnread, timeBehind } from "../../admin/groups/next-unread.ts";
import { MAX_GROUPS_PER_ROUND } from "../../console/lag-rounds.ts";
import { liveFirst } from "../../console/sort.ts";
import { behindText } from "../../console/why-lag.ts";
import { noteUnfinished } from "../missed-target.ts";
import { note, print, printJson, table } from "./output.ts";

/** Number of groups without members whose next records are read. Each costs a fetch from every leader. */
const MAX_TIMED_EMPTY_GROUPS = 200;

/** How far behind a group is. Both are null if they are unknown, or the group has no offsets. */
interface Lag {
  readonly lag: number | null;
  readonly behindMs: number | null;
}

/** Runs `group list`. If a broker does not respond, prints the other brokers' groups and fails. */
export async function printGroups(admin: Admin, asJson: boolean): Promise<void> {
  const listed = await listGroups(admin, noteUnfinished);
  const lags = await measureLags(admin, listed);
  const groups = listed.map((each) => ({ ...each, ...(lags.get(each.group) as Lag) }));
  if (asJson) return printJson(groups);
  const rows = liveFirst(groups).map(({ group, state, type, protocolType, coordinator, lag, behindMs }) => {
    return [group, state, type, protocolType, coordinator, lag ?? "-", lag === null ? "-" : behindText(behindMs)];
  });
  if (rows.length > 0) print(table(["group", "state", "type", "protocol", "coordinator", "lag", "behind"], rows));
}

async function measureLags(admin: Admin, groups: readonly RequestedGroup[]): Promise<Map<string, Lag>> {
  const lags = new Map<string, Lag>();
  const ports = await admin.runtime.recordPorts();
  let laggingEmpty = 0;
  for (let left = groups; left.length > 0; left = left.filter(({ group }) => !lags.has(group))) {
    const measuring = (await fetchProgress(admin, left.slice(0, MAX_GROUPS_PER_ROUND))).map(async (each) => {
      const { group, lag, partitions, unknown, problem } = sumLags(each);
      if (problem !== null || unknown > 0)
        note(`The lag of ${group} is unknown. ${problem ?? "A partition's leader does not respond."}`);
      if (partitions === 0 || unknown > 0) return lags.set(group, { lag: null, behindMs: null });
      if (lag > 0 && each.members === 0 && ++laggingEmpty > MAX_TIMED_EMPTY_GROUPS)
        return lags.set(group, { lag, behindMs: null });
      const next = await fetchNextUnread(admin, each.partitions, ports, 0);
      return lags.set(group, { lag, behindMs: timeBehind(each.partitions, next, admin.runtime.wallMs()) });
    });
    await Promise.all(measuring);
  }
  if (laggingEmpty > MAX_TIMED_EMPTY_GROUPS)
    note(
      `The time behind was read for only ${MAX_TIMED_EMPTY_GROUPS} of ${laggingEmpty} lagging groups without members.`,
    );
  return lags;
}
