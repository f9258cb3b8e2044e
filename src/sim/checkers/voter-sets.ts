import { readInt32 } from "../../core/base/bytes.js";
import type { Ports } from "../../core/ports/index.js";
import { ControlRecordReader } from "../../core/raft/control-records.js";
import { SIM_CODECS } from "../ports.js";
import type { ShadowLog } from "./shadow-log.js";

/** The voters at each place of the metadata log, from the records that leaders have appended. */
export class VoterSets {
  private readonly initial: readonly number[];
  private readonly changes: { offset: number; epoch: number; ids: readonly number[] }[] = [];
  private readonly reader = new ControlRecordReader(SIM_CODECS as Ports);

  constructor(initial: readonly number[]) {
    this.initial = initial;
  }

  onAppended(batches: Uint8Array): void {
    this.reader.read(batches, {
      addVoters: (offset, { ids }) => this.changes.push({ offset, epoch: readInt32(batches, 12), ids }),
      addKraftVersion: () => {},
    });
  }

  /** Returns the sets whose majority may commit a leader's log up to `end`: the last one before it, and any later one. */
  deciding(end: number, leader: ShadowLog, committed: ShadowLog): (readonly number[])[] {
    const own = this.changes.filter(
      ({ offset, epoch }) => (committed.find(offset) ?? leader.find(offset))?.epoch === epoch,
    );
    const last = own.findLast(({ offset }) => offset < end)?.ids ?? this.initial;
    return [last, ...own.filter(({ offset }) => offset >= end).map(({ ids }) => ids)];
  }
}
