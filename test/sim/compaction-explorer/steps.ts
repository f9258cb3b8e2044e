import type * as TombstoneRules from "../../../src/core/storage/compaction/tombstone-rules.ts";
import { type CompactionState, UNCOMPACTED } from "../../../src/core/storage/compaction/tombstone-rules.ts";
import { clean, type History, type Records, range, read } from "./history.ts";

export type Rules = typeof TombstoneRules;
export type Fault = "move" | "election" | "crash" | "repair" | "old disk";

export interface Search {
  readonly history: History;
  readonly replicas: number;
  /** The offsets at which segments can end; all by default. Fetches can end anywhere. */
  readonly segmentEnds?: readonly number[];
  /** The faults that can happen, each once and in any order. */
  readonly faults: readonly Fault[];
  /** How many of them can happen on one path; all by default. */
  readonly maxFaults?: number;
  /** What else reads the leader's log in pieces. */
  readonly reader?: "backup" | "coordinator";
}

export interface Copy {
  readonly records: Records;
  readonly end: number;
  readonly state: CompactionState;
}

export interface Replica extends Copy {
  /** The agreement that a follower last received, or with which the leader has begun a cleaning. */
  readonly releasedBelow: number;
  readonly hasOneSource: boolean;
}

export interface World {
  /** The leader comes first. */
  readonly replicas: readonly Replica[];
  /** The reader's records, and the leader's state when it began. */
  readonly reader: Copy;
  readonly faultsLeft: readonly Fault[];
}

export type Step = readonly [name: string, next: World];

const EMPTY: Replica = { records: 0, end: 0, state: UNCOMPACTED, releasedBelow: 0, hasOneSource: false };
const uncompacted = (end: number): Replica => ({ ...EMPTY, records: range(0, end), end });

export function firstWorld({ history, replicas, faults }: Search): World {
  return { replicas: Array(replicas).fill(uncompacted(history.length)), reader: EMPTY, faultsLeft: faults };
}

function change(world: World, at: number, changes: Partial<Replica>): World {
  return { ...world, replicas: world.replicas.with(at, { ...world.replicas[at], ...changes }) };
}

/** Starts a new leader epoch, or tells the followers and the reader that the leader has repaired its log. */
function withNewSource(world: World): World {
  return { ...world, reader: EMPTY, replicas: world.replicas.map((each) => ({ ...each, hasOneSource: false })) };
}

/** The steps of a search. Each decision is left to `rules`. */
export class Steps {
  private readonly search: Search;
  private readonly rules: Rules;
  private readonly end: number;
  private readonly segmentEnds: readonly number[];
  /** The last stable offset of each set of records; infinite without an open transaction. */
  private readonly stableEnds: readonly number[];
  private readonly cleanings = new Map<number, ReturnType<typeof clean>>();

  constructor(search: Search, rules: Rules) {
    const { history } = search;
    this.search = search;
    this.rules = rules;
    this.end = history.length;
    this.segmentEnds = search.segmentEnds ?? history.map((_, offset) => offset + 1);
    this.stableEnds = Array.from({ length: 1 << this.end }, (_, records) => Math.min(...read(history, records).open));
  }

  *from(world: World): Generator<Step> {
    const agreed = this.agreement(world);
    for (const at of world.replicas.keys()) {
      yield* this.clean(world, at, agreed);
      if (world.replicas[at].end < this.end) yield this.fetch(world, at);
      if (this.search.faults.length - world.faultsLeft.length === this.search.maxFaults) continue;
      for (const [index, fault] of world.faultsLeft.entries())
        yield* this.strike({ ...world, faultsLeft: world.faultsLeft.toSpliced(index, 1) }, at, fault);
    }
    if (this.search.reader !== undefined && world.reader.end < this.end) yield this.readOn(world);
  }

  /** Rounds down to the end of a tombstone or marker, because the offsets in between have the same effect. */
  private agreement({ replicas: [leader, ...followers] }: World): number {
    const { rules, search } = this;
    const released = followers.map(({ end, state }) =>
      rules.releasedBelow({ endOffset: end, cleanBelow: state.cleanBelow }),
    );
    const limit = rules.removableBelow(leader.state.cleanBelow, released);
    return search.history.findLastIndex((record, offset) => offset < limit && !/=./.test(record)) + 1;
  }

  private *clean(world: World, at: number, agreed: number): Generator<Step> {
    const { rules, search } = this;
    const own = world.replicas[at];
    const isHeld = at === 0 && search.reader === "coordinator" && world.reader.end > 0;
    if (!isHeld && agreed !== own.releasedBelow)
      yield [`${at} learns the agreement`, change(world, at, { releasedBelow: agreed })];
    const limit = rules.removableBelow(own.state.cleanBelow, [own.releasedBelow]);
    for (const end of this.segmentEnds) {
      if (end > Math.min(own.end, this.stableEnds[own.records])) break;
      const key = (own.records << 8) | (end << 4) | limit;
      const result = this.cleanings.get(key) ?? clean(search.history, own.records, end, limit);
      this.cleanings.set(key, result);
      const swapped = rules.joined(own.state, { ...result, cleanBelow: own.state.cleanBelow }, 0, end);
      const state = { ...swapped, cleanBelow: Math.max(swapped.cleanBelow, end) };
      const changes = { records: result.records, state, releasedBelow: at === 0 ? 0 : own.releasedBelow };
      yield [`${at} cleans below ${end}`, change(world, at, changes)];
    }
  }

  /** Copies one offset. A larger fetch is several of these in a row. */
  private fetch(world: World, at: number): Step {
    const [leader, own] = [world.replicas[0], world.replicas[at]];
    const { end: offset } = own;
    const record = leader.records & (1 << offset);
    const hasOneSource = own.hasOneSource || offset === 0;
    const hasOpenTransaction = this.stableEnds[own.records] < offset;
    const seam = { offset, own: own.state, leader: leader.state, hasOpenTransaction, hasOneSource };
    if (record === 0 && !this.rules.mayContinue(seam)) return [`${at} starts again`, change(world, at, EMPTY)];
    const whole = { ...UNCOMPACTED, cleanBelow: leader.state.cleanBelow };
    const state = this.rules.joined(
      offset === 0 ? whole : own.state,
      record === 0 ? leader.state : whole,
      offset,
      offset + 1,
    );
    const changes = { records: own.records | record, end: offset + 1, state };
    return [
      `${at} fetches ${offset}`,
      change(world, at, { ...changes, hasOneSource: hasOneSource && offset + 1 < this.end }),
    ];
  }

  private readOn(world: World): Step {
    const [leader] = world.replicas;
    const { records, end } = world.reader;
    const state = end === 0 ? leader.state : world.reader.state;
    if (this.search.reader === "backup" && this.rules.hasOvertaken(leader.state, state.cleanBelow))
      return ["the backup starts again", { ...world, reader: EMPTY }];
    const reader = { records: records | (leader.records & (1 << end)), end: end + 1, state };
    return [`the ${this.search.reader} reads ${end}`, { ...world, reader }];
  }

  private *strike(world: World, at: number, fault: Fault): Generator<Step> {
    const own = world.replicas[at];
    if (fault === "repair") yield* this.repair(world, at);
    // The other faults hit a leader only after an election.
    if (at === 0) return;
    if (fault === "move") yield [`${at} moves to a new broker`, change(world, at, EMPTY)];
    if (fault === "election" && own.end === this.end) {
      const replicas = world.replicas.with(0, own).with(at, world.replicas[0]);
      yield [`${at} is elected, and swaps numbers with 0`, withNewSource({ ...world, replicas })];
    }
    for (let end = 1; end <= own.end; end++) {
      if (fault === "old disk") yield [`${at} gets its disk from offset ${end}`, change(world, at, uncompacted(end))];
      if (fault !== "crash") continue;
      const left = { records: own.records & range(0, end), end, state: this.rules.truncated(own.state, end) };
      yield [`${at} crashes, and ends at ${end}`, change(world, at, { ...EMPTY, ...left })];
    }
  }

  private *repair(world: World, at: number): Generator<Step> {
    const own = world.replicas[at];
    for (const [id, peer] of world.replicas.entries()) {
      if (id === at || peer.end < own.end) continue;
      const fill = (from: number, to: number) => ({
        records: (own.records & ~range(from, to)) | (peer.records & range(from, to)),
        state: this.rules.joined(own.state, peer.state, from, to),
        hasOneSource: false,
      });
      for (let to = 1; to <= own.end; to++) {
        for (let from = 0; from < to; from++) {
          const mixed = fill(from, to);
          const next = change(world, at, this.rules.mayMix(mixed.state, from) ? mixed : fill(0, own.end));
          yield [`${at} repairs ${from} to ${to} from ${id}`, at === 0 ? withNewSource(next) : next];
        }
      }
    }
  }
}
