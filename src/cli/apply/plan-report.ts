// Turns a plan into the lines and the JSON that `apply` prints.

import type { Change } from "../../admin/apply/changes.ts";
import type { Review } from "../../admin/apply/review.ts";
import type { ChangeStatus } from "../../admin/apply/run.ts";
import type { ValueChange } from "../../admin/topics/topic-differences.ts";
import { mayLoseRecords, previewLines } from "../../console/retention-text.ts";
import { configQuantity } from "../../console/units.ts";
import { escapeControls } from "../../core/base/control-characters.ts";
import { counted } from "../../core/base/text.ts";
import { PROTECTED } from "../../core/metadata/protection.ts";

export interface ChangeReport extends Pick<Change, "action" | "type" | "name" | "values"> {
  /** What the change would destroy, as sentences. */
  readonly losses: readonly string[];
  /** Whether the change needs --yes. */
  readonly isDestructive: boolean;
  readonly status: ChangeStatus;
}

const SIGNS = { create: "+", update: "~", delete: "-" } as const;

export function reportOf(change: Change, review: Review | null, status: ChangeStatus): ChangeReport {
  const { action, type, name, values } = change;
  const losses = review === null ? [] : lossesOf(change, review);
  const isDestructive = action === "delete" || losses.length > 0 || values.some(({ to }) => to === null);
  return { action, type, name, values, losses, isDestructive, status };
}

function lossesOf(change: Change, { previews, recordCounts }: Review): string[] {
  const { type, action, values } = change;
  if (type === "topic" && action === "delete") {
    const count = recordCounts.get(change);
    return [
      count === undefined
        ? "It is unknown how many records this deletes."
        : count === 0
          ? "It has no records."
          : `This deletes up to ${counted(count, "record")}.`,
    ];
  }
  const preview = previews.get(change);
  const isUnprotected = values.some(({ name, from }) => name === PROTECTED && from === "true");
  return [
    ...(preview !== undefined && mayLoseRecords(preview) ? previewLines(preview) : []),
    ...(isUnprotected ? ["This lifts the topic's protection from deletion."] : []),
  ];
}

/** Returns the lines of a plan. A line break in a name or value must not forge another change. */
export function planLines(changes: readonly ChangeReport[]): string[] {
  return changes
    .flatMap(({ action, type, name, values, losses }) => [
      `${SIGNS[action]} ${type} ${name}`,
      ...values.map((value) => `    ${value.name}: ${valueText(value)}`),
      ...losses.map((text) => `    ! ${text}`),
    ])
    .map((line) => escapeControls(line).replaceAll("\n", "\\n").replaceAll("\r", "\\r"));
}

function valueText({ name, from, to, isDefault }: ValueChange): string {
  const shown = (value: string, ...remarks: (string | false)[]): string => {
    const all = [configQuantity(name, value), ...remarks].filter((each) => each && each !== value);
    return `${value === "" ? '""' : value}${all.length === 0 ? "" : ` (${all.join(", ")})`}`;
  };
  const after = to === null ? "removed" : shown(to);
  return from === null ? after : `${shown(from, isDefault === true && "default")} -> ${after}`;
}

/** Counts the changes, as in "2 to create, 1 to delete". */
export function summaryOf(changes: readonly ChangeReport[]): string {
  const counts = Object.groupBy(changes, ({ action }) => action);
  return (["create", "update", "delete"] as const)
    .flatMap((action) => (counts[action] ? `${counts[action].length} to ${action}` : []))
    .join(", ");
}

/** Returns the lines that say how far a run has come. */
export function outcomeLines(changes: readonly ChangeReport[]): string[] {
  const { done = [], unconfirmed = [], "not done": left = [] } = Object.groupBy(changes, ({ status }) => status);
  const listed = (title: string, some: readonly ChangeReport[]): string[] =>
    some.length === 0
      ? []
      : [title, ...planLines(some.map((each) => ({ ...each, values: [], losses: [] }))).map((line) => `  ${line}`)];
  const count = done.length === changes.length ? "" : `${done.length} of `;
  return [
    `Made ${count}${counted(changes.length, "change")}.`,
    ...listed("Perhaps made:", unconfirmed),
    ...listed("Not made:", left),
  ];
}
