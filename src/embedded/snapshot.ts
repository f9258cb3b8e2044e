import { resolve } from "node:path";
import type { ClusterSnapshot } from "../cluster/snapshots/cluster-snapshot.ts";
import { formatValue, HoldfastError, withHoldfastErrors } from "./error.ts";

/**
 * The state of a cluster at one point in time: its topics, records, offsets and clock. A snapshot
 * is immutable and stays in memory until it is garbage collected.
 */
export interface Snapshot {
  /** Time on the brokers' clocks, in ms since 1970. */
  readonly takenAt: number;
  /**
   * Writes the snapshot to a file, for `Holdfast.start({ from: file })` and `holdfast up --from`.
   * The file contains all records, but no passwords or private keys.
   */
  save(file: string): Promise<void>;
}

const SNAPSHOT_STATES = new WeakMap<object, ClusterSnapshot>();
const SNAPSHOT_USERS = new WeakMap<object, ReadonlyMap<string, string>>();

/** `users` has the passwords of the cluster's users, by username. */
export function wrapSnapshot(state: ClusterSnapshot, users: ReadonlyMap<string, string> = new Map()): Snapshot {
  const save = async (file: string): Promise<void> => {
    if (typeof file !== "string" || file === "") {
      throw new HoldfastError("INVALID_ARGUMENT", `Invalid snapshot file: ${formatValue(file)}. It must be a path.`);
    }
    await withHoldfastErrors(async () => {
      const { writeSnapshotFile } = await import("../cluster/snapshots/snapshot-file.ts");
      await writeSnapshotFile(state, resolve(file));
    }, "INVALID_ARGUMENT");
  };
  const snapshot = Object.freeze({ takenAt: state.takenAt, save });
  SNAPSHOT_STATES.set(snapshot, state);
  SNAPSHOT_USERS.set(state, users);
  return snapshot;
}

/** Returns the cluster state in a snapshot, or null if `given` is not a snapshot. */
export function unwrapSnapshot(given: unknown): ClusterSnapshot | null {
  return typeof given === "object" && given !== null ? (SNAPSHOT_STATES.get(given) ?? null) : null;
}

/** Returns the passwords of the users in a snapshot, by username. */
export function usersOf(state: ClusterSnapshot | null): ReadonlyMap<string, string> {
  return (state && SNAPSHOT_USERS.get(state)) ?? new Map();
}

/** Reads a snapshot from a file. Throws a `HoldfastError` if the file cannot be used. */
export async function readSnapshot(file: string): Promise<Snapshot> {
  const { readSnapshotFile } = await import("../cluster/snapshots/snapshot-file.ts");
  return wrapSnapshot(await readSnapshotFile(resolve(file)));
}
