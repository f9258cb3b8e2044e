import { DIRECTORY_LOST } from "../../core/base/uuid.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import { directoryOf } from "../../core/metadata/partition.ts";
import { checkTable } from "./compacted-log.ts";
import type { NodeState } from "./node-state.ts";
import type { PartitionChecker } from "./partition-checker.ts";
import type { LogProbe } from "./probes.ts";

/** Time within which followers learn of a new log start offset, in µs. An idle fetch waits for half a second. */
const FOLLOW_START_US = 2_000_000;

/**
 * Returns whether a damaged node is whole again: it has restarted, it is a full voter and in every
 * ISR, and its files hold every batch. Tainted partitions do not count, because they may need an
 * operator.
 */
export function hasRecovered(state: NodeState, image: MetadataImage, metadata: PartitionChecker): boolean {
  const { node, probe, tracked, damage } = state;
  if (node.disk.behaviour.failOneOf > 0 || probe?.raft?.standing.state !== "whole") return false;
  const registration = image.cluster.brokers.get(node.id);
  if (registration === undefined || registration.fenced || registration.epoch === state.epochAtStop) return false;
  if (tracked.length === 0 || tracked.some(({ log }) => log === null)) return false;
  for (const { id, partitions } of image.topics.byId.values()) {
    for (const each of partitions) {
      const { index, replicas, isr } = each;
      if (!replicas.includes(node.id)) continue;
      const replica = tracked.find(({ partition }) => partition.topicId === id && partition.index === index);
      if (replica?.checker.tainted) continue;
      if (replica?.log?.damage !== null || !isr.includes(node.id)) return false;
      // The controller learns of the new copy only after the replica has entered the ISR.
      if (directoryOf(each, node.id) === DIRECTORY_LOST) return false;
    }
  }
  return logsOf(state, metadata).every(({ checker, log }) => damage.firstUnrepaired(checker, log) < 0);
}

/** Checks invariants 34 and 63 for one node at the end of a run. */
export function checkRepairs(state: NodeState, metadata: PartitionChecker, nowUs: number): void {
  const { node, damage } = state;
  if (!node.running) metadata.fail(31, `node ${node.id} is down after healing: ${node.stopReason}`);
  for (const { checker, log } of logsOf(state, metadata)) {
    checkTable(node, checker, log);
    const offset = damage.firstUnrepaired(checker, log);
    if (offset >= 0) checker.fail(34, `the batch at offset ${offset} is still damaged on node ${node.id}`, offset);
    if (checker !== metadata && !checker.tainted && damage.isHit(checker))
      checkStart(checker, node.id, log.logStartOffset, nowUs);
  }
}

/** Checks that a damaged replica does not start above all others, unless they cannot have followed its deletion yet. */
export function checkStart(checker: PartitionChecker, nodeId: number, start: number, nowUs: number): void {
  if (nowUs - checker.shadow(nodeId).startMovedAtUs < FOLLOW_START_US) return;
  const others = [...checker.shadows.values()].filter((shadow) => shadow.node !== nodeId);
  if (others.every((shadow) => shadow.start < start))
    checker.fail(34, `node ${nodeId} still lacks the records below offset ${start}`);
}

function logsOf(state: NodeState, metadata: PartitionChecker): { checker: PartitionChecker; log: LogProbe }[] {
  const all = [...state.tracked, { checker: metadata, log: state.probe?.raft?.log ?? null }];
  return all.flatMap(({ checker, log }) => (log === null ? [] : [{ checker, log }]));
}
