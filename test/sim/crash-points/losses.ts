import { SeededRandom } from "../../../src/core/base/random.ts";
import type { Directory, DiskNode } from "../../../src/sim/disk/directory.ts";

/** What a crash does to the changes that were not synced. */
export interface Loss {
  readonly name: string;
  readonly reboots: boolean;
  apply(root: Directory, seed: number): void;
}

/** Returns a deep copy that also keeps what is unsynced, and each file's identity. */
export function snapshotOf<T>(value: T, copies = new Map<unknown, unknown>()): T {
  if (typeof value !== "object" || value === null) return value;
  if (copies.has(value)) return copies.get(value) as T;
  if (value instanceof Uint8Array) return value.slice() as T;
  if (Array.isArray(value)) return value.map((each) => snapshotOf(each, copies)) as T;
  if (value instanceof Map) return new Map([...value].map(([key, each]) => [key, snapshotOf(each, copies)])) as T;
  const copy = Object.create(Object.getPrototypeOf(value));
  copies.set(value, copy);
  for (const [key, each] of Object.entries(value)) copy[key] = snapshotOf(each, copies);
  return copy;
}

function lose(node: DiskNode, names: boolean, data: boolean): void {
  if (!node.isDirectory) {
    const bytes = data ? new Uint8Array(node.mediumSize) : node.contents();
    if (data) bytes.set(node.medium.subarray(0, bytes.length));
    node.syncing.length = 0;
    node.overwrite(bytes);
    return;
  }
  if (names) Object.assign(node, { pending: [], live: new Map(Reflect.get(node, "medium")) });
  else node.sync();
  for (const child of node.live.values()) lose(child, names, data);
}

const tear = (root: Directory, seed: number): void => root.losePower(new SeededRandom(seed));

export const KILL: Loss = { name: "a kill", reboots: false, apply: () => {} };
export const ALL_LOST: Loss = {
  name: "the loss of all that is unsynced",
  reboots: true,
  apply: (root) => lose(root, true, true),
};
export const LOSSES: readonly Loss[] = [
  KILL,
  ALL_LOST,
  { name: "the loss of unsynced data", reboots: true, apply: (root) => lose(root, false, true) },
  { name: "the loss of unsynced names", reboots: true, apply: (root) => lose(root, true, false) },
  { name: "torn writes", reboots: true, apply: tear },
  { name: "torn writes without a reboot", reboots: false, apply: (root, seed) => tear(root, seed + 1_000_000) },
];
