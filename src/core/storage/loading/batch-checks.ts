import {
  BATCH_HEADER_BYTES,
  baseOffset,
  batchBytes,
  computeCrc,
  crc,
  isControl,
  lastOffset,
  MAGIC_AT,
  partitionLeaderEpoch,
} from "../../protocol/records/batch.ts";
import { checksum } from "../files/checksum.ts";
import { BAD_CRC, type Flaw, type FlawKind, FOREIGN_FILE, wrongEpoch, wrongOffset } from "../flaw.ts";
import { headerChecksum } from "../inventory/announcement-file.ts";
import { MAX_RELATIVE_OFFSET, type Segment } from "../segment.ts";
import type { LoadPlan } from "./load-plan.ts";
import { readHeader } from "./stored-segments.ts";

// These checks run while the indexes and epochs are being rebuilt, so unlike `BatchPlacement`, they
// cannot rely on them.

/** How far `LogLoader` has checked a log. */
export interface LoadPosition {
  readonly nextOffset: number;
  readonly indexedOffset: number;
  readonly lastEpoch: number;
}

/** A batch at `at` in `bytes`, which would continue the log in `segment`. */
interface Candidate extends LoadPosition {
  readonly plan: LoadPlan;
  readonly segment: Segment;
  readonly bytes: Uint8Array;
  readonly at: number;
  readonly first: number;
  readonly last: number;
  readonly epoch: number;
}

interface BatchCase {
  applies(batch: Candidate): boolean;
  flaw(batch: Candidate): Flaw;
}

/** The reasons for refusing a batch. The first one that applies counts. */
const BATCH_CASES: readonly BatchCase[] = [
  { applies: hasBadCrc, flaw: () => BAD_CRC },
  { applies: (batch) => batch.segment.size === 0 && isForeign(batch), flaw: () => FOREIGN_FILE },
  { applies: wasRejected, flaw: () => ({ kind: "rejected-before", text: "an earlier start rejected a batch" }) },
  {
    applies: ({ nextOffset, plan }) => nextOffset === plan.exactEnd,
    flaw: () => ({ kind: "after-clean-end", text: "a batch follows the end at which the broker stopped" }),
  },
  {
    applies: ({ first, nextOffset }) => first < nextOffset,
    flaw: ({ first, nextOffset }) => ({
      kind: "overlap",
      text: `a batch starts at offset ${first}, below ${nextOffset}`,
    }),
  },
  {
    applies: ({ last, segment }) => last - segment.baseOffset > MAX_RELATIVE_OFFSET,
    flaw: () => ({ kind: "out-of-range", text: "an offset is out of range" }),
  },
  { applies: isOutOfPlace, flaw: ({ first }) => wrongOffset(first) },
  { applies: isForeign, flaw: () => FOREIGN_FILE },
  {
    applies: ({ epoch, lastEpoch }) => epoch < lastEpoch,
    flaw: () => ({ kind: "decreasing-epoch", text: "a leader epoch decreases" }),
  },
  {
    applies: (batch) => batch.epoch !== -1 && (contradictsKnownEpochs(batch) || isSpike(batch) || isUnelected(batch)),
    flaw: ({ epoch }) => wrongEpoch(epoch),
  },
  {
    applies: isUnannounced,
    flaw: () => ({ kind: "unannounced", text: "a batch that begins a segment or an epoch was not announced" }),
  },
];

interface FlawRule {
  /** Whether later batches in the same file may be intact and this log's. */
  readonly mayTrustFile: boolean;
  /** Whether the flaw proves damage even above the durable end, where it would otherwise be a torn write. */
  readonly provesDamage: "always" | "never" | "in a topic";
  /** Whether nothing vouches for the epochs from this batch on, unless they were saved. */
  readonly hasUnknownEpoch?: true;
}

/** What each kind of flaw means. */
export const FLAW_RULES: Readonly<Record<FlawKind, FlawRule>> = {
  unreadable: { mayTrustFile: true, provesDamage: "never" },
  "bad-crc": { mayTrustFile: true, provesDamage: "never" },
  "foreign-file": { mayTrustFile: false, provesDamage: "never" },
  "rejected-before": { mayTrustFile: false, provesDamage: "always", hasUnknownEpoch: true },
  "after-clean-end": { mayTrustFile: true, provesDamage: "always" },
  overlap: { mayTrustFile: true, provesDamage: "never" },
  "out-of-range": { mayTrustFile: true, provesDamage: "never" },
  // No torn write leaves an intact batch after a gap. It was moved by damage, or this follower was
  // copying a compacted log and had not listed the gap yet.
  "wrong-offset": { mayTrustFile: true, provesDamage: "in a topic" },
  "decreasing-epoch": { mayTrustFile: true, provesDamage: "never" },
  "wrong-epoch": { mayTrustFile: true, provesDamage: "never" },
  // A power failure can keep a batch and lose its announcement.
  unannounced: { mayTrustFile: false, provesDamage: "never", hasUnknownEpoch: true },
  "missing-segment": { mayTrustFile: true, provesDamage: "never" },
};

/** Returns why a batch cannot continue the log, or null if it can. */
export function flawOf(
  plan: LoadPlan,
  { nextOffset, indexedOffset, lastEpoch }: LoadPosition,
  segment: Segment,
  bytes: Uint8Array,
  at: number,
): Flaw | null {
  const first = baseOffset(bytes, at);
  const last = lastOffset(bytes, at);
  const epoch = partitionLeaderEpoch(bytes, at);
  const batch = { plan, nextOffset, indexedOffset, lastEpoch, segment, bytes, at, first, last, epoch };
  for (const { applies, flaw } of BATCH_CASES) if (applies(batch)) return flaw(batch);
  return null;
}

function hasBadCrc({ plan, bytes, at }: Candidate): boolean {
  return crc(bytes, at) !== computeCrc(plan.log.context.ports.digest, bytes, at);
}

function isForeign({ segment, bytes, at }: Candidate): boolean {
  return segment.isForeign(bytes, at, segment.size);
}

function wasRejected({ plan, nextOffset, bytes, at }: Candidate): boolean {
  return nextOffset === plan.damagedFrom && checksum(bytes, at, at + BATCH_HEADER_BYTES) === plan.rejectedHeader;
}

/** Compares the offsets with the previous batch, or with the index entry at which the check began. */
function isOutOfPlace({ plan, nextOffset, indexedOffset, first, last }: Candidate): boolean {
  if (indexedOffset < 0) return first !== nextOffset && !mayHaveGap(plan, nextOffset, first);
  // An entry from Apache Kafka may have the last offset of a later batch.
  return plan.log.offsets.gaps.isInheritedAt(indexedOffset) ? last > indexedOffset : last !== indexedOffset;
}

/** Returns whether the inventory has the batch's leader epoch. */
function isListed({ plan: { log, options, savedEnd }, first }: Candidate): boolean {
  if (options.listed === undefined || first >= savedEnd) return false;
  return first >= log.localLogStartOffset && log.offsets.gaps.isExactAt(first);
}

function contradictsKnownEpochs(batch: Candidate): boolean {
  const { plan, first, epoch } = batch;
  if (isListed(batch)) return epoch !== plan.log.epochs.epochForOffset(first);
  const { knownEnd } = plan.options;
  // The voter file may be older than the metadata log, so `isUnelected` judges that log's epochs.
  if (knownEnd === undefined || knownEnd.electionEpoch !== undefined) return false;
  return first < knownEnd.offset && epoch > knownEnd.epoch;
}

/** Returns whether the next batch continues this one with a lower epoch, as if a bit had raised this one's. */
function isSpike(batch: Candidate): boolean {
  const { segment, bytes, at, first, last, epoch } = batch;
  const { epochs, segments } = batch.plan.log;
  const known = epochs.epochForOffset(first);
  if (epoch <= known || isListed(batch)) return false;
  const end = segment.size + batchBytes(bytes, at);
  const following = end < segment.writtenBytes ? undefined : segments.all[segments.indexFor(segment.baseOffset) + 1];
  const next = following === undefined ? readHeader(segment, end) : readHeader(following, 0);
  if (next === null || baseOffset(next, 0) !== last + 1 || next[MAGIC_AT] !== 2) return false;
  const nextEpoch = partitionLeaderEpoch(next, 0);
  return nextEpoch < epoch && nextEpoch >= Math.max(0, known);
}

/** Returns whether the batch begins a segment or an epoch for which neither the inventory nor an announcement vouches. */
function isUnannounced({ plan, segment, lastEpoch, bytes, at, first, epoch }: Candidate): boolean {
  if (first < Math.max(plan.savedEnd, plan.announcedFrom)) return false;
  if (!segment.isRecognizedBy(bytes, at) && epoch <= Math.max(lastEpoch, plan.log.epochs.latestEpoch)) return false;
  const actual = headerChecksum(bytes, at);
  return !plan.announcedAt(first).some(({ header }) => header === actual);
}

/** Only a control batch begins an epoch of the quorum, and only after the voter has stored that epoch. */
function isUnelected({ plan, lastEpoch, bytes, at, epoch }: Candidate): boolean {
  const { knownEnd } = plan.options;
  if (knownEnd?.electionEpoch === undefined) return false;
  if (epoch <= Math.max(lastEpoch, knownEnd.epoch)) return false;
  return isControl(bytes, at) ? epoch > knownEnd.electionEpoch : lastEpoch >= 0;
}

/** Returns whether the offsets from `nextOffset` to `offset` may be missing without a loss. */
export function mayHaveGap(
  { log, options }: LoadPlan,
  nextOffset: number,
  offset: number,
  gapsEnd: number = log.offsets.gaps.end,
): boolean {
  if (options.isMetadata === true) return false;
  return offset <= gapsEnd || log.offsets.gaps.isInheritedAt(nextOffset);
}
