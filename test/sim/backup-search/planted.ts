// Faults that backups have had. Each is put back by taking its fix out.

import type { Admin } from "../../../src/admin/admin.ts";
import { Cutter } from "../../../src/admin/backup/cut.ts";
import { GroupReader } from "../../../src/admin/backup/kafka-groups.ts";
import { KafkaSource } from "../../../src/admin/backup/kafka-source.ts";
import { LogCopy } from "../../../src/admin/backup/log-copy.ts";
import { NewCluster } from "../../../src/backup/new-cluster.ts";
import { ObjectFiles } from "../../../src/backup/object-files.ts";
import { RepositoryWriter } from "../../../src/backup/repository-writer.ts";
import { Room } from "../../../src/backup/room.ts";
import { LogTail } from "../../../src/backup/rounds/log-tail.ts";
import { Presence } from "../../../src/backup/rounds/presence.ts";
import { RoundStore } from "../../../src/backup/rounds/round-store.ts";
import { ClusterWatch } from "../../../src/backup/standby/cluster-watch.ts";
import type { BackupStore } from "../../../src/backup/store.ts";
import { NodeHealth } from "../../../src/core/server/health/node-health.ts";
import { combineRemovals, replaceMethod } from "../../../src/sim/planted/plant.ts";
import type { Focus } from "./run.ts";

export interface PlantedFault {
  readonly what: string;
  readonly focus: Focus;
  /** Matches the judge's objection. */
  readonly found: RegExp;
  /** Plants the fault, and returns a function that removes it. */
  plant(): () => void;
}

function returning(type: { readonly prototype: object }, name: string, result: unknown): () => void {
  return replaceMethod(type, name, () => () => result);
}

/** The cheapest cluster. */
const SMALL: Focus = {
  brokers: 1,
  voters: 1,
  internalReplicas: 1,
  isForeign: false,
  places: ["offsite"],
  hasStandby: false,
};

export const PLANTED: readonly PlantedFault[] = [
  {
    what: "a complete moment of another Kafka lacks the groups without a coordinator",
    focus: { ...SMALL, brokers: 2, spread: "first", isForeign: true, kinds: ["killBroker", "stopWriter"] },
    found: /lacks the position of|is at its commit/,
    plant: () =>
      combineRemovals([returning(GroupReader, "uncovered", null), returning(KafkaSource, "leaderlessGroupLogs", [])]),
  },
  {
    what: "the writer never looks whether its objects still exist",
    focus: { ...SMALL, endsCalmly: true, kinds: ["loseObjects", "rest"] },
    found: /^The backup's age|has no new moment to restore/,
    plant: () => returning(Presence, "missingInChain", Promise.resolve([])),
  },
  {
    what: "records that a rollback has brought back stay deleted",
    focus: { ...SMALL, kinds: ["rest", "deleteRecords", "copyOrRollBack"] },
    found: /it lacks \w+=/,
    plant: () => returning(LogTail, "hasRegained", false),
  },
  {
    what: "a new base keeps what compaction has erased",
    focus: { ...SMALL, hasLargeValues: true, endsCalmly: true, kinds: ["stopWriter"] },
    found: /had erased|has the erased value/,
    plant: () => returning(LogCopy, "isCompactedDifferently", false),
  },
  {
    what: "a new base inherits a damaged object",
    focus: { ...SMALL, flippedFolder: "objects", endsCalmly: true, kinds: ["flipBit", "stopWriter"] },
    found: /have inherited damage/,
    plant: () => returning(ObjectFiles, "isIntact", Promise.resolve(true)),
  },
  {
    what: "one place hides the age of another",
    focus: { ...SMALL, places: ["offsite", "local"], kinds: ["killWriter"] },
    found: /^The backup's age/,
    plant: () =>
      replaceMethod(
        NodeHealth,
        "backupAgeMs",
        () =>
          function (this: NodeHealth) {
            const ages = this.backupPlaces().map(({ ageMs }) => ageMs);
            return ages.length === 0 ? null : Math.min(...ages);
          },
      ),
  },
  {
    what: "a moment has the time of the writer's clock",
    focus: { ...SMALL, kinds: ["setClock"] },
    found: /but it was taken between/,
    plant: () =>
      replaceMethod(
        Cutter,
        "timeOf",
        () =>
          function (this: { admin: Admin }) {
            return this.admin.runtime.wallMs();
          },
      ),
  },
  {
    what: "a clock that is ahead makes the moments of another Kafka expire",
    focus: {
      ...SMALL,
      isForeign: true,
      keepMs: 1_800_000,
      clockErrorMs: 7_200_000,
      endsCalmly: false,
      kinds: ["setClock", "stopWriter", "stopWriter"],
    },
    found: /has no complete restore point|it selects the moment|is uncertain/,
    plant: () => returning(Room, "doubtOfClock", {}),
  },
  {
    what: "nothing names a new broker that has no standby",
    focus: { ...SMALL, hasStandby: true, endsCalmly: false, kinds: ["addBroker"] },
    found: /broker 2 has no standby/,
    plant: () =>
      combineRemovals([returning(NewCluster, "describeNodes", ""), returning(ClusterWatch, "judge", undefined)]),
  },
  {
    what: "a slow round replaces the end mark in a store without conditional writes",
    focus: {
      ...SMALL,
      brokers: 2,
      hasStandby: true,
      hasConditionalWrites: false,
      endsCalmly: false,
      kinds: ["stopWriter"],
      loss: "alive",
    },
    found: /different cluster ids/,
    plant: () =>
      combineRemovals([
        returning(RoundStore, "isConditional", Promise.resolve(true)),
        returning(RoundStore, "separateMark", Promise.resolve(null)),
      ]),
  },
  {
    what: "a removal must write first, so a full place cannot be freed",
    focus: { ...SMALL, keepMs: Number.POSITIVE_INFINITY, kinds: ["fillPlace", "stopWriter"] },
    found: /cannot free the place/,
    plant: () =>
      replaceMethod(
        RepositoryWriter,
        "becomeLatest",
        () =>
          function (this: { store: BackupStore; name: string }) {
            return this.store.put(".latest-writer", Buffer.from(this.name));
          },
      ),
  },
];
