import { ClockVerdict } from "../../core/metadata/controller/broker-clocks.ts";
import { ReplicaEvidence } from "../../core/metadata/controller/replica-evidence.ts";
import type { VoterMemory } from "../../core/raft/raft-options.ts";
import { Standing } from "../../core/raft/standing.ts";
import { ClockCheck } from "../../core/server/broker/clock-check.ts";
import { LogDirectory } from "../../core/storage/directories/log-directory.ts";
import { IndexFile } from "../../core/storage/indexes/index-file.ts";
import { StorageError } from "../../core/storage/storage-error.ts";
import { createMissingLogsEmpty, truncateAtHoles } from "./damage.ts";
import { combineRemovals, type PlantedBug, replaceMethod } from "./plant.ts";
import { plantOwnRetention } from "./retention.ts";

/** A planted bug that needs a situation which only the tests' damage matrix creates. */
export interface MatrixBug extends Pick<PlantedBug, "name" | "what" | "plant"> {
  /** Names of the cases that can find the bug. */
  readonly cases: RegExp;
}

export const MATRIX_BUGS: readonly MatrixBug[] = [
  {
    name: "empty-last-leader-elected",
    what: "with an empty ISR and ELR, the last leader is elected even if it has a new disk",
    cases: /^directory\/(remove|empty)\/leader\/reboot\/(last-down|lag-(healthy|together))/,
    plant: () =>
      combineRemovals([replaceMethod(ReplicaEvidence, "isReporting", () => () => false), createMissingLogsEmpty()]),
  },
  {
    name: "repair-by-truncation",
    what: "a replica with a bad batch fetches everything after it again, instead of only that batch",
    cases: /^records\/bad-batch-everywhere\//,
    plant: truncateAtHoles,
  },
  {
    name: "bad-index-trusted",
    what: "the index files of closed segments are not compared with their checksums",
    cases: /^records-transaction-index\/(remove|empty)\/.*\/clean\//,
    plant: () => replaceMethod(IndexFile, "expect", () => () => true),
  },
  {
    name: "unusable-directory-stops-the-node",
    what: "a node does not start if one of its log directories cannot be used",
    cases: /^second-directory\/unusable\//,
    plant: () =>
      replaceMethod(LogDirectory, "open", (original) => {
        return function open(this: unknown, ...args: never[]): unknown {
          try {
            return original.apply(this, args);
          } catch (error) {
            if (!(error instanceof StorageError)) throw error;
            throw new StorageError("IN_USE", error.path, error.message);
          }
        };
      }),
  },
  {
    name: "lone-clock-trusted",
    what: "a broker deletes by age although its clock is ahead of the others",
    cases: /^clock\//,
    plant: () =>
      combineRemovals([
        plantOwnRetention(),
        replaceMethod(ClockCheck, "onVerdict", (original) => {
          return function onVerdict(this: unknown): unknown {
            return original.call(this, ClockVerdict.agrees as never);
          };
        }),
      ]),
  },
  {
    name: "restored-voter-trusted",
    what: "a voter whose directory was restored from a backup votes as if it had lost nothing",
    cases: /^directory\/(old|recent)-copy\/.*\/(clean|kill)\/lag-healthy-last/,
    plant: () =>
      replaceMethod(Standing, "load", (original) => {
        return function load(this: { memory: VoterMemory }, ...args: never[]): unknown {
          const { record } = this.memory;
          this.memory = { ...this.memory, isCopy: false, record: record && { ...record, isAmnesiac: false } };
          return original.apply(this, args);
        };
      }),
  },
];
