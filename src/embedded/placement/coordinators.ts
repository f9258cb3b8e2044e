import {
  type CoordinatorType,
  GROUP_COORDINATOR,
  TRANSACTION_COORDINATOR,
} from "../../core/metadata/coordinator-types.ts";
import { HoldfastError } from "../error.ts";
import { checkOptionNames, invalidValue, isPlainObject } from "../options.ts";

/** A group or a transactional id, whose coordinator is meant. */
export type CoordinatorKey = { readonly group: string } | { readonly transactionalId: string };

/** Options of `Holdfast.killLeader`. */
export interface KillLeaderOptions {
  /** Partition whose leader is killed. Default: 0. */
  readonly partition?: number;
  /**
   * Whether the coordinators of `group` and `transactionalId` must die with the leader, or must survive. Requires at
   * least one of the two. Default: the placement decides.
   */
  readonly coordinator?: "kill" | "spare";
  readonly group?: string;
  readonly transactionalId?: string;
}

/** A valid `CoordinatorKey`. */
export interface ResolvedKey {
  readonly kind: "group" | "transaction";
  readonly type: CoordinatorType;
  readonly name: string;
}

/** Validates the argument of `coordinator`. Throws a `HoldfastError` if it is invalid. */
export function resolveKey(key: CoordinatorKey): ResolvedKey {
  const keys = isPlainObject(key) && Object.keys(key).length === 1 ? keysIn(key) : [];
  if (keys.length === 1) return keys[0];
  throw invalidValue("The key", key, "{ group } or { transactionalId }", "INVALID_ARGUMENT");
}

/** Validates the options of `killLeader`, and returns their keys. Throws a `HoldfastError` if they are invalid. */
export function resolveKillOptions(options: KillLeaderOptions): ResolvedKey[] {
  const { coordinator } = checkOptionNames(options, "partition", "coordinator", "group", "transactionalId");
  const keys = keysIn(options);
  if (coordinator === undefined && keys.length === 0) return keys;
  if (coordinator !== "kill" && coordinator !== "spare")
    throw invalidValue("`coordinator`", coordinator, '"kill" or "spare"', "INVALID_ARGUMENT");
  if (keys.length > 0) return keys;
  throw new HoldfastError(
    "INVALID_ARGUMENT",
    `\`coordinator\` is "${coordinator}", which requires \`group\` or \`transactionalId\`.`,
  );
}

function keysIn({
  group,
  transactionalId,
}: {
  readonly group?: unknown;
  readonly transactionalId?: unknown;
}): ResolvedKey[] {
  const checked = (field: string, name: unknown): string => {
    if (typeof name === "string" && name !== "") return name;
    throw invalidValue(`\`${field}\``, name, "a name", "INVALID_ARGUMENT");
  };
  const keys: ResolvedKey[] = [];
  if (group !== undefined) keys.push({ kind: "group", type: GROUP_COORDINATOR, name: checked("group", group) });
  if (transactionalId !== undefined)
    keys.push({
      kind: "transaction",
      type: TRANSACTION_COORDINATOR,
      name: checked("transactionalId", transactionalId),
    });
  return keys;
}
