import { CODECS } from "./history.ts";

/** What happens to a log between `history` and `later`, in this order. */
export type Treatment =
  | "compact"
  /** Appends segments with the key z, until compaction has removed the expired tombstones and markers. */
  | "expire"
  | "delete-records"
  | "offload"
  /** Gives up the damaged batches at the offsets `lost`. */
  | "repair"
  /** Deletes the topic, and restores it with `holdfast undo`. */
  | "undo-deletion"
  /** Deletes the records below `start`, and reads them from the topic to which `holdfast undo` restores them. */
  | "undo-records"
  /** Lets `Holdfast.advance` roll and clean the log. */
  | "skip-time";

export interface Shape {
  readonly name: string;
  /** Steps for `History.write`. */
  readonly history: string;
  readonly codec?: (typeof CODECS)[number];
  readonly treatments?: readonly Treatment[];
  /** Steps after the treatments, which include a restart of the broker. */
  readonly later?: string;
  /** The log that the clients read on Holdfast, as `History.stored` returns it. */
  readonly stored: string;
  /** Whether segments are so small that compaction cannot join two with a large value each. */
  readonly isSplit?: true;
  /** The log after compaction, if a later treatment changes it. */
  readonly compacted?: string;
  readonly start?: number;
  readonly lost?: readonly number[];
  /** Offset at which the clients begin. Default: the start of the log. */
  readonly from?: number;
  /** Offset of a transaction that is still open while the clients read. */
  readonly openAt?: number;
}

const compact = ["compact"] as const;
const SEVEN_UPDATES = "p:a p:b p:b p:b p:b p:b p:b p:b | p:c";
const ENDS_EMPTY = "a+ p:b | b+ | c";
const INTERLEAVED = "T:a U:b c T:d U~ T. U:e T:f U. T~";
const INTERLEAVED_STORED = "a b c d . . e f . .";

/** The histories that can be written to Apache Kafka too. */
export const COMMON_SHAPES: readonly Shape[] = [
  { name: "empty-log", history: "|", stored: "" },
  { name: "two-leader-epochs", history: "a b", later: "c", stored: "a b c" },
  { name: "old-leader-epoch", history: "a b", stored: "a b" },
  ...CODECS.flatMap((codec): Shape[] => [
    { name: `${codec}-batches`, codec, history: "a,b,c p:d+,e! | f,g", stored: "a,b,c d,e f,g", from: 1 },
    {
      name: `${codec}-gaps-in-batches`,
      codec,
      history: "a,b,c,d,e p:f,g a,c,e,f,g | h",
      treatments: compact,
      stored: "b,d _ a,c,e,f,g h",
    },
  ]),

  ...CODECS.slice(1).map(
    (codec): Shape => ({
      name: `${codec}-large-batch`,
      codec,
      history: "a,b*,c a | d",
      treatments: compact,
      stored: "b,c a d",
    }),
  ),

  { name: "gaps", history: "a a b c c d | e", treatments: compact, stored: "a b c d e" },
  { name: "start-in-gap", history: "a b b b c | d", treatments: compact, stored: "a b c d", from: 2 },
  { name: "start-in-gap-of-batch", history: "a,b,c b,c | d", treatments: compact, stored: "a b,c d", from: 1 },
  { name: "deleted-start", history: "a,b,c d", treatments: ["delete-records"], start: 2, stored: "c d" },
  { name: "all-deleted", history: "a,b,c", treatments: ["delete-records"], start: 3, stored: "" },
  { name: "tombstones", history: "a b a!,c | d", treatments: compact, stored: "b a,c d" },

  { name: "empty-batches", history: SEVEN_UPDATES, treatments: compact, stored: "a _ _ _ b c" },
  { name: "start-in-empty-batches", history: SEVEN_UPDATES, treatments: compact, stored: "a _ _ _ b c", from: 4 },
  { name: "empty-batches-first", history: "p:a p:a p:a p:a p:a a | b", treatments: compact, stored: "_ _ _ _ _ a b" },
  { name: "empty-batches-of-producers", history: "a p:b q:b r:b b | c", treatments: compact, stored: "a _ _ _ b c" },
  { name: "empty-batch-before-large", history: "a p:b p:b+ | c", treatments: compact, stored: "a _ b c" },
  { name: "segment-ends-empty", history: ENDS_EMPTY, treatments: compact, isSplit: true, stored: "a _ b c" },
  ...(["none", "gzip"] as const).map(
    (codec): Shape => ({
      name: `${codec}-segment-ends-in-gap`,
      codec,
      history: "a+ b,c | c+ | d",
      treatments: compact,
      isSplit: true,
      stored: "a b c d",
    }),
  ),

  { name: "only-markers", history: "T. T~ T.", stored: ". . ." },
  { name: "transactions", history: INTERLEAVED, stored: INTERLEAVED_STORED },
  { name: "start-in-transactions", history: INTERLEAVED, stored: INTERLEAVED_STORED, from: 3 },
  { name: "nested-aborts", history: "T:a U:b U~ T~ c", stored: "a b . . c" },
  { name: "start-in-two-aborts", history: "T:a U:b U:c T~ T:d T. U~ e", stored: "a b c . d . . e", from: 2 },
  { name: "start-at-abort-markers", history: "T:a U:b V:c V~ T~ U~ U:d U. e", stored: "a b c . . . d . e", from: 4 },
  { name: "only-aborted", history: "T:a+ T:b+ | T:c T~", stored: "a b c ." },
  { name: "open-transaction", history: "a T:b c", stored: "a b c", openAt: 1 },
  { name: "compacted-transactions", history: `${INTERLEAVED} | g`, treatments: compact, stored: "a c d . . e _ . . g" },
  {
    name: "expired-markers",
    history: "a T:b T~ T:c T. U~ V. c d! | z",
    treatments: ["expire"],
    stored: "a _ . _ _ c z z",
  },
  {
    name: "empty-batch-before-open-transaction",
    history: "a U:b | T:c U~",
    treatments: compact,
    stored: "a _ c .",
    openAt: 2,
  },

  {
    name: "remote-transactions",
    history: "T:a U:b | c T:d U~ | e T. T:f | g T~",
    treatments: ["offload"],
    stored: "a b c d . e . f g .",
  },
  { name: "remote-empty-batches", history: SEVEN_UPDATES, treatments: ["compact", "offload"], stored: "a _ _ _ b c" },
  {
    name: "remote-segment-ends-empty",
    history: ENDS_EMPTY,
    treatments: ["compact", "offload"],
    isSplit: true,
    stored: "a _ b c",
  },
];

const repair = ["repair"] as const;
const skipTime = { treatments: ["skip-time"] } as const;

/** What Holdfast's own features leave behind. */
export const OWN_SHAPES: readonly Shape[] = [
  { name: "repaired-start", history: "a,b c | d", treatments: repair, lost: [0], stored: "_ c d" },
  { name: "repaired-run", history: "a b c d e | f", treatments: repair, lost: [1, 2, 3], stored: "a _ e f" },
  {
    name: "repaired-segment-ends",
    history: "a b c | d | e f | g",
    treatments: repair,
    lost: [2, 3, 4],
    stored: "a b _ _ _ f g",
  },
  { name: "repaired-end", history: "a b | c d", treatments: repair, lost: [3], stored: "a b c" },
  { name: "repaired-abort", history: "a T:b T:c T~ d | e", treatments: repair, lost: [1, 3], stored: "a _ c . d e" },
  { name: "undone-deletion", history: SEVEN_UPDATES, treatments: ["compact", "undo-deletion"], stored: "a _ _ _ b c" },
  { name: "undone-transactions", history: INTERLEAVED, treatments: ["undo-deletion"], stored: INTERLEAVED_STORED },
  {
    name: "undone-cut-batch",
    codec: "lz4",
    history: "a b,c,d e",
    treatments: ["undo-records"],
    start: 3,
    stored: "a b,c",
  },
  {
    name: "undone-cut-transaction",
    history: "T:a U:b c T. U~",
    treatments: ["undo-records"],
    start: 3,
    stored: "a b c . .",
  },
  {
    name: "undone-up-to-gap",
    history: "a b c c c d | e",
    treatments: ["compact", "undo-records"],
    compacted: "a b c d e",
    start: 4,
    stored: "a b _",
  },
];

/** `Holdfast.advance` cleans the newest segment too, so a log can end in any way. */
export const SKIPPED_TIME_SHAPES: readonly Shape[] = [
  { name: "skipped-time-ends-empty", history: "a b c!", ...skipTime, stored: "a b _" },
  { name: "skipped-time-only-empty", history: "p:a p:a p:a!", ...skipTime, stored: "_ _ _" },
  { name: "skipped-time-ends-in-marker", history: "a T~", ...skipTime, stored: "a _" },
  { name: "skipped-time-ends-in-gzip-gap", codec: "gzip", history: "a b,c!", ...skipTime, stored: "a b" },
  { name: "skipped-time-ends-in-gap", history: "a b,c!", ...skipTime, stored: "a b" },
];
