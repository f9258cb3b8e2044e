import { type Deletion, flawOf, type Loss, lacks, type Manifest } from "../admin/backup/manifest.ts";

const NOT_REPLACED =
  "Older backups are kept, because later ones are incomplete, or lack remote records, SCRAM users or files.";

/** A manifest without its list of chunks, which can be large. */
export interface Candidate extends Omit<Manifest, "logs"> {
  readonly hasAllObjects: boolean;
}

/** A backup that stops a rotation, or that a rotation cannot remove. */
export interface Kept {
  readonly id: number;
  readonly reason: "damaged" | "loss" | "deleted" | "not-replaced";
  /** A sentence that explains the reason. */
  readonly detail: string;
}

/** The backups that a rotation is about. */
export interface RotationScope {
  mayGo(backup: Candidate): boolean;
  mayReplace(backup: Candidate): boolean;
  /** Returns a further reason to keep a backup; null if there is none. */
  held(id: number): Kept | null;
}

/** `create --keep` leaves the bases of `run` alone, and the reverse. */
export const SINGLE_BACKUPS: RotationScope = {
  mayGo: ({ isBase }) => isBase !== true,
  mayReplace: ({ isBase }) => isBase !== true,
  held: () => null,
};

/**
 * Returns the ids of the backups that `keep` newer ones replace, and why others stay. `manifests` has the oldest
 * backup first, and null for a damaged manifest. Only ids order the backups, so no clock matters.
 */
export function planRotation(
  manifests: ReadonlyMap<number, Candidate | null>,
  keep: number,
  scope = SINGLE_BACKUPS,
): { backups: number[]; kept: Kept[] } {
  const damaged = [...manifests.keys()].filter((id) => manifests.get(id) === null);
  if (damaged.length > 0) {
    const explain = (id: number): string =>
      `The manifest of backup ${id} is damaged or missing, so nothing is removed.`;
    return { backups: [], kept: damaged.map((id) => ({ id, reason: "damaged", detail: explain(id) })) };
  }
  const all = [...manifests.values()].filter((each) => each !== null);
  const losses = lossesIn(all);
  const kept = losses.map(({ id, what }): Kept => {
    const detail = `Backup ${id} and those before it are kept, because later backups lack ${what}.`;
    return { id, reason: "loss", detail };
  });
  const backups: number[] = [];
  const firstKept = all.filter(scope.mayReplace).at(-keep)?.id ?? 0;
  for (const old of all.filter((each) => each.id < firstKept && scope.mayGo(each))) {
    const { id } = old;
    if (losses.some((loss) => loss.id >= id)) continue;
    const deletion = all.at(-1)?.deletions?.find((each) => each.id === id);
    const held: Kept | null = deletion ? { id, reason: "deleted", detail: deletionText(deletion) } : scope.held(id);
    if (held !== null) {
      kept.push(held);
      continue;
    }
    if (replacementsOf(old, all, scope).length >= keep) backups.push(id);
    else kept.push({ id, reason: "not-replaced", detail: NOT_REPLACED });
  }
  return { backups, kept };
}

/** Returns those of `backups` that count as a replacement for `old`. */
export function replacementsOf(old: Candidate, backups: readonly Candidate[], scope: RotationScope): Candidate[] {
  const isComplete = (each: Candidate): boolean => flawOf(each) === null && each.hasAllObjects;
  return backups.filter(
    (each) => each.id > old.id && scope.mayReplace(each) && isComplete(each) && isReplacement(each, old),
  );
}

export function deletionText({ id, what, until }: Deletion): string {
  const expiry = until === null ? "" : ` until ${new Date(until).toISOString().replace(/\.\d+/, "")}`;
  return `Backup ${id} is kept${expiry}, because it is the last one with deleted records that had not expired: ${what}.`;
}

/** Returns the losses that concern any of these backups, one for each. */
export function lossesIn(manifests: readonly Pick<Manifest, "id" | "losses">[]): Loss[] {
  const byId = new Map(manifests.flatMap(({ losses = [] }) => losses).map((loss) => [loss.id, loss]));
  return manifests.flatMap(({ id }) => byId.get(id) ?? []);
}

/** Returns whether `newer` leaves out no kind of data that `older` includes. */
function isReplacement(newer: Candidate, older: Candidate): boolean {
  const hadUsers = older.hasUsers ?? !older.lacksUsers;
  return !(hadUsers && newer.lacksUsers) && (older.isLocalOnly === true || !lacks(newer, "local-only"));
}
