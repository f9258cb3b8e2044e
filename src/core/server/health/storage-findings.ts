import { counted } from "../../base/text.ts";
import { nameOf, type TopicPartition } from "../../base/topic-partition.ts";
import { abbreviate, type Finding, finding } from "./findings.ts";

/** The state of a node's logs. */
export interface StorageFacts {
  readonly offlineDirectories: readonly string[];
  readonly fullDirectories: readonly string[];
  readonly damaged: readonly TopicPartition[];
  readonly setAsideFolders: number;
  readonly isClockAhead: boolean;
  /** Whether records that are meant to be kept are acknowledged before they are synced. */
  readonly isUndurable: boolean;
  readonly isRetentionHeld: boolean;
}

const NOT_DURABLE =
  "This cluster acknowledges records before they are on disk, so it can lose them if its machines lose power together. To wait for the disk, run `holdfast config alter broker holdfast.ack.after=fsync`.";

export const RETENTION_HELD =
  "Retention is held, so nothing expires and the disks fill up. `holdfast retention` shows what would expire.";

export function offlineFinding(id: number, path: string): Finding {
  return finding("directory-offline", id, `The directory ${path} of broker ${id} has failed.`);
}

export function* storageFindings(id: number, facts: StorageFacts): Iterable<Finding> {
  const { damaged, setAsideFolders } = facts;
  for (const path of facts.offlineDirectories) yield offlineFinding(id, path);
  if (damaged.length > 0) {
    const subject = damaged.length === 1 ? "1 replica is" : `${damaged.length} replicas are`;
    const names = damaged.map((each) => `${nameOf(each)} on broker ${id}`).sort();
    yield finding("replica-damaged", id, `${subject} damaged: ${abbreviate(names)}.`);
  }
  if (facts.fullDirectories.length > 0) yield finding("disk-full", id, `Broker ${id} has a nearly full disk.`);
  if (facts.isClockAhead) {
    const message = `The clock of broker ${id} is ahead of the others, so that broker deletes nothing by age.`;
    yield finding("clock-wrong", id, message);
  }
  if (facts.isUndurable) yield finding("not-durable", null, NOT_DURABLE);
  if (facts.isRetentionHeld) yield finding("retention-held", null, RETENTION_HELD);
  if (setAsideFolders > 0)
    yield finding(
      "records-set-aside",
      id,
      `Node ${id} has set records aside in ${counted(setAsideFolders, "folder")}.`,
    );
}
