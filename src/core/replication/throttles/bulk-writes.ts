/** Size from which a Produce request counts as a bulk write, in bytes. */
const BULK_REQUEST_BYTES = 128 * 1024;
/** Time for which a partition counts as written in bulk after such a request, in ms. */
const BULK_MS = 2000;
/** Time for which more writes to other partitions are expected after one, in ms. */
const NEIGHBOUR_MS = 250;

/** What a leader remembers about a partition's writers. */
export interface WrittenPartition {
  /** Monotonic time until which the partition counts as written in bulk, in ms. */
  bulkUntilMs: number;
}

/**
 * Tells which partitions give way to their neighbours in a follower's fetch. An acknowledgement waits for about two
 * responses to be sent and synced, so these are kept small while others than the bulk producers wait for them.
 *
 * The bulk partitions then share a quarter of each response, in turns. An eighth shortens the others' tail by another
 * quarter, but costs the bulk producer 15 % more. Requests count, not batches, because a producer with keys sends small
 * batches. Offset commits and share state profit from the rule, but do not trigger it, which would gain only a sixth.
 * Only the leader decides, so the rule also works with Apache Kafka's followers.
 *
 * A batch is never divided, so batches of a megabyte gain little, and so does a quiet topic that shares the bulk
 * producer's requests. Between distant brokers, the round trip limits bulk writes four times sooner, unless
 * `replica.fetch.response.max.bytes` is raised.
 */
export class BulkWrites {
  private neighboursUntilMs: number = Number.NEGATIVE_INFINITY;

  /** Called for each partition of an append, with the size of all its batches. */
  onAppend(partition: WrittenPartition, acks: number, requestBytes: number, nowMs: number): void {
    // This producer would not slow down with the followers, which could then fall out of the ISR.
    if (acks !== -1) partition.bulkUntilMs = 0;
    else if (requestBytes >= BULK_REQUEST_BYTES) partition.bulkUntilMs = nowMs + BULK_MS;
    else if (nowMs >= partition.bulkUntilMs) this.neighboursUntilMs = nowMs + NEIGHBOUR_MS;
  }

  givesWay({ bulkUntilMs }: WrittenPartition, nowMs: number): boolean {
    return nowMs < bulkUntilMs && nowMs < this.neighboursUntilMs;
  }
}
