import type { Task } from "../../core/base/tasks.ts";
import { FutureLog, type Pace } from "../../core/storage/moves/future-log.ts";
import { withDirectoryMoves } from "../workload/directory-moves.ts";
import { again, fault } from "./focus.ts";
import { type PlantedBug, replaceMethod } from "./plant.ts";

export const SWITCH_BEFORE_SYNC: PlantedBug = {
  name: "switch-before-sync",
  what: "a future log replaces its log without being synced",
  invariants: [14, 35],
  within: 5,
  focus: (scenario) =>
    withDirectoryMoves(again(4000, (atMs) => [fault(atMs, "power-loss")], { ackAfter: "fsync" })(scenario)),
  plant: () =>
    replaceMethod(FutureLog, "sync", (original) => {
      return function sync(this: FutureLog, copy: { isSynced: boolean } | null, ...rest: never[]): unknown {
        if (copy !== null) copy.isSynced = true;
        return original.call(this, copy as never, ...rest);
      };
    }),
};

export const SWITCH_WITHOUT_LAST_RECORDS: PlantedBug = {
  name: "switch-without-last-records",
  what: "a future log counts the records that were written just before its switch as copied",
  invariants: [14, 35, 46],
  within: 10,
  focus: (scenario) => withDirectoryMoves(again(4000, (atMs) => [fault(atMs, "crash")], { producers: 3 })(scenario)),
  plant: () =>
    replaceMethod(FutureLog, "copyRecords", (original) => {
      return function* copyRecords(
        this: FutureLog,
        copy: { equalBytes: number },
        segment: { readableBytes: number },
        pace: Pace,
      ): Task<boolean> {
        if (!this.log.writer.isHeld)
          return yield* original.call(this, ...([copy, segment, pace] as never[])) as Task<boolean>;
        copy.equalBytes = segment.readableBytes;
        return true;
      };
    }),
};
