import type { Uuid } from "../../base/uuid.ts";
import type { StoredGaps } from "../compaction/log-gaps.ts";
import type { MetaProperties } from "../directories/meta-properties.ts";
import { decodeCheckedText, encodeCheckedText } from "../files/checked-text.ts";
import { partitionDirectoryName } from "../files/file-names.ts";
import { OWN_FILES } from "../files/own-files.ts";
import type { IndexSeal } from "../indexes/index-file.ts";
import type { EpochEntry } from "../leader-epochs.ts";
import type { Landmark } from "../segment.ts";

/** The file in which a log directory lists what it contains, so that it can notice a loss. */
export const INVENTORY_FILE: string = OWN_FILES.inventory.name;

export interface InventoryHead extends MetaProperties {
  /** Whether the node stopped cleanly, in which case all offsets are exact. */
  readonly isStopped: boolean;
  /** Broker epoch of the run that wrote the file; −1 if unknown. */
  readonly brokerEpoch: number;
  /** Boot of the operating system during which the written points are valid. */
  readonly bootId: string;
  /** `DiskFile.identity` of the file itself; empty if unknown. A copy has another identity. */
  readonly identity: string;
}

export interface Inventory {
  readonly head: InventoryHead;
  /** Logs by the name of their directory. */
  readonly logs: Map<string, ListedLog>;
}

/** A log as the inventory lists it. The fields have the same meaning as in `Log`. */
export interface ListedLog extends StoredGaps {
  readonly topic: string;
  readonly partition: number;
  readonly topicId: Uuid;
  readonly logStartOffset: number;
  readonly recoveryPoint: number;
  readonly writtenPoint: number;
  /** Absent unless it is above the recovery point, which means that the journal has the records in between. */
  readonly durablePoint?: number;
  readonly highWatermark: number;
  readonly cleanedOffset: number;
  readonly isUnverified: boolean;
  /** The end that a damaged log once had, in case its folder is lost with the damage file; absent if it is intact. */
  readonly lostEnd?: number;
  /** See `LogSegments.mayBeForeign`; absent if false. */
  readonly mayBeForeign?: boolean;
  /** See `LogAnnouncer.from`; absent if the log announces nothing, as in earlier releases. */
  readonly announcedFrom?: number | undefined;
  readonly epochs: readonly EpochEntry[];
  readonly segments: readonly ListedSegment[];
}

export interface ListedSegment {
  readonly baseOffset: number;
  readonly seal: SegmentSeal;
  readonly landmark?: Landmark;
  /** For records without timestamps, the time of the last write. The file has it too, but by one node's clock. */
  readonly modifiedMs?: number;
  /** The files that compaction or a repair may have put in place of this and the next segments. */
  readonly swap?: { readonly mergedCount: number; readonly seal: SegmentSeal };
}

export interface SegmentSeal {
  /** Size of the record file in bytes; −1 if the segment has a hole, or `UNLISTED_GAP`. */
  readonly size: number;
  /** CRC of the first batch, which tells this file from another log's; −1 if there is no batch. */
  readonly firstCrc: number;
  readonly maxTimestamp: number;
  readonly offsetOfMaxTimestamp: number;
  readonly offsetIndex: IndexSeal;
  readonly timeIndex: IndexSeal;
  readonly transactionIndex: IndexSeal;
}

/** Size of a segment whose hole may be a gap from compaction (unlisted-gaps.ts). */
export const UNLISTED_GAP = -2;

const VERSION = "1";
const SEAL_NUMBERS = 10;

/** Formats the lines of a log: `log …`, `epochs …`, `durable …`, `unconfirmed`, `announced …`, `compaction …`, then `segment …`, `landmark …` and `modified …` for each segment. */
export function formatListedLog(log: ListedLog): string {
  // Joining gives one flat string. Thousands of concatenated ones would keep the garbage collector busy.
  const lines = [
    `log ${log.topic} ${log.partition} ${log.topicId} ${log.logStartOffset} ${log.recoveryPoint} ${log.writtenPoint} ` +
      `${log.highWatermark} ${log.cleanedOffset} ${log.gapsEnd} ${log.checkedFrom} ${log.isUnverified ? 1 : 0}` +
      `${log.lostEnd === undefined ? "" : ` ${log.lostEnd}`}`,
    `epochs${log.epochs.map(({ epoch, startOffset }) => ` ${epoch} ${startOffset}`).join("")}`,
  ];
  if (log.durablePoint !== undefined) lines.push(`durable ${log.durablePoint}`);
  if (log.mayBeForeign === true) lines.push("unconfirmed");
  if (log.announcedFrom !== undefined) lines.push(`announced ${log.announcedFrom}`);
  if (log.compaction !== undefined) {
    const { cleanBelow, forgottenBelow, markersForgottenBelow } = log.compaction;
    lines.push(`compaction ${cleanBelow} ${forgottenBelow} ${markersForgottenBelow}`);
  }
  for (const { baseOffset, seal, swap, landmark, modifiedMs } of log.segments) {
    const swapped = swap === undefined ? "" : ` ${swap.mergedCount} ${formatSeal(swap.seal)}`;
    lines.push(`segment ${baseOffset} ${formatSeal(seal)}${swapped}`);
    if (landmark !== undefined) lines.push(`landmark ${landmark.offset} ${landmark.crc}`);
    if (modifiedMs !== undefined) lines.push(`modified ${modifiedMs}`);
  }
  lines.push("");
  return lines.join("\n");
}

function formatSeal(seal: SegmentSeal): string {
  const { offsetIndex, timeIndex, transactionIndex } = seal;
  return (
    `${seal.size} ${seal.firstCrc} ${seal.maxTimestamp} ${seal.offsetOfMaxTimestamp} ${offsetIndex.count} ` +
    `${offsetIndex.checksum} ${timeIndex.count} ${timeIndex.checksum} ${transactionIndex.count} ${transactionIndex.checksum}`
  );
}

/** Encodes the file. `logs` holds the lines from `formatListedLog`. */
export function encodeInventory(head: InventoryHead, logs: string): Uint8Array {
  const { clusterId, nodeId, directoryId, isStopped, brokerEpoch, bootId, identity } = head;
  const fields = [
    VERSION,
    clusterId,
    nodeId,
    directoryId,
    isStopped ? "stopped" : "running",
    brokerEpoch,
    bootId,
    identity,
  ];
  return encodeCheckedText(`${fields.map(encodeURIComponent).join(" ")}\n${logs}`);
}

/** Decodes the file. Returns null if it is damaged or has another version. */
export function decodeInventory(bytes: Uint8Array): Inventory | null {
  const lines = decodeCheckedText(bytes)?.split("\n");
  if (lines === undefined) return null;
  const [version, clusterId, nodeId, directoryId, state, brokerEpoch, bootId, identity] = lines[0]
    .split(" ")
    .map(decodeURIComponent);
  if (version !== VERSION) return null;
  const logs = new Map<string, ListedLog>();
  let epochs: EpochEntry[] = [];
  let segments: ListedSegment[] = [];
  let name = "";
  for (let i = 1; i < lines.length; i++) {
    const words = lines[i].split(" ");
    if (words[0] === "log") {
      epochs = [];
      segments = [];
      const log = parseLog(words, epochs, segments);
      name = partitionDirectoryName(log.topic, log.partition);
      logs.set(name, log);
    } else if (words[0] === "durable") {
      logs.set(name, { ...(logs.get(name) as ListedLog), durablePoint: Number(words[1]) });
    } else if (words[0] === "unconfirmed") {
      logs.set(name, { ...(logs.get(name) as ListedLog), mayBeForeign: true });
    } else if (words[0] === "announced") {
      logs.set(name, { ...(logs.get(name) as ListedLog), announcedFrom: Number(words[1]) });
    } else if (words[0] === "compaction") {
      const [, cleanBelow, forgottenBelow, markersForgottenBelow] = words.map(Number);
      const compaction = { cleanBelow, forgottenBelow, markersForgottenBelow };
      logs.set(name, { ...(logs.get(name) as ListedLog), compaction });
    } else if (words[0] === "epochs") {
      for (let at = 1; at < words.length; at += 2) {
        epochs.push({ epoch: Number(words[at]), startOffset: Number(words[at + 1]) });
      }
    } else if (words[0] === "segment") {
      segments.push(parseSegment(words));
    } else if (words[0] === "landmark") {
      const landmark = { offset: Number(words[1]), crc: Number(words[2]) };
      segments.push({ ...(segments.pop() as ListedSegment), landmark });
    } else if (words[0] === "modified") {
      segments.push({ ...(segments.pop() as ListedSegment), modifiedMs: Number(words[1]) });
    }
  }
  const numbers = { nodeId: Number(nodeId), brokerEpoch: Number(brokerEpoch) };
  return { head: { clusterId, directoryId, isStopped: state === "stopped", bootId, identity, ...numbers }, logs };
}

// A node parses thousands of lines before its code is optimized, so these functions avoid iterators.

function parseLog(words: readonly string[], epochs: EpochEntry[], segments: ListedSegment[]): ListedLog {
  const log = {
    topic: words[1],
    partition: Number(words[2]),
    topicId: words[3],
    logStartOffset: Number(words[4]),
    recoveryPoint: Number(words[5]),
    writtenPoint: Number(words[6]),
    highWatermark: Number(words[7]),
    cleanedOffset: Number(words[8]),
    gapsEnd: Number(words[9]),
    checkedFrom: Number(words[10]),
    isUnverified: words[11] === "1",
    epochs,
    segments,
  };
  return words.length > 12 ? { ...log, lostEnd: Number(words[12]) } : log;
}

function parseSegment(words: readonly string[]): ListedSegment {
  const segment = { baseOffset: Number(words[1]), seal: parseSeal(words, 2) };
  const swapAt = 2 + SEAL_NUMBERS;
  if (words.length <= swapAt + 1) return segment;
  return { ...segment, swap: { mergedCount: Number(words[swapAt]), seal: parseSeal(words, swapAt + 1) } };
}

function parseSeal(words: readonly string[], at: number): SegmentSeal {
  return {
    size: Number(words[at]),
    firstCrc: Number(words[at + 1]),
    maxTimestamp: Number(words[at + 2]),
    offsetOfMaxTimestamp: Number(words[at + 3]),
    offsetIndex: { count: Number(words[at + 4]), checksum: Number(words[at + 5]) },
    timeIndex: { count: Number(words[at + 6]), checksum: Number(words[at + 7]) },
    transactionIndex: { count: Number(words[at + 8]), checksum: Number(words[at + 9]) },
  };
}
