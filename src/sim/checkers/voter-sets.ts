import { readInt32 } from "../../core/base/bytes.ts";
import type { Ports } from "../../core/ports/index.ts";
import { ControlRecordReader } from "../../core/raft/control-records.ts";
import type { VoterSet } from "../../core/raft/voters/voter-set.ts";
import { SIM_CODECS } from "../ports.ts";
import type { ShadowLog } from "./shadow-log.ts";

/** The voters at each place of the metadata log, from the records that leaders have appended. */
export class VoterSets {
  readonly initial: readonly number[];
  private readonly changes: { offset: number; epoch: number; voters: VoterSet }[] = [];
  private readonly reader = new ControlRecordReader(SIM_CODECS as Ports);

  constructor(initial: readonly number[]) {
    this.initial = initial;
  }

  get changeCount(): number {
    return this.changes.length;
  }

  onAppended(batches: Uint8Array): void {
    this.reader.read(batches, {
      addVoters: (offset, voters) => this.changes.push({ offset, epoch: readInt32(batches, 12), voters }),
      addKraftVersion: () => {},
    });
  }

  /** Returns the sets whose majority may commit a leader's log up to `end`: the last one before it, and any later one. */
  deciding(end: number, leader: ShadowLog, committed: ShadowLog): (readonly number[])[] {
    const own = this.changes.filter(
      ({ offset, epoch }) => (committed.find(offset) ?? leader.find(offset))?.epoch === epoch,
    );
    const last = own.findLast(({ offset }) => offset < end)?.voters.ids ?? this.initial;
    return [last, ...own.filter(({ offset }) => offset >= end).map(({ voters }) => voters.ids)];
  }

  /** Returns the last set that is committed, and the later ones that may yet be. Null stands for the initial voters. */
  inEffect(committed: ShadowLog, end: number): (VoterSet | null)[] {
    const last = this.changes.findLast(({ offset, epoch }) => offset < end && committed.find(offset)?.epoch === epoch);
    const lastEpoch = committed.find(end - 1)?.epoch ?? 0;
    const open = this.changes.filter(({ offset, epoch }) => offset >= end && epoch >= lastEpoch);
    return [last?.voters ?? null, ...open.map(({ voters }) => voters)];
  }
}
