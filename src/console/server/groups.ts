import type { Admin } from "../../admin/admin.ts";
import { describeGroupWithoutLags } from "../../admin/groups/group-description.ts";
import { comparePartitions, measureProgress, sumLags } from "../../admin/groups/group-lags.ts";
import {
  byPartitionName,
  commitOffsets,
  committedPartitions,
  expandTopics,
  groupPositions,
  listGroups as groupsOf,
  type ResetPlan as Move,
  planResets,
  type ResetTarget,
} from "../../admin/groups/groups.ts";
import { fetchNextUnread } from "../../admin/groups/next-unread.ts";
import { partitionLag } from "../../admin/groups/partition-lag.ts";
import { exportOffsets, planImport } from "../../admin/groups/saved-offsets.ts";
import { missingTopics } from "../../admin/lookups.ts";
import { groupPartitionsByTopic, nameOf } from "../../core/base/topic-partition.ts";
import { Failure } from "../../runtime/failure.ts";
import type { OffsetMove, ResetPlan } from "../reset-shapes.ts";
import type { Reading } from "../shapes.ts";
import { liveFirst } from "../sort.ts";
import { FieldFailure } from "./routes/request-fields.ts";

export interface GroupSummary {
  readonly group: string;
  readonly type: string;
  readonly state: string;
  readonly coordinator: number;
}

export async function listGroups(admin: Admin, onUnlisted?: (note: string) => void): Promise<GroupSummary[]> {
  const groups = await groupsOf(admin, onUnlisted);
  return groups.map(({ group, type, protocolType, state, coordinator }) => {
    return { group, type: type || protocolType || "classic", state, coordinator };
  });
}

/** Lists the groups of the brokers that respond. `unlisted` has a sentence about each other broker. */
export async function listKnownGroups(admin: Admin): Promise<{ groups: GroupSummary[]; unlisted: string[] }> {
  const unlisted: string[] = [];
  return { groups: await listGroups(admin, (note) => unlisted.push(note)), unlisted: unlisted.sort() };
}

/** Returns a `listKnownGroups` that keeps the groups of its previous call while their coordinators do not respond. */
export function rememberingGroups(): typeof listKnownGroups {
  let known: GroupSummary[] = [];
  return async (admin) => {
    const { groups, unlisted } = await listKnownGroups(admin);
    const names = new Set(groups.map(({ group }) => group));
    const silent = unlisted.length === 0 ? [] : known.filter(({ group }) => !names.has(group));
    known = [...groups, ...silent.map((each) => ({ ...each, state: "Unknown" }))];
    return { groups: known, unlisted };
  };
}

/** Maximum number of groups that the overview and the history measure. */
const MAX_MEASURED_GROUPS = 1_000;

export function groupsToMeasure(listed: readonly GroupSummary[]): GroupSummary[] {
  return liveFirst(listed).slice(0, MAX_MEASURED_GROUPS);
}

/**
 * Describes a group's members and its offset and lag in each partition. The result's `at` field is
 * the time at which the data was read, in ms since 1970.
 */
export async function describeGroup(admin: Admin, group: string, ports = admin.runtime.recordPorts()) {
  const { state, protocol, epoch, members, committed, isShareGroup, sourceTopics, streams } =
    await describeGroupWithoutLags(admin, group);
  const [progress] = await measureProgress(admin, new Map([[group, { committed, members }]]), { withStarts: true });
  const at = admin.runtime.wallMs();
  const next = await fetchNextUnread(admin, progress.partitions, await ports, at);
  const owners = new Map<string, string[]>();
  for (const { memberId, partitions } of members)
    for (const each of partitions) owners.set(nameOf(each), [...(owners.get(nameOf(each)) ?? []), memberId]);
  return {
    group,
    type: isShareGroup ? "share" : sourceTopics !== undefined ? "streams" : epoch === null ? "classic" : "consumer",
    at,
    state,
    protocol,
    epoch,
    members: members.map((member) => {
      const {
        memberId: id,
        clientId: client,
        host,
        instanceId: instance,
        epoch: reached,
        partitions,
        otherBytes,
      } = member;
      const assigned = [...groupPartitionsByTopic(partitions)]
        .map(([topic, each]) => `${topic}: ${each.join(", ")}`)
        .join("; ");
      return {
        id,
        client,
        host,
        instance,
        epoch: reached,
        assigned: otherBytes > 0 ? `unknown format (${otherBytes} bytes)` : assigned,
      };
    }),
    partitions: progress.partitions.map(
      ({ leader: _, ...each }): Reading => ({
        ...each,
        lag: each.committed < 0 ? -1 : each.unread,
        owners: owners.get(nameOf(each)) ?? [],
        next: next.records.get(nameOf(each)) ?? null,
        ...(next.exhausted.has(nameOf(each)) && { hasNothingToRead: true }),
      }),
    ),
    totals: sumLags(progress),
    streams: streams ?? null,
    nextProblem: next.problem,
    missingTopics: state === "NotReady" ? await missingTopics(admin, sourceTopics ?? []) : [],
  };
}

interface Scope {
  readonly topic: string;
  readonly partition?: number;
}

export interface Reset {
  readonly to: "earliest" | "latest" | "offset" | "shift" | "time" | "group" | "file";
  /** The other group's name, or the file's text. */
  readonly source?: string;
  /**
   * Argument of the reset. Depending on `to`, it is an offset, a number of offsets, or ms since
   * 1970.
   */
  readonly value: number;
  readonly dryRun: boolean;
  /** The only topic or partition to reset. If omitted, all partitions with a committed offset are reset. */
  readonly only?: Scope;
  /** The committed offsets that the dry run showed, in its order. The reset fails if they have changed. */
  readonly previewed?: readonly unknown[];
}

/** Validates a page's request to reset offsets. Throws a `Failure` that names the invalid field. */
export function parseReset(body: Partial<Record<keyof Reset, unknown>>): Reset {
  const { only, previewed } = body;
  if (previewed !== undefined && !Array.isArray(previewed))
    throw new FieldFailure("previewed", `previewed must be a list of offsets, not ${JSON.stringify(previewed)}.`);
  return {
    ...parseResetTarget(body),
    ...(only === undefined || only === null ? {} : { only: parseScope(only) }),
    ...(previewed && { previewed }),
  };
}

function parseScope(only: unknown): Scope {
  const { topic, partition } = only as { topic?: unknown; partition?: unknown };
  if (typeof topic === "string" && partition === undefined) return { topic };
  if (typeof topic !== "string" || typeof partition !== "number" || !Number.isSafeInteger(partition) || partition < 0)
    throw new FieldFailure("only", `only must be {"topic"} or {"topic", "partition"}, not ${JSON.stringify(only)}.`);
  return { topic, partition };
}

function parseResetTarget(body: { to?: unknown; value?: unknown; dryRun?: unknown }): Reset {
  const to = RESET_TARGETS.find((each) => each === body.to);
  if (to === undefined) throw new FieldFailure("to", `Unknown reset target: ${JSON.stringify(body.to)}.`);
  if (to === "group" || to === "file") {
    if (typeof body.value !== "string" || body.value === "")
      throw new FieldFailure("value", to === "group" ? "Enter a group's name." : "Choose a file with offsets.");
    return { to, source: body.value, value: 0, dryRun: body.dryRun !== false };
  }
  const takesValue = to === "offset" || to === "shift" || to === "time";
  if (!takesValue) return { to, value: 0, dryRun: body.dryRun !== false };
  const { value } = body;
  if (typeof value !== "number" || !Number.isSafeInteger(value)) {
    throw new FieldFailure(
      "value",
      to === "time" ? "Enter a date and time." : `The value must be a whole number, not ${JSON.stringify(value)}.`,
    );
  }
  if (value < 0 && to !== "shift") throw new FieldFailure("value", `The value must not be negative, but is ${value}.`);
  return { to, value, dryRun: body.dryRun !== false };
}

const RESET_TARGETS = ["earliest", "latest", "offset", "shift", "time", "group", "file"] as const;

/** Describes a reset for the event feed, with every previous offset, so that it can be undone later. */
export function describeReset(group: string, { plan }: ResetPlan): string {
  const moved = plan.map((each) => `${nameOf(each)} from ${each.committed} to ${each.target}`);
  return `reset the offsets of group ${group}: ${moved.join(", ")}`;
}

/**
 * Resets the group's committed offsets and returns the changes. With `dryRun`, returns the changes
 * without applying them. The group must have no members.
 */
export async function resetGroup(admin: Admin, group: string, reset: Reset): Promise<ResetPlan> {
  const { resets: moves, ...warnings } = await planMoves(admin, group, reset);
  const plan = toOffsetMoves(moves);
  if (reset.previewed !== undefined && reset.previewed.join() !== plan.map(({ committed }) => committed).join())
    throw new Failure(`The offsets of group ${group} have changed since the dry run.`, "Repeat the dry run.");
  if (!reset.dryRun && moves.length > 0) await commitOffsets(admin, group, moves);
  return { plan, done: !reset.dryRun, ...warnings };
}

export function toOffsetMoves(moves: readonly Move[]): OffsetMove[] {
  return moves.map(({ topic, partition, before, after: target, start, end }) => {
    const at = before ?? start;
    return {
      topic,
      partition,
      committed: at,
      end,
      start,
      lag: partitionLag({ committed: at, start, end }),
      target,
      ...(before === null && { isNew: true as const }),
    };
  });
}

async function planMoves(
  admin: Admin,
  group: string,
  { to, value, source = "", only }: Reset,
): Promise<{ resets: Move[]; notes?: string[] }> {
  const scope = only
    ? [{ topic: only.topic, partitions: only.partition === undefined ? null : [only.partition] }]
    : null;
  if (to === "group" || to === "file") {
    const notes: string[] = [];
    const onNote = (text: string): void => void notes.push(text);
    const saved =
      to === "group"
        ? await exportOffsets(admin, source, scope, onNote)
        : (await import("../../admin/groups/offsets-reader.ts")).parseOffsets(source, group, "Invalid file", onNote);
    const plan = await planImport(admin, group, saved, scope);
    return { ...plan, notes: [...notes, ...plan.notes] };
  }
  const committed = byPartitionName(await groupPositions(admin, group));
  const places =
    scope === null ? committedPartitions(committed).sort(comparePartitions) : await expandTopics(admin, scope);
  return { resets: await planResets(admin, group, committed, places, toResetTarget(to, value)) };
}

function toResetTarget(to: ResetTarget["kind"], value: number): ResetTarget {
  if (to === "time") return { kind: to, ms: value };
  return to === "offset" || to === "shift" ? { kind: to, by: value } : { kind: to };
}
