import { Controller } from "../../core/metadata/controller/controller.ts";
import { effectiveMinIsr } from "../../core/metadata/controller/elections.ts";
import { mostCompleteLeader } from "../../core/metadata/controller/evidence-election.ts";
import type { HandlerScope } from "../../core/metadata/controller/handler.ts";
import { changePartition } from "../../core/metadata/controller/partition-change.ts";
import type { MetadataRecord } from "../../core/protocol/metadata-records.ts";
import { again, fault } from "./focus.ts";
import { combineRemovals, type PlantedBug, replaceMethod } from "./plant.ts";

/** With this bug, raising the minimum to three makes any one of three replicas seem to have all committed records. */
export const MIN_ISR_ELECTS_STALE_REPLICA: PlantedBug = {
  name: "min-isr-change-elects-stale-replica",
  what: "a new min.insync.replicas makes the controller forget who has the committed records, and count replicas instead",
  invariants: [1, 2, 11],
  within: 3,
  focus: again(13_000, (atMs) => [fault(atMs, "strand", { durationMs: 4000, a: 500 })], {
    nodeCount: 5,
    operator: { actions: ["set the minimum ISR of a topic"] },
  }),
  plant: () =>
    combineRemovals([
      replaceMethod(Controller, "write", (original) => {
        return function write(this: Controller, records: readonly MetadataRecord[], ...rest: never[]): unknown {
          return original.call(this, records.flatMap(withClearedElr) as never, ...rest);
        };
      }),
      replaceMethod(Controller, "tick", (original) => {
        return function tick(this: Controller): unknown {
          this.maintain((scope) => [...electByCount(scope)]);
          return original.call(this);
        };
      }),
    ]),
};

function withClearedElr(record: MetadataRecord): MetadataRecord[] {
  if (record.kind !== "ConfigRecord" || record.value.name !== "min.insync.replicas") return [record];
  return [record, { kind: "ClearElrRecord", version: 0, value: { topicName: record.value.resourceName } }];
}

function* electByCount(scope: HandlerScope): Iterable<MetadataRecord> {
  const { state } = scope;
  for (const topic of state.topics.values()) {
    const minIsr = effectiveMinIsr(scope, topic);
    for (const partition of topic.partitions) {
      const { isr, elr, lastKnownElr, replicas } = partition;
      if (isr.length + elr.length + lastKnownElr.length > 0) continue;
      if (replicas.filter((id) => !state.isActive(id)).length >= minIsr) continue;
      const targets = mostCompleteLeader(scope, topic.id, partition);
      const record = targets && changePartition(state, topic.id, partition, minIsr, () => true, targets);
      if (record !== null) yield record;
    }
  }
}
