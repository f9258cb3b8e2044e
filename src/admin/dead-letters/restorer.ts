import type { TopicPartition } from "../../core/base/topic-partition.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { requireTopicRight } from "../access/topic-rights.ts";
import type { Admin } from "../admin.ts";
import { errorFailure } from "../error-failure.ts";
import { KeyPlacement } from "../records/key-placement.ts";
import { internalContents } from "../topics/internal-contents.ts";
import { isTopicName } from "../topics/topic-spec.ts";
import { originDoubt } from "./context.ts";
import { type Correction, corrected } from "./correction.ts";
import { withoutBytes } from "./ledger.ts";
import { isLedger } from "./ledger-names.ts";
import type { Content, DeadLetter, Originals } from "./originals.ts";

/** A record as it was before it failed, and where it goes. */
export interface Restored extends TopicPartition {
  partition: number;
  /** Whether a hash of the key chose among several partitions. Producers differ in their hashes. */
  isHashed?: boolean;
  /** The result of `withoutBytes`. */
  readonly letter: DeadLetter;
  readonly content: Content;
  /** The content, with any correction. */
  readonly record: RecordInput;
}

const NO_PARTITIONS: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
]);

/** Turns dead letters back into the records that failed. */
export class Restorer {
  private readonly admin: Admin;
  private readonly originals: Originals;
  private readonly warn: (text: string) => void;
  private readonly partitionCounts = new Map<string, number>();
  private readonly placements = new Map<string, KeyPlacement>();
  /** Results of `openTarget` that took requests. */
  private readonly targets = new Map<string, number | string>();

  constructor(admin: Admin, originals: Originals, warn: (text: string) => void) {
    this.admin = admin;
    this.originals = originals;
    this.warn = warn;
  }

  /** Returns the record for `to` or else its origin, or the reason why it cannot be sent. */
  async restore(letter: DeadLetter, to?: string, correction?: Correction): Promise<Restored | string> {
    const { context, record: dead } = letter;
    const topic = to ?? context?.origin.topic ?? "";
    const doubt = to === undefined ? originDoubt(context) : null;
    if (doubt !== null) return doubt;
    const count = topic === dead.topic ? unusable(topic) : (this.targets.get(topic) ?? (await this.openTarget(topic)));
    if (typeof count === "string") return count;
    const content = await this.originals.contentOf(letter);
    if (typeof content === "string") return content;
    const original = topic === context?.origin.topic ? context.origin.partition : null;
    if (to === undefined && original !== null && original >= count)
      return `${topic} has no partition ${original}. With --to ${topic}, the key chooses one.`;
    // The record gets a new timestamp, because retention might delete it at once with its old one.
    const { key, value, headers } = content.record;
    const failed = { key, value, headers };
    const record = correction === undefined ? failed : await corrected(failed, topic, correction, this.warn);
    const bare = withoutBytes(letter);
    if (original !== null && original < count) return { topic, partition: original, letter: bare, content, record };
    const placement = this.placements.get(topic) ?? new KeyPlacement(this.admin, topic);
    this.placements.set(topic, placement);
    const partition = key === null ? dead.partition % count : await placement.hashed(key, count);
    return { topic, partition, isHashed: key !== null && count > 1, letter: bare, content, record };
  }

  /** Returns the topic's partition count, or why nothing can be sent to it. */
  private async openTarget(topic: string): Promise<number | string> {
    // Anyone who can write a dead letter chooses this name.
    if (!isTopicName(topic))
      return "No header names a valid origin. Name it (--dlq-header topic=NAME), or choose a topic (--to).";
    if (internalContents([topic]).length > 0 || isLedger(topic)) return unusable(topic);
    await requireTopicRight(this.admin, "write", topic);
    const count = await this.partitionCount(topic);
    const target = count || `Topic ${topic} does not exist. Create it, or choose another topic (--to).`;
    this.targets.set(topic, target);
    return target;
  }

  /** Returns 0 if the topic does not exist, or is hidden from this user. */
  async partitionCount(topic: string): Promise<number> {
    const known = this.partitionCounts.get(topic);
    if (known !== undefined) return known;
    const [{ errorCode, partitions }] = (await this.admin.metadata([topic])).topics;
    if (errorCode !== ErrorCode.NONE && !NO_PARTITIONS.has(errorCode))
      throw errorFailure(errorCode, null, `Topic ${topic}`);
    this.partitionCounts.set(topic, partitions.length);
    return partitions.length;
  }
}

function unusable(topic: string): string {
  return `${topic} is internal, or the dead-letter topic itself. Choose another topic (--to).`;
}
