import { Failure } from "../runtime/failure.ts";

/**
 * The place where backups are kept. It holds objects of a few megabytes, which are written once and
 * read whole. Names are relative paths with slashes. The methods throw a `Failure` if the place fails.
 * Only `put` and `putNew` need space, and throw `PlaceFull` without it.
 */
export interface BackupStore {
  /** The place, for messages. */
  readonly location: string;
  /** Whether the place may charge for each byte that is read. */
  readonly isMetered?: boolean;
  /** Number of objects that are best read or written at a time. Default: 1. */
  readonly lanes?: number;
  /** Returns the sizes of the objects directly in `folder`, by their full names. */
  list(folder: string): Promise<Map<string, number>>;
  /** Returns an object, or null if it does not exist. It may be read into `memory`, if it fits. */
  get(name: string, memory?: Uint8Array): Promise<Uint8Array | null>;
  /** Stores an object atomically and durably. */
  put(name: string, bytes: Uint8Array): Promise<void>;
  /** Like `put`, but leaves an existing object unchanged. Returns false if there is one, perhaps from a retry. */
  putNew(name: string, bytes: Uint8Array): Promise<boolean>;
  remove(names: readonly string[]): Promise<void>;
  /** Prepares the place for writing, and excludes other writers until the returned function is called. */
  lock(): Promise<() => Promise<void>>;
}

/** Thrown if a place that had backups is now empty or missing. */
export class PlaceGone extends Failure {}

/** Thrown if a bucket has kept rejecting the credentials, so that waiting will not help. */
export class PlaceRefuses extends Failure {}

/** Thrown if a disk is full, or a quota is used up. */
export class PlaceFull extends Failure {}

export const FULL_ADVICE = "`holdfast backup remove` frees the space of an old backup.";

/** Waits for a write, and returns false if the place was too full for it. */
export async function fits(write: Promise<unknown>): Promise<boolean> {
  try {
    await write;
    return true;
  } catch (error) {
    if (error instanceof PlaceFull) return false;
    throw error;
  }
}

export const MANIFESTS = "backups";
export const OBJECTS = "objects";
/** The folder with the new copies of damaged or lost objects. */
export const REPAIRS = "repairs";
export const CATALOGUE = "catalogue";
/** The folders in which format 1 has its chains' summaries, and the lists of objects whose backups were rotated out. */
export const CHAINS = "chains";
export const RETIRED = "retired";
/** The object that marks a place as Holdfast's. It is written first. */
export const STAMP = "holdfast-backup.json";
/** The object that holds the space for the end mark of a promotion. */
export const RESERVE = ".reserve";
export const LEASE_PREFIX = ".writer-";
/** Age at which the lease of a writer on another machine is ignored, in ms. */
export const LEASE_MS = 60_000;

export function manifestName(id: number): string {
  return `${MANIFESTS}/${String(id).padStart(6, "0")}.json`;
}

/** Reverses `manifestName`. Returns null for any other object. */
export function manifestIdOf(name: string): number | null {
  return Number(/\/(\d{6,15})\.json$/.exec(name)?.[1]) || null;
}

export function chainName(base: number): string {
  return `${CHAINS}/${String(base).padStart(6, "0")}`;
}
