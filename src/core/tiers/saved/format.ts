import { concatBytes, readUint32, writeInt32 } from "../../base/bytes.ts";
import type { Compression, Digest } from "../../ports/index.ts";
import { decode, encode } from "../../protocol/codec.ts";
import { ProtocolError } from "../../protocol/protocol-error.ts";
import { buildBatch, type RecordInput } from "../../protocol/records/builder.ts";
import { array, bytes, type Input, int32, int64, message, string, uuid, type Value } from "../../protocol/schema.ts";
import { asciiBytes, asciiText } from "../../storage/files/checkpoint-file.ts";

// The objects that brokers keep next to the remote segments, so that a lost cluster can be recovered:
//
//   holdfast/owners/NUMBER                            `Claim` of a cluster
//   holdfast/replacement                              empty; made by an operator whose previous store is lost
//   holdfast/CLUSTER/instance                         `Claim` of its instance
//   holdfast/CLUSTER/brokers/ID                       `BrokerReport`
//   holdfast/CLUSTER/metadata/VERSION                 `SavedState`
//   holdfast/CLUSTER/logs/TOPIC_ID-PARTITION/VERSION  `SavedState`; only the changes since its bases if the name ends in .delta
//   holdfast/CLUSTER/superseded/…                     copies of versions that had more than their successors
//   holdfast/CLUSTER/recovery                         the state from which the cluster began

export const OWNERS = "holdfast/owners";
export const REPLACEMENT = "holdfast/replacement";
const CLAIM = /^\d{10}$/;
/** A leader epoch, a sequence number, and the offset of the writer's metadata image. */
const VERSION = /^\d{10}-(\d{10})-(\d+)(\.delta)?$/;
export const DELTA_SUFFIX = ".delta";
const MAX_CLAIM_BYTES = 300;
const CRC_BYTES = 4;
const RECORDS_PER_BATCH = 100;

export interface RecordCodecs {
  readonly digest: Digest;
  readonly compression: Compression;
}

const Report = message("BrokerReport", "0", "0+", {
  savedAt: int64("0+"),
  /** Time until the next report, in ms. */
  intervalMs: int64("0+"),
  logs: array("0+").of({
    topicId: uuid("0+"),
    partition: int32("0+"),
    leaderEpoch: int32("0+"),
    start: int64("0+"),
    end: int64("0+"),
  }),
  /** The fields of the broker's `Permit`; 0 if it has none. */
  claim: int32("0+", { tag: 0 }),
  sequence: int64("0+", { tag: 1 }),
  /** Incarnation ids of the brokers that are registered in its cluster. */
  incarnations: array("0+", { tag: 2 }).of("uuid"),
});
/** The offsets of a broker's replicas. It also shows that the broker was running. */
export type BrokerReport = Value<typeof Report>;

const State = message("SavedState", "0", "0+", {
  savedAt: int64("0+"),
  leaderEpoch: int32("0+"),
  /** The log's start, the end of its saved or uploaded records, and a tiered log's leader epochs. */
  start: int64("0+"),
  end: int64("0+"),
  epochs: array("0+").of({ epoch: int32("0+"), startOffset: int64("0+") }),
  /** Metadata records, an internal topic's records, or the events of a tiered log's remote segments. */
  batches: bytes("0+"),
  /** Number of the writer's claim, and the epoch of its metadata image; 0 if unknown. */
  claim: int32("0+", { tag: 0 }),
  metadataEpoch: int32("0+", { tag: 1 }),
  /** For a delta, the identical versions in its folder whose batches come before its own. Otherwise empty. */
  bases: array("0+", { tag: 2 }).of("string"),
});
type Tagged = "claim" | "metadataEpoch" | "bases";
export type SavedState = Omit<Value<typeof State>, Tagged> & Partial<Pick<Value<typeof State>, Tagged>>;

/** Returns the whole state that a delta and one of its bases describe. */
export function applyDelta(base: SavedState, delta: SavedState): SavedState {
  return { ...delta, bases: [], batches: concatBytes([base.batches, delta.batches]) };
}

const PermitFile = message("Permit", "0", "0+", {
  /** `DiskFile.identity` of the file itself. A copy has another identity. */
  identity: string("0+"),
  /** Number of the claim under which the broker may change the store. */
  claim: int32("0+"),
  /** Rises before each report, so that an older state of the disk is behind the store. */
  sequence: int64("0+"),
});
/** A broker's proof, on its own disk, that it belongs to the store's owner. */
export type Permit = Value<typeof PermitFile>;

export function encodePermit(digest: Digest, permit: Permit): Uint8Array {
  return seal(digest, encode(PermitFile, 0, permit));
}

/** Returns null if the file is damaged. */
export function decodePermit(digest: Digest, file: Uint8Array): Permit | null {
  return unseal(digest, file, () => decode(PermitFile, 0, file, CRC_BYTES));
}

export function encodeReport(digest: Digest, report: Input<typeof Report>): Uint8Array {
  return seal(digest, encode(Report, 0, report));
}

/** Returns null if the object is damaged. */
export function decodeReport(digest: Digest, object: Uint8Array): BrokerReport | null {
  return unseal(digest, object, () => decode(Report, 0, object, CRC_BYTES));
}

export function encodeState(digest: Digest, state: SavedState): Uint8Array {
  return seal(digest, encode(State, 0, state));
}

/** Returns null if the object is damaged. */
export function decodeState(digest: Digest, object: Uint8Array): SavedState | null {
  return unseal(digest, object, () => decode(State, 0, object, CRC_BYTES));
}

function seal(digest: Digest, body: Uint8Array): Uint8Array {
  const object = new Uint8Array(CRC_BYTES + body.length);
  object.set(body, CRC_BYTES);
  writeInt32(object, 0, digest.crc32c(object, CRC_BYTES, object.length));
  return object;
}

function unseal<T>(digest: Digest, object: Uint8Array, read: () => T): T | null {
  if (object.length <= CRC_BYTES || readUint32(object, 0) !== digest.crc32c(object, CRC_BYTES, object.length))
    return null;
  try {
    return read();
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    return null;
  }
}

export interface FirstBatch {
  readonly baseOffset: number;
  readonly leaderEpoch: number;
  readonly timestamp: number;
}

/** Returns batches with consecutive offsets. */
export function batchesOf(records: readonly RecordInput[], first: FirstBatch, codecs: RecordCodecs): Uint8Array[] {
  const batches: Uint8Array[] = [];
  for (let at = 0; at < records.length; at += RECORDS_PER_BATCH) {
    const options = { ...first, baseOffset: first.baseOffset + at };
    batches.push(buildBatch(options, records.slice(at, at + RECORDS_PER_BATCH), codecs));
  }
  return batches;
}

/** Returns the full name of the newest claim in a listing of `OWNERS`, or null if there is none. */
export function newestClaim(listed: readonly string[]): string | null {
  const claims = listed.filter((name) => CLAIM.test(name)).sort();
  return claims.length === 0 ? null : `${OWNERS}/${claims.at(-1)}`;
}

export function nextClaim(previous: string | null): string {
  return claimName(previous === null ? 1 : claimNumber(previous) + 1);
}

export function claimName(number: number): string {
  return `${OWNERS}/${padded(number)}`;
}

export function claimNumber(name: string): number {
  return Number(name.slice(OWNERS.length + 1));
}

/** The id of a cluster or an instance that owns the store, and since when, in ms since 1970. */
export interface Claim {
  readonly id: string;
  readonly timeMs: number;
}

export function encodeClaim({ id, timeMs }: Claim): Uint8Array {
  return asciiBytes(`${encodeURIComponent(id)}\n${Math.round(timeMs)}\n`);
}

/** Returns null if the claim is damaged. The time is optional, so that an operator can write a claim. */
export function decodeClaim(object: Uint8Array): Claim | null {
  const found = /^([!-~]+)\s*(\d*)\s*$/.exec(asciiText(object.subarray(0, MAX_CLAIM_BYTES)));
  try {
    return found === null ? null : { id: decodeURIComponent(found[1]), timeMs: Number(found[2]) };
  } catch {
    // The id has an invalid escape.
    return null;
  }
}

export function clusterFolder(clusterId: string): string {
  return `holdfast/${clusterId.replace(/[^\w-]/g, "_")}`;
}

/** Returns the folder of a partition's versions, within its cluster's folder. */
export function logFolder({ topicId, partition }: { readonly topicId: string; readonly partition: number }): string {
  return `logs/${topicId}-${partition}`;
}

/** Returns the partition of a name in a listing of `logs`, or null for other names. */
export function parseLogFolder(name: string): { readonly topicId: string; readonly partition: number } | null {
  const found = /^([\w-]{22})-(\d+)\//.exec(name);
  return found === null ? null : { topicId: found[1], partition: Number(found[2]) };
}

/** Returns a name that sorts after those of earlier leader epochs and sequence numbers. */
export function versionName(leaderEpoch: number, sequence: number, metadataOffset: number): string {
  return `${padded(leaderEpoch)}-${padded(sequence)}-${metadataOffset}`;
}

/** Returns null for other names, such as those of unfinished files. */
export function parseVersion(name: string): { readonly sequence: number; readonly metadataOffset: number } | null {
  const found = VERSION.exec(name);
  return found === null ? null : { sequence: Number(found[1]), metadataOffset: Number(found[2]) };
}

/** Returns the versions in a folder's listing, including the deltas, newest first. */
export function versionsIn(listed: readonly string[]): string[] {
  return listed
    .filter((name) => VERSION.test(name))
    .sort()
    .reverse();
}

function padded(number: number): string {
  return String(number).padStart(10, "0");
}
