import { deepEqual } from "../../core/base/deep-equal.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import type { SimNode } from "../sim-node.ts";
import type { ControllerProbe, ControllerStateProbe, LogProbe, ProducerProbe } from "./probes.ts";
import { Violation } from "./violation.ts";

/** Images are compared at offsets that are multiples of this number. */
const COMPARISON_INTERVAL = 16;
/** Number of initial images that are compared regardless of their offset after a node starts. */
const FIRST_IMAGES = 4;

interface SeenImage {
  readonly image: MetadataImage;
  readonly nodeId: number;
}

/**
 * Checks invariant 24: a node's state equals the result of replaying the log, no matter how the
 * state was built. One node applies records as they arrive, while another replays its log or starts
 * from a snapshot. At the same offset, their states must be equal.
 */
export class ReplayChecker {
  private readonly images = new Map<number, SeenImage>();
  private readonly imagesSinceStart = new Map<number, number>();
  /** Number of comparisons so far. Reported in the run's counters. */
  compared = 0;

  onStarting(node: SimNode): void {
    this.imagesSinceStart.set(node.id, 0);
  }

  onImage(node: SimNode, image: MetadataImage): void {
    const count = this.imagesSinceStart.get(node.id) ?? 0;
    this.imagesSinceStart.set(node.id, count + 1);
    const seen = this.images.get(image.offset);
    if (seen === undefined) {
      this.images.set(image.offset, { image, nodeId: node.id });
      return;
    }
    if (seen.nodeId === node.id && count >= FIRST_IMAGES) return;
    if (count >= FIRST_IMAGES && image.offset % COMPARISON_INTERVAL !== 0) return;
    this.compared++;
    const part = findImageDifference(seen.image, image);
    if (part === null) return;
    throw new Violation(
      24,
      `at metadata offset ${image.offset} nodes ${seen.nodeId} and ${node.id} have different ${part}, so one of them differs from the log`,
    );
  }

  /**
   * Compares the active controller's state with the metadata image. The comparison is only possible
   * when everything that the controller appended is committed. Returns whether the two were
   * compared.
   */
  compareController(nodeId: number, controller: ControllerProbe, image: MetadataImage): boolean {
    const { state } = controller;
    if (state === null || controller.stateOffset !== image.offset) return false;
    const part = findStateDifference(state, image);
    if (part === null) return true;
    throw new Violation(
      24,
      `the controller on node ${nodeId} differs in ${part} from the image of the log up to its offset ${image.offset}`,
    );
  }

  /**
   * Compares producer state across those replicas of a partition that have the same log end offset.
   */
  compareProducers(
    name: string,
    logs: readonly { readonly nodeId: number; readonly log: LogProbe }[],
    compactedBelow = 0,
  ): void {
    for (let i = 1; i < logs.length; i++) {
      const [a, b] = [logs[0], logs[i]];
      if (a.log.appendEndOffset !== b.log.appendEndOffset || a.log.latestEpoch !== b.log.latestEpoch) continue;
      // A replica that is catching up may lack the later batches for which its leader has removed earlier ones.
      if (a.log.appendEndOffset < compactedBelow) continue;
      if (a.log.damage !== null || b.log.damage !== null) continue;
      const start = Math.max(a.log.logStartOffset, b.log.logStartOffset);
      this.compared++;
      const left = describeProducers(a.log, start);
      const right = describeProducers(b.log, start);
      if (left === right) continue;
      throw new Violation(
        24,
        `${name} ends at ${a.log.appendEndOffset} on nodes ${a.nodeId} and ${b.nodeId}, but their producer states differ: ${left} and ${right}`,
      );
    }
  }

  /**
   * Compares the replicas' lists of aborted transactions. A consumer would notice a missing entry
   * only if that replica happened to lead.
   */
  compareAborted(name: string, logs: readonly { readonly nodeId: number; readonly log: LogProbe }[]): void {
    const start = Math.max(...logs.map(({ log }) => log.localLogStartOffset));
    const end = Math.min(...logs.map(({ log }) => log.highWatermark));
    const lists = logs.map(({ log }) =>
      log.segments.all
        .flatMap(({ transactionIndex }) => transactionIndex.transactions())
        .filter(({ firstOffset, lastOffset }) => firstOffset >= start && lastOffset < end)
        .map(({ firstOffset, lastOffset }) => `${firstOffset}–${lastOffset}`)
        .join(", "),
    );
    const other = lists.findIndex((list) => list !== lists[0]);
    if (other < 0) return;
    throw new Violation(
      19,
      `${name} has the aborted transactions [${lists[0]}] on node ${logs[0].nodeId}, but [${lists[other]}] on node ${logs[other].nodeId}`,
    );
  }
}

/**
 * Describes the producers that have records at or above `start`. Retention or DeleteRecords may
 * have removed older producers from only some replicas.
 */
function describeProducers(log: LogProbe, start: number): string {
  const known: ProducerProbe[] = [];
  for (const entry of log.producers.producers()) if (entry.lastOffset >= start) known.push(entry);
  known.sort((a, b) => a.producerId - b.producerId);
  return known.map((each) => `${each.producerId}/${each.epoch}: ${each.lastSequence} at ${each.lastOffset}`).join(", ");
}

function findImageDifference(a: MetadataImage, b: MetadataImage): string | null {
  // Skip kraft.version, because its level does not come from metadata records.
  if (a.features.metadataVersion !== b.features.metadataVersion) return "metadata versions";
  if (!deepEqual(a.features.finalized, b.features.finalized)) return "features";
  if (!deepEqual(a.cluster, b.cluster)) return "brokers or controllers";
  if (!deepEqual(a.topics.byId, b.topics.byId)) return "topics";
  if (!deepEqual(a.configs.byResource, b.configs.byResource)) return "configs";
  if (!deepEqual(a.producerIds, b.producerIds)) return "producer id blocks";
  if (!deepEqual(a.acls, b.acls)) return "access control entries";
  return null;
}

function findStateDifference(state: ControllerStateProbe, image: MetadataImage): string | null {
  if (state.metadataVersion !== image.features.metadataVersion) return "metadata versions";
  if (!deepEqual(state.features, image.features.finalized)) return "features";
  if (!deepEqual(state.brokers, image.cluster.brokers)) return "brokers";
  if (!deepEqual(state.controllers, image.cluster.controllers)) return "controllers";
  if (!deepEqual(state.topics, image.topics.byId)) return "topics";
  if (!deepEqual(state.configs, image.configs.byResource)) return "configs";
  if (state.nextProducerId !== image.producerIds.nextProducerId) return "producer id blocks";
  if (!deepEqual(state.acls.byId, image.acls)) return "access control entries";
  return null;
}
