import { concatBytes } from "../../base/bytes.ts";
import { sleep, type Task } from "../../base/tasks.ts";
import type { RecordInput } from "../../protocol/records/builder.ts";
import type { RemoteSegment } from "../remote-segments.ts";
import { encodeSegmentEvent, eventsOf, SegmentState } from "../segment-events.ts";
import type { TierContext } from "../tier-context.ts";
import { batchesOf, type SavedState } from "./format.ts";
import type { StateWriter } from "./state-writer.ts";

/** Number of segments up to which a list is always saved whole, and that number in the simulator. */
const SHORT_LIST = 100;
const SIMULATED_SHORT_LIST = 3;
const SEGMENTS_PER_TURN = 1000;

type Header = Pick<SavedState, "leaderEpoch" | "start" | "end" | "epochs">;
/** Segments, each with its state at one moment. */
type States = Map<RemoteSegment, number>;

/** The last list that was saved whole. */
interface Base {
  readonly term: string;
  /** Names of its two identical versions. */
  readonly versions: readonly string[];
  readonly states: States;
  /** Sum of the changed segments in all deltas since. */
  savedChanges: number;
}

/**
 * Saves the remote segments of one log. A long list is saved as a delta: all changes since a base. Once
 * the deltas have cost as much as a base, the next base follows, so a change of a list of n segments
 * costs about √n of them on average.
 *
 * A list of 100,000 segments has over 20 MB, and is saved after each upload and before each deletion. A delta is named
 * `VERSION.delta`, and a base has the format of any other version. A reader needs only these two objects, and a damaged
 * delta costs only the last change. Each leader starts with a base of its own.
 */
export class SegmentList {
  private readonly context: TierContext;
  private readonly writer: StateWriter;
  private base: Base | null = null;

  constructor(context: TierContext, writer: StateWriter) {
    this.context = context;
    this.writer = writer;
  }

  /** Saves a version. `term` identifies the leadership and the store's owner. Throws TierError. */
  *save(folder: string, term: string, header: Header, segments: Iterable<RemoteSegment>): Task {
    const { writer, base } = this;
    const states: States = new Map();
    for (const segment of segments) states.set(segment, segment.state);
    const isLong = states.size > (this.context.ports.smallSizes === undefined ? SHORT_LIST : SIMULATED_SHORT_LIST);
    if (isLong && base?.term === term && (yield* this.saveDelta(folder, header, states, base))) return;
    this.base = null;
    const contents = { ...header, batches: yield* this.encode(header, states, eventsInState) };
    const first = yield* writer.save(folder, contents);
    // The deltas depend on their base, so one damaged object must not be the end of it.
    if (isLong) this.base = { term, versions: [first, yield* writer.save(folder, contents)], states, savedChanges: 0 };
  }

  /** Returns false if a new base is needed instead. */
  private *saveDelta(folder: string, header: Header, states: States, base: Base): Task<boolean> {
    const removed = differing(base.states, states);
    const added = differing(states, base.states);
    const changes = removed.size + added.size;
    if (changes >= states.size || base.savedChanges + changes > base.versions.length * states.size) return false;
    base.savedChanges += changes;
    const removals = yield* this.encode(header, removed, removalEvents);
    const batches = concatBytes([removals, yield* this.encode(header, added, eventsInState)]);
    return yield* this.writer.saveDelta(folder, { ...header, batches, bases: [...base.versions] });
  }

  private *encode(
    { leaderEpoch }: Header,
    states: States,
    eventsFor: (segment: RemoteSegment, state: number) => RecordInput[],
  ): Task<Uint8Array> {
    const { ports } = this.context;
    const batches: Uint8Array[] = [];
    let events: RecordInput[] = [];
    let baseOffset = 0;
    let count = 0;
    for (const [segment, state] of states) {
      events.push(...eventsFor(segment, state));
      if (++count % SEGMENTS_PER_TURN > 0 && count < states.size) continue;
      batches.push(...batchesOf(events, { baseOffset, leaderEpoch, timestamp: 0 }, ports));
      baseOffset += events.length;
      events = [];
      if (count < states.size) yield* sleep(ports.timers, 1);
    }
    return concatBytes(batches);
  }
}

/** Returns the entries of `states` that `others` lacks, or has with another state. */
function differing(states: States, others: States): States {
  const found: States = new Map();
  for (const [segment, state] of states) if (others.get(segment) !== state) found.set(segment, state);
  return found;
}

function eventsInState(segment: RemoteSegment, state: number): RecordInput[] {
  return eventsOf({ ...segment, state });
}

/** Returns the records that remove a segment in any state from a list. */
function removalEvents(segment: RemoteSegment): RecordInput[] {
  return [SegmentState.DELETE_STARTED, SegmentState.DELETE_FINISHED].map((state) =>
    encodeSegmentEvent({ ...segment, state, metadataOffset: 0, checksums: [], added: null }),
  );
}
