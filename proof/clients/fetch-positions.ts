import type { PartitionName } from "../history.ts";

/**
 * Recognizes when a kafkajs consumer moves its own position. It has a fetch loop for each broker, so
 * when a leader changes, two loops may request the same partition, and both deliver their records.
 */
export class FetchPositions {
  private readonly positions = new Map<PartitionName, { next: number; furthest: number }>();

  /**
   * Records a fetch that requested offset `from` and returned the records before `to`. A return to
   * offset 0 is not a seek, because a broker causes it by reporting OFFSET_OUT_OF_RANGE.
   */
  advance(partition: PartitionName, from: number, to: number): "seek" | "continuation" {
    const { next, furthest } = this.positions.get(partition) ?? { next: from, furthest: from };
    this.positions.set(partition, { next: to, furthest: Math.max(furthest, to) });
    const goesBack = from > 0 && from < next;
    const leavesRepetition = from > next && next < furthest;
    return goesBack || leavesRepetition ? "seek" : "continuation";
  }
}
