import { sha256Of } from "../../admin/backup/manifest.ts";
import type { Digest } from "../../core/ports/index.ts";
import { decodeState, encodeState, type SavedState } from "../../core/tiers/saved/format.ts";
import type { MissingRange } from "./remote-log.ts";

/** Name of the plan in its cluster's folder. */
export const PLAN = "recovery";

export interface RecoveredPartition {
  readonly topic: string;
  readonly partition: number;
  readonly start: number;
  readonly end: number;
  readonly missing: readonly MissingRange[];
  readonly abortedTransactions: number;
}

/** Everything that the files of a recovered cluster depend on. It is kept in the store, so that all nodes get the same. */
export interface Plan {
  /** Id of the lost cluster, and the time at which it last wrote to the store, in ms since 1970. */
  readonly clusterId: string;
  readonly savedAt: number;
  readonly recoveredClusterId: string;
  readonly plannedAt: number;
  /** Whether one command writes all nodes. */
  readonly isWhole: boolean;
  /** Encoded states and producer snapshots in base64, by the folders of their versions. */
  readonly states: Readonly<Record<string, string>>;
  readonly producers: Readonly<Record<string, string>>;
  readonly partitions: readonly RecoveredPartition[];
  readonly problems: readonly string[];
}

export function encodePlan(plan: Plan): Uint8Array {
  const text = JSON.stringify(plan);
  return Buffer.from(`${sha256Of(text)}\n${text}`);
}

/** Returns null if the plan is damaged. */
export function parsePlan(object: Uint8Array): Plan | null {
  const text = Buffer.from(object).toString();
  const json = text.slice(text.indexOf("\n") + 1);
  return text.startsWith(`${sha256Of(json)}\n`) ? (JSON.parse(json) as Plan) : null;
}

export function stateText(digest: Digest, state: SavedState): string {
  return Buffer.from(encodeState(digest, state)).toString("base64");
}

export function plannedState(digest: Digest, plan: Plan | null, folder: string): SavedState | null {
  return decodeState(digest, Buffer.from(plan?.states[folder] ?? "", "base64"));
}
