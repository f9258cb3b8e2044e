// The objects of a continuous backup. docs/development/storage.md describes them.
import { gunzipSync, gzipSync } from "node:zlib";
import {
  areCounts,
  isValidLog,
  isValidObject,
  type LogName,
  type StoredObject,
  sha256Of,
} from "../../admin/backup/manifest.ts";
import { isUuid, type Uuid } from "../../core/base/uuid.ts";

/** The folder with a copy of the end mark, which no round can replace. */
export const END = "end";
export const END_MARK: string = `${END}/mark`;
/** The newest round is found by listing a few folders, however many rounds there are. */
export const ROUNDS_PER_FOLDER = 100;
/** The last time that a `Date` can hold, in ms since 1970. */
export const MAX_TIME_MS = 8.64e15;
const HASH_BYTES = 64;
const HEADER_AT = HASH_BYTES + 4;
const MAX_HEADER_BYTES = 256 * 1024 * 1024;

/** Names a round. Each writer has its own generation, and continues its parent's numbers. That of format 1 is "". */
export interface Position {
  readonly generation: string;
  readonly number: number;
}

/** A log at a round's moment: the first `chunks` of the base, and then its pieces in the rounds from `since` on. */
export interface RoundLog extends LogName {
  readonly start: number;
  readonly end: number;
  readonly chunks: number;
  readonly since: number;
  /** Two moments with the same value have the same batches at the offsets that both have. */
  readonly copy: string;
  /** Leader epoch in which the copy matched the cluster's log; −1 if it has not been compared. */
  readonly leaderEpoch: number;
  /** That leader's incarnation id. Earlier releases and other Kafkas have none. */
  readonly leaderRun?: string | undefined;
  /** As in a `Chunk`. */
  readonly lastEpoch: number;
  readonly lastCrc: number;
  /** The last round that read batches which compaction had changed; 0 if none has since the base. */
  readonly cleanedIn: number;
  /** The leader's limit; negative if nothing expires. */
  readonly retentionMs: number;
}

/** Consecutive rounds without an outage between them. `from` and `to` are the times of the first and the last. */
export interface Span {
  readonly first: number;
  readonly last: number;
  readonly from: number;
  readonly to: number;
  readonly isComplete: boolean;
}

/** Something that only a chain's rounds have. `until` is in ms since 1970; null for ever. */
export interface Hold {
  readonly what: string;
  readonly until: number | null;
}

/** The summary of the rounds that build on one base. */
export interface Chain {
  readonly base: number;
  /** The `restoredClusterId` of the base, which tells it from another backup with that number. */
  readonly baseToken: Uuid;
  /** The rounds that its moments need. The first ones were written while the base was copied. */
  readonly first: number;
  readonly last: number;
  /** The generation of each of these rounds is the last one that begins at or before it. Format 1 has none. */
  readonly generations?: readonly Position[];
  readonly spans: readonly Span[];
  readonly hold: Hold | null;
  /**
   * The `partSum` of each round from `since` on that has parts, so that a listing shows whether they exist. Earlier
   * releases lack this field.
   */
  readonly parts?: { readonly since: number; readonly sums: Readonly<Record<number, number>> };
}

/** Consecutive batches of `logs[log]` in `parts[part]`, or in the round's own body if there is no such part. */
export type Piece = readonly [log: number, part: number, position: number, bytes: number];

export interface Round extends Position {
  readonly kind: "round";
  readonly clusterId: string;
  /** Hash of the previous round; empty if the writer could not read one. */
  readonly previous: string;
  readonly takenAt: number;
  readonly restoredClusterId: Uuid;
  readonly flaw: string | null;
  readonly lacksUsers: boolean;
  readonly highestProducerId: number;
  readonly intervalMs: number;
  /** Time after which a living writer takes its next round at the latest, in ms; null if it has stopped. */
  readonly nextMs: number | null;
  readonly chain: Chain;
  /** Only the round in which the metadata changed has `base64`. */
  readonly metadata: { readonly round: number; readonly sha256: string; readonly base64?: string };
  readonly logs: readonly RoundLog[];
  readonly parts: readonly StoredObject[];
  readonly pieces: readonly Piece[];
}

/** Takes the place of the next round, so that no writer can continue, and names the moment that all nodes promote. */
export interface EndMark extends Position, Pick<Round, "clusterId" | "takenAt" | "restoredClusterId"> {
  readonly kind: "end";
  readonly round: number;
  readonly roundGeneration?: string;
  /** Present if the place lists the nodes that are promoted. */
  readonly listsNodes?: true;
}

/** Takes the place of a generation's next round, and names the generation that continues with that number. */
export interface Handover extends Position, Pick<Round, "clusterId"> {
  readonly kind: "handover";
  readonly successor: string;
}

export type Stored<Header> = Header & { readonly hash: string; readonly body: Uint8Array };

export function roundFolder(number: number): string {
  return `rounds/${String(Math.floor(number / ROUNDS_PER_FOLDER)).padStart(8, "0")}`;
}

/** Returns a text by which rounds sort in the order of their history. */
export function keyOfRound({ generation, number }: Position): string {
  return `${generation && `${generation}-`}${String(number).padStart(10, "0")}`;
}

export function roundName(position: Position): string {
  return `${roundFolder(position.number)}/${keyOfRound(position)}`;
}

/** Reverses `roundName` and `keyOfRound`. Returns null for any other text. */
export function positionOf(name: string): Position | null {
  const [, generation = "", number] = /(?:^|\/)(?:(g[0-9a-f]{16})-)?(\d{10})$/.exec(name) ?? [];
  return number === undefined ? null : { generation, number: Number(number) };
}

export function positionIn({ generations = [] }: Pick<Chain, "generations">, number: number): Position {
  return { generation: generations.findLast((start) => start.number <= number)?.generation ?? "", number };
}

/** Returns the key of a chain's last round. */
export function endOf(chain: Chain): string {
  return keyOfRound(positionIn(chain, chain.last));
}

export function following({ generation, number }: Position): Position {
  return { generation, number: number + 1 };
}

export function partName(round: Position, { sha256 }: StoredObject): string {
  return `${roundName(round)}.${sha256}`;
}

/** Returns a checksum of the names and sizes of a round's parts; 0 if there are none. */
export function partSum(parts: readonly StoredObject[]): number {
  return parts.reduce((sum, { sha256, bytes }) => sum + Number.parseInt(sha256.slice(0, 8), 16) + bytes, 0);
}

/** Returns the number of the round to which an object belongs; NaN if it is not ours. */
export function roundNumberOf(name: string): number {
  return Number(/[/-](\d{10})(\.[\w.-]+)?$/.exec(name)?.[1]);
}

/** Returns the SHA-256 of the rest in hexadecimal, the header's length, the header as gzipped JSON, and the body. */
export function seal(header: object, body: Uint8Array = new Uint8Array(0)): Uint8Array {
  const packed = gzipSync(JSON.stringify(header), { level: 1 });
  const bytes = Buffer.concat([Buffer.alloc(HEADER_AT), packed, body]);
  bytes.writeUInt32BE(packed.length, HASH_BYTES);
  bytes.write(sha256Of(bytes.subarray(HASH_BYTES)), "latin1");
  return bytes;
}

export function hashOf(sealed: Uint8Array): string {
  return Buffer.from(sealed.subarray(0, HASH_BYTES)).toString("latin1");
}

/** Reverses `seal`. Returns null if the bytes are damaged, or if `isValid` rejects the header or throws. */
export function unseal<Header>(bytes: Uint8Array, isValid: (header: Stored<Header>) => boolean): Stored<Header> | null {
  const hash = hashOf(bytes);
  if (hash !== sha256Of(bytes.subarray(HASH_BYTES))) return null;
  try {
    const end = HEADER_AT + Buffer.from(bytes.subarray(HASH_BYTES, HEADER_AT)).readUInt32BE();
    const text = gunzipSync(bytes.subarray(HEADER_AT, end), { maxOutputLength: MAX_HEADER_BYTES }).toString();
    const stored = { ...JSON.parse(text), hash, body: bytes.subarray(end) };
    return isValid(stored) ? stored : null;
  } catch {
    // The header is not gzipped JSON, or lacks a field.
    return null;
  }
}

/** Hashes and topic names become paths, so a correct checksum is not enough. */
export function parseRound(bytes: Uint8Array): Stored<Round | EndMark | Handover> | null {
  const found = unseal<Round | EndMark | Handover>(bytes, (header) => {
    const { generation = "", number } = header;
    if (!areCounts(number) || !isGeneration(generation)) return false;
    if (header.kind === "handover") return isGeneration(header.successor) && header.successor > generation;
    if (!areCounts(header.takenAt) || !isUuid(header.restoredClusterId)) return false;
    if (header.kind === "end") return areCounts(header.round) && isGeneration(header.roundGeneration ?? "");
    const { kind, logs, parts, pieces, body, chain, metadata } = header;
    const isInside = ([log, part, position, size]: Piece): boolean =>
      areCounts(log, part, position, size) &&
      log < logs.length &&
      position + size <= (parts[part]?.bytes ?? body.length);
    return (
      kind === "round" &&
      areCounts(metadata.round) &&
      isValidChain(chain) &&
      chain.spans.length > 0 &&
      logs.every((log) => isValidLog(log) && areCounts(log.chunks, log.since)) &&
      parts.every(isValidObject) &&
      pieces.every(isInside)
    );
  });
  return found && { ...found, generation: found.generation ?? "" };
}

function isGeneration(name: string): boolean {
  return typeof name === "string" && /^(g[0-9a-f]{16})?$/.test(name);
}

export function isValidChain({ base, first, last, generations = [], spans, parts }: Chain): boolean {
  if (!generations.every(({ generation, number }) => isGeneration(generation) && areCounts(number))) return false;
  if (parts !== undefined && !areCounts(parts.since, ...Object.values(parts.sums))) return false;
  return areCounts(base, first, last) && spans.every((span) => areCounts(span.first, span.last, span.from, span.to));
}

/** Formats the time of a moment, so that `--at` selects exactly that one. */
export function momentText(ms: number): string {
  return new Date(ms).toISOString();
}
