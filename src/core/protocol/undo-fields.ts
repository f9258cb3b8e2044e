// Holdfast's extensions of DescribeCluster for `holdfast undo`. A client sends `undo` to any broker, which does the
// work with the fields that follow it. `server/handlers/private-operations.ts` has their rights.

import { array, bool, bytes, encodableArray, int16, int32, int64, string, struct, uuid } from "./schema.ts";

const optional = (tag: number) => struct("2+", { nullable: "2+", default: null, tag });
/** See `MissingRecords`. */
const missing = array("2+", { tag: 0 }).of({
  partition: int32("2+"),
  ranges: array("2+").of({ from: int64("2+"), to: int64("2+") }),
});

export const UNDO_REQUEST_FIELDS = {
  undo: optional(10_020).of({
    /** "list", "restore" or "purge". A restore is repeated with the same `attempt` until it has ended. */
    action: string("2+"),
    attempt: string("2+"),
    topicId: uuid("2+"),
    id: string("2+"),
    name: string("2+"),
    acceptsLoss: bool("2+"),
    replaces: bool("2+"),
    allowsNewReaders: bool("2+", { tag: 0 }),
  }),
  /** Asks a broker what it keeps. */
  listKept: optional(10_021).of({
    /** A deleted topic whose open transactions are wanted; the zero id for none. */
    topicId: uuid("2+"),
  }),
  readKept: optional(10_022).of({
    topicId: uuid("2+"),
    partition: int32("2+"),
    kind: string("2+"),
    offset: int64("2+"),
  }),
  /** Makes the leader of a partition that is being restored copy the kept records, unless it already does. */
  copyKept: optional(10_023).of({
    topicId: uuid("2+"),
    partition: int32("2+"),
    to: int64("2+"),
    sources: array("2+").of({ brokerId: int32("2+"), from: int64("2+"), to: int64("2+") }),
  }),
  /** Makes the leader of a partition of `__consumer_offsets` commit the kept positions for a topic that is being restored. */
  restorePositions: optional(10_024).of({ topicId: uuid("2+"), partition: int32("2+") }),
  /** Asks the controller to create the topic of a restore. */
  beginRestore: optional(10_025).of({
    name: string("2+"),
    replicationFactor: int16("2+"),
    configs: array("2+").of({ name: string("2+"), value: string("2+") }),
    /** The topic with this name that is deleted first; the zero id for none. */
    replacedId: uuid("2+"),
    by: string("2+"),
    id: string("2+"),
    sourceId: uuid("2+"),
    kind: string("2+"),
    ranges: array("2+").of({ from: int64("2+"), to: int64("2+") }),
  }),
  finishRestore: optional(10_026).of({ topicId: uuid("2+") }),
  purgeKept: optional(10_027).of({ topicId: uuid("2+") }),
  noteOutcome: optional(10_028).of({
    topicId: uuid("2+"),
    producerId: int64("2+"),
    isCommit: bool("2+"),
    recordEpoch: int16("2+"),
    markerEpoch: int16("2+"),
  }),
  /** A client asks a broker to erase one retained copy that is not part of an undo. */
  eraseCopy: optional(10_029).of({ topic: string("2+"), path: string("2+") }),
};

export const UNDO_RESPONSE_FIELDS = {
  undo: optional(10_020).of({
    windowMs: int64("2+"),
    /** The registered brokers that did not respond. */
    missingBrokers: array("2+").of("int32"),
    /** See `UndoEntry`. */
    entries: encodableArray("2+").of({
      id: string("2+"),
      topic: string("2+"),
      topicId: uuid("2+"),
      cause: string("2+"),
      by: string("2+"),
      timeMs: int64("2+"),
      untilMs: int64("2+"),
      bytes: int64("2+"),
      isNameTaken: bool("2+"),
      restoringAs: string("2+", { nullable: "2+", default: null }),
      restoredAs: string("2+", { nullable: "2+", default: null }),
      partitions: array("2+").of({ from: int64("2+"), to: int64("2+"), isComplete: bool("2+") }),
      missing,
    }),
    /** State of a restore: "transactions", "records" or "done". */
    step: string("2+"),
    done: int64("2+"),
    total: int64("2+"),
    partitions: int32("2+"),
    groups: array("2+").of("string"),
    undecidedTransactions: int32("2+"),
    missing,
  }),
  kept: optional(10_021).of({
    metadataOffset: int64("2+"),
    /** See `KeptCopy`. `from` and `to` are the offsets that the broker can serve. */
    copies: encodableArray("2+").of({
      topicId: uuid("2+"),
      partition: int32("2+"),
      kind: string("2+"),
      cause: string("2+"),
      by: string("2+"),
      timeMs: int64("2+"),
      from: int64("2+"),
      to: int64("2+"),
      bytes: int64("2+"),
      committedEnd: int64("2+"),
      lastEpoch: int32("2+"),
      ledEpoch: int32("2+"),
      isIntact: bool("2+"),
    }),
    /** The partitions of `__transaction_state` that `openTransactions` covers. */
    transactionPartitions: array("2+").of("int32"),
    openTransactions: int32("2+"),
    /** The offsets that the broker knows a request to have removed within the window, but cannot serve. */
    lacking: array("2+", { tag: 0 }).of({
      topicId: uuid("2+"),
      partition: int32("2+"),
      kind: string("2+"),
      from: int64("2+"),
      to: int64("2+"),
    }),
  }),
  /** Without records, a `nextOffset` that equals the requested offset means that the broker has nothing there. */
  keptRecords: optional(10_022).of({ records: bytes("2+"), nextOffset: int64("2+") }),
  copied: optional(10_023).of({ offset: int64("2+"), isDone: bool("2+"), undecidedTransactions: int32("2+") }),
  positions: optional(10_024).of({ groups: array("2+").of("string") }),
  /** The controller's response: the topic, and the offset in the metadata log from which the change shows. */
  noted: optional(10_025).of({ topicId: uuid("2+"), metadataOffset: int64("2+") }),
  isErased: bool("2+", { tag: 10_029 }),
};
