import type { CoordinatorRecordType } from "../protocol/coordinator-record.ts";
import { encodeRecordKey, encodeRecordValue } from "../protocol/coordinator-record.ts";
import type { Input, Schema } from "../protocol/schema.ts";

/** A record to append to a coordinator's log. A null `value` is a tombstone. */
export interface CoordinatorRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

export function record<K extends Schema, V extends Schema>(
  type: CoordinatorRecordType<K, V>,
  key: Input<K>,
  version: number,
  value: Input<V>,
): CoordinatorRecord {
  return { key: encodeRecordKey(type, key), value: encodeRecordValue(type, version, value) };
}

export function tombstone<K extends Schema>(type: CoordinatorRecordType<K>, key: Input<K>): CoordinatorRecord {
  return { key: encodeRecordKey(type, key), value: null };
}

/**
 * Receives the outcome of writing a handler's records: either those records and all earlier ones
 * were committed, or the write failed.
 */
export interface Completion {
  /** Time to wait for the commit, in ms; the coordinator's commit timeout by default. */
  readonly timeoutMs?: number;
  onCommitted(): void;
  /**
   * Called when the write has failed. `error` is an ErrorCode for the coordinator's client. If
   * `isLogged` is true, the records are in the log and may still be committed, because the wait
   * timed out or another broker became coordinator. In that case, do not revert state that is
   * derived from the log.
   */
  onFailed(error: number, isLogged: boolean): void;
}

/**
 * The result of a handler: the records to append, and what to do once they are committed (Kafka:
 * CoordinatorResult).
 */
export interface CoordinatorResult {
  readonly records: readonly CoordinatorRecord[];
  /**
   * Whether `replay` must apply the records to the state when they are appended. False if the
   * handler has already changed the state, which is only allowed for state outside the log, such as
   * waiting members. `completion` then updates the remaining state.
   */
  readonly shouldReplay: boolean;
  /** Whether all records must be in the same batch, because they are only meaningful together. */
  readonly isAtomic: boolean;
  readonly completion: Completion | null;
}

export const EMPTY_RESULT: CoordinatorResult = { records: [], shouldReplay: true, isAtomic: true, completion: null };

/** Returns a result whose only effect is the replay of its records. */
export function resultOf(records: readonly CoordinatorRecord[], isAtomic = true): CoordinatorResult {
  return { records, shouldReplay: true, isAtomic, completion: null };
}
