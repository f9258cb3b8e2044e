import { contain } from "../../base/containment.ts";
import { sleep, type Task, TaskRunner } from "../../base/tasks.ts";
import type { ShareGroupConfig } from "../../groups/share/config.ts";
import type { Ports } from "../../ports/index.ts";
import { BATCH_HEADER_BYTES } from "../../protocol/records/batch.ts";
import { type RecordInput, recordBytes } from "../../protocol/records/builder.ts";
import { textBytes } from "../../protocol/text.ts";
import type { Partition } from "../../replication/partition.ts";
import { DeliveryState, mergeBatches, type StateBatch } from "../state-batches.ts";
import { NO_CONTENT, Originals } from "./originals.ts";
import type { DeadLetterTopics } from "./topics.ts";

const FIRST_RETRY_MS = 50;
const LONGEST_RETRY_MS = 2000;
/** Number of failed attempts after which the wait is logged; about three seconds. */
const ATTEMPTS_BEFORE_WARNING = 7;

/** Records of a share partition that are stored as archiving. */
export interface ArchivingRecords {
  readonly group: { readonly groupId: string; readonly config: ShareGroupConfig };
  readonly partition: Partition;
  readonly batches: readonly StateBatch[];
  /** Returns whether a member has rejected the record. Otherwise it was delivered too often. */
  isRejected(offset: number, deliveryCount: number): boolean;
  /** Stores the records as archived. */
  archive(done: () => void): void;
}

interface Job extends ArchivingRecords {
  /** The part of `batches` that no earlier job covers. */
  readonly unsent: readonly StateBatch[];
}

interface Queue {
  /** The jobs whose records are not stored as archived yet. */
  readonly open: Set<Job>;
  /** The jobs whose dead letters are not written yet. The first is running. */
  readonly waiting: Job[];
}

/**
 * Writes a dead letter for each record that a share group gives up (KIP-1191; Kafka: ShareGroupDLQManager). It retries
 * as long as this broker leads the record's partition. The next leader finds the record archiving, and starts again,
 * so a dead letter can be written twice.
 *
 * Apache Kafka gives up after five attempts, so a short outage loses the only trace of a failed job. The price of our
 * way is that a long outage stops the group, once it is `share.partition.max.record.locks` beyond the waiting record.
 * Changing or removing `errors.deadletterqueue.topic.name` ends that wait.
 */
export class DeadLetters {
  private readonly ports: Ports;
  private readonly topics: DeadLetterTopics;
  private readonly runner = new TaskRunner(null);
  private readonly queues = new Map<string, Queue>();

  constructor(ports: Ports, topics: DeadLetterTopics) {
    this.ports = ports;
    this.topics = topics;
  }

  /** Writes the dead letters after the earlier ones with the same `queueId`, and archives their records. */
  add(queueId: string, records: ArchivingRecords): void {
    const queue = this.queues.get(queueId) ?? { open: new Set(), waiting: [] };
    this.queues.set(queueId, queue);
    // A share partition that is loaded again finds the records that are still in this queue.
    const covered = [...queue.open].flatMap(({ unsent }) =>
      unsent.map((batch) => ({ ...batch, deliveryState: DeliveryState.archived })),
    );
    const unsent = mergeBatches([], [...covered, ...records.batches], 0).filter(
      ({ deliveryState }) => deliveryState === DeliveryState.archiving,
    );
    const job = { ...records, unsent };
    queue.open.add(job);
    if (queue.waiting.push(job) === 1) this.runner.run(this.drain(queueId, queue), () => {});
  }

  stop(): void {
    this.runner.stop();
  }

  private *drain(queueId: string, queue: Queue): Task {
    const { open, waiting } = queue;
    const forget = (): void => {
      if (this.queues.get(queueId) === queue) this.queues.delete(queueId);
    };
    for (; waiting.length > 0; waiting.shift()) {
      const [job] = waiting;
      try {
        if (!(yield* this.write(job))) return forget();
      } catch (error) {
        // The records stay in the state "archiving", so the next load of the share partition finds them again.
        const { topic, index: partition } = job.partition;
        contain(this.ports, error, { job: "dead letter", topic, partition, offset: job.unsent[0]?.firstOffset });
        return forget();
      }
      job.archive(() => {
        open.delete(job);
        if (open.size === 0) forget();
      });
    }
  }

  /** Returns whether the records may be archived, which is false if this broker no longer leads. */
  private *write(job: Job): Task<boolean> {
    const { deadLetterTopic: topic, copiesDeadLetters } = job.group.config;
    if (topic === null) return job.partition.isLeader;
    const originals = copiesDeadLetters ? new Originals(this.ports, job.partition) : null;
    const room = this.topics.maxBatchBytes(topic) - BATCH_HEADER_BYTES;
    let letters: RecordInput[] = [];
    let bytes = 0;
    // The stored state can name any range, and letters for records that never existed could fill the disk.
    const endOffset = job.partition.log?.appendEndOffset ?? Number.POSITIVE_INFINITY;
    for (const { firstOffset, lastOffset, deliveryCount } of job.unsent) {
      for (let offset = firstOffset; offset <= lastOffset && offset < endOffset; offset++) {
        const headers = headersOf(job, offset, deliveryCount);
        let letter = { ...(originals === null ? NO_CONTENT : yield* originals.at(offset)), headers };
        if (!job.partition.isLeader) return false;
        if (recordBytes(letter, 0, 0) > room) letter = { ...NO_CONTENT, headers };
        if (letters.length > 0 && bytes + recordBytes(letter, 0, letters.length) > room) {
          if (!(yield* this.produce(job, letters))) return false;
          letters = [];
          bytes = 0;
        }
        bytes += recordBytes(letter, 0, letters.length);
        letters.push(letter);
      }
    }
    return letters.length === 0 || (yield* this.produce(job, letters));
  }

  /** Produces until that succeeds or cannot succeed. Returns false if this broker no longer leads. */
  private *produce({ group, partition }: Job, letters: readonly RecordInput[]): Task<boolean> {
    const { logger, timers } = this.ports;
    for (let attempt = 1; partition.isLeader; attempt++) {
      // An operator can end the wait by changing the group's topic.
      const topic = group.config.deadLetterTopic;
      const problem = topic === null ? null : yield* this.topics.produce(topic, partition, letters);
      if (problem === null) return true;
      const fields = { group: group.groupId, topic, records: letters.length, reason: problem.reason };
      if (!problem.isRetriable) {
        logger.warn("Records of a share group are archived without dead letters.", fields);
        return true;
      }
      if (attempt === ATTEMPTS_BEFORE_WARNING) logger.warn("Dead letters cannot be written; retrying.", fields);
      yield* sleep(timers, Math.min(FIRST_RETRY_MS * 2 ** (attempt - 1), LONGEST_RETRY_MS));
    }
    return false;
  }
}

function headersOf(
  { group, partition, isRejected }: Job,
  offset: number,
  deliveryCount: number,
): NonNullable<RecordInput["headers"]> {
  const values = {
    topic: partition.topic,
    partition: partition.index,
    offset,
    group: group.groupId,
    "delivery.count": deliveryCount,
    message: isRejected(offset, deliveryCount)
      ? "Offset rejected by client."
      : "Offset delivery count exceeded the threshold.",
  };
  return Object.entries(values).map(([name, value]) => ({
    key: textBytes(`__dlq.errors.${name}`),
    value: textBytes(String(value)),
  }));
}
