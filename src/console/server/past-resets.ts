import type { Admin } from "../../admin/admin.ts";
import { commitOffsets } from "../../admin/groups/groups.ts";
import { planImport } from "../../admin/groups/saved-offsets.ts";
import { counted } from "../../core/base/text.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { Failure } from "../../runtime/failure.ts";
import type { OffsetMove, PastReset } from "../reset-shapes.ts";
import { toOffsetMoves } from "./groups.ts";

const MAX_RESETS = 50;

/** Remembers the last resets of offsets, and undoes them. */
export class PastResets {
  /** The resets, newest first. */
  list: readonly PastReset[] = [];
  private lastId = 0;

  /** Returns the reset's id. */
  add(group: string, atMs: number, plan: readonly OffsetMove[]): number {
    this.list = [{ id: ++this.lastId, group, atMs, plan, undone: null }, ...this.list].slice(0, MAX_RESETS);
    return this.lastId;
  }

  /**
   * Commits the offsets from before a reset, and returns the `plan` that it has carried out. If that discards later
   * progress, or the logs have lost those offsets, returns only `objections`, unless `isAccepted`.
   */
  async undo(
    admin: Admin,
    group: string,
    id: unknown,
    isAccepted: boolean,
  ): Promise<{ objections: string[]; plan: OffsetMove[] }> {
    const reset = this.list.find((each) => each.id === id && each.group === group);
    if (reset === undefined)
      throw new Failure(`This console remembers no reset ${JSON.stringify(id)} of group ${group}.`);
    if (reset.undone !== null) throw new Failure(`This reset of group ${group} has already been undone.`);
    const moves = reset.plan.filter(({ isNew }) => !isNew);
    if (moves.length === 0) throw new Failure(`Group ${group} had no offsets in the partitions of this reset.`);
    const saved = moves.map(({ topic, partition, committed }) => ({ topic, partition, offset: committed }));
    const scope = moves.map(({ topic, partition }) => ({ topic, partitions: [partition] }));
    const { resets, notes } = await planImport(admin, group, saved, scope);
    const targets = new Map(moves.map((each) => [nameOf(each), each.target]));
    const moved = resets.filter((each) => each.before !== targets.get(nameOf(each)));
    const objections = [...describeMoved(moved), ...notes];
    if (objections.length > 0 && !isAccepted) return { objections, plan: [] };
    await commitOffsets(admin, group, resets);
    const undone = [
      notes.length === 0 ? "The previous offsets are back." : "Not all previous offsets could be restored.",
      ...notes,
      ...(moves.length < reset.plan.length ? ["Partitions that had no offset keep the new one."] : []),
    ];
    this.list = this.list.map((each) => (each.id === id ? { ...each, undone } : each));
    return { objections: [], plan: toOffsetMoves(resets) };
  }
}

function describeMoved(moved: readonly { topic: string; partition: number; before: number | null }[]): string[] {
  if (moved.length === 0) return [];
  const [first] = moved;
  const where = first.before === null ? "no offset" : `offset ${first.before}`;
  const others = moved.length === 1 ? "" : `, and has also moved in ${counted(moved.length - 1, "other partition")}`;
  return [`The group has moved since this reset: it now has ${where} in ${nameOf(first)}${others}.`];
}
