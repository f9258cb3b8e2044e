import { deletionText, type Kept, type RotationScope } from "../rotation.js";
import { type Chain, ROUNDS_PER_FOLDER, roundFolder, roundNumberOf } from "./round.js";
import type { Timeline } from "./timeline.js";

/**
 * Returns which bases `--keep-for` gives up. The last chain with a complete moment before that time replaces them, so
 * an outage of any length removes nothing that is newer.
 */
export function expiryScope({ live, damaged, head }: Timeline, keepMs: number, nowMs: number): RotationScope {
  const horizonMs = nowMs - keepMs;
  const isIntact = damaged.length === 0 && head.damage === null && head.mark === null;
  const covering = live.findLast(({ spans }) => spans.some(({ from, isComplete }) => isComplete && from <= horizonMs));
  const anchor = isIntact ? (covering?.base ?? 0) : 0;
  const chains = new Map(live.map((chain) => [chain.base, chain]));
  const isOld = (id: number): boolean => (chains.get(id)?.spans ?? []).every(({ to }) => to <= horizonMs);
  return {
    mayGo: ({ id, isBase, takenAt }) => isBase === true && id < anchor && takenAt <= horizonMs && isOld(id),
    mayReplace: ({ id }) => id === anchor,
    held(id): Kept | null {
      const hold = chains.get(id)?.hold ?? null;
      if (hold === null || (hold.until !== null && hold.until <= nowMs)) return null;
      return { id, reason: "deleted", detail: deletionText({ id, ...hold }) };
    },
  };
}

/** Returns the sizes of the rounds' objects that only the `removed` chains need, by name. */
export async function unusedRounds(
  { chains, rounds }: Timeline,
  removed: readonly Chain[],
): Promise<Map<string, number>> {
  const others = chains.filter((chain) => !removed.includes(chain));
  const isIn = (some: readonly Chain[], number: number): boolean =>
    some.some(({ first, last }) => first <= number && number <= last);
  const unused = new Map<string, number>();
  for (const { first, last } of removed) {
    for (let at = first - (first % ROUNDS_PER_FOLDER); at <= last; at += ROUNDS_PER_FOLDER) {
      for (const [name, size] of await rounds.repository.store.list(roundFolder(at)))
        if (isIn(removed, roundNumberOf(name)) && !isIn(others, roundNumberOf(name))) unused.set(name, size);
    }
  }
  return unused;
}
