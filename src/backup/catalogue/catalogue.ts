import { areCounts } from "../../admin/backup/manifest.ts";
import { type Chain, endOf, isValidChain } from "../rounds/round.ts";

/** What a place knows of a backup, even if it loses the manifest. An import knows only some of the fields. */
export interface Entry {
  readonly id: number;
  /** As in the manifest. */
  readonly takenAt?: number | undefined;
  readonly after?: string | undefined;
  /** Present if rounds build on the backup. */
  readonly chain?: Chain | undefined;
  /** Present once the backup has been removed: the time from which its files wait for running restores. */
  readonly removedAt?: number | undefined;
}

/** Consecutive backups that were removed, and the earliest and latest time of their moments. */
export interface Removed {
  readonly first: number;
  readonly last: number;
  readonly from: number;
  readonly to: number;
}

/** Facts about a place. None is ever taken back, so any two catalogues can be merged, in any order. */
export interface Catalogue {
  /** The backups that have files, oldest first. */
  readonly backups: readonly Entry[];
  readonly removed: readonly Removed[];
}

export function merged(...catalogues: readonly Partial<Catalogue>[]): Catalogue {
  const removed: Removed[] = [];
  for (const next of catalogues.flatMap((each) => each.removed ?? []).sort((a, b) => a.first - b.first)) {
    const { first, last, from, to } = ((removed.at(-1)?.last ?? -1) + 1 >= next.first && removed.pop()) || next;
    removed.push({
      first,
      last: Math.max(last, next.last),
      from: Math.min(from, next.from),
      to: Math.max(to, next.to),
    });
  }
  const entries = catalogues.flatMap((each) => each.backups ?? []).sort((a, b) => a.id - b.id);
  const backups = [...Map.groupBy(entries, ({ id }) => id)].map(([id, versions]): Entry => {
    const { takenAt, after } = versions.find((each) => each.takenAt !== undefined) ?? {};
    const chain = inOrder(versions.flatMap((each) => each.chain ?? [])).at(-1);
    const times = versions.flatMap((each) => each.removedAt ?? []);
    // A late write has brought back a backup whose day is over.
    if (times.length === 0 && removalOf({ removed }, id) !== undefined) times.push(0);
    return { id, takenAt, after, chain, removedAt: times.length === 0 ? undefined : Math.min(...times) };
  });
  return { backups, removed };
}

/** Sorts chains by their last rounds. */
export function inOrder(chains: readonly Chain[]): Chain[] {
  return chains.toSorted((a, b) => Number(endOf(a) > endOf(b)) - Number(endOf(a) < endOf(b)));
}

export function withChain(chain: Chain): Partial<Catalogue> {
  return { backups: [{ id: chain.base, chain }] };
}

export function removalOf({ removed }: Pick<Catalogue, "removed">, id: number): Removed | undefined {
  return removed.find(({ first, last }) => first <= id && id <= last);
}

/** Returns the backups that have not been removed. */
export function liveIn({ backups }: Catalogue): Entry[] {
  return backups.filter(({ removedAt }) => removedAt === undefined);
}

/** Returns the first id that no backup has ever had. */
export function nextIdIn({ backups, removed }: Catalogue): number {
  return Math.max(backups.at(-1)?.id ?? 0, removed.at(-1)?.last ?? 0) + 1;
}

export function isValidCatalogue({ backups, removed }: Catalogue): boolean {
  const isValid = ({ id, takenAt = 0, after = "", removedAt = 0, chain }: Entry): boolean =>
    areCounts(id, takenAt, removedAt) &&
    typeof after === "string" &&
    (chain === undefined || (chain.base === id && isValidChain(chain)));
  return backups.every(isValid) && removed.every(({ first, last, from, to }) => areCounts(first, last, from, to));
}
