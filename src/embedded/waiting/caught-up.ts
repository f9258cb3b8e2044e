// The condition "caught-up" of `waitFor`.

import type { Admin } from "../../admin/admin.ts";
import { recordPorts } from "../../admin/client/record-ports.ts";
import { describeIfExists, type ExistingGroup, isRebalancing, topicExists } from "../../admin/lookups.ts";
import { pause } from "../../admin/readiness.ts";
import { committedEnds } from "../../admin/records/committed-ends.ts";
import { RecordReader } from "../../admin/records/record-reader.ts";
import { describeTopics } from "../../admin/topics/topics.ts";
import { counted } from "../../core/base/text.ts";
import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { Failure, NoResponseFailure } from "../../runtime/failure.ts";
import { formatValue } from "../error.ts";
import type { ClusterAccess } from "../lifecycle/cluster-access.ts";
import { recordLine } from "../record-text.ts";
import { type CaughtUpGroup, type CaughtUpMatch, type TopicRecord, topicRecord } from "../records.ts";
import type { Condition, Deadline } from "./deadline.ts";

const POLL_MS = 25;

type PartitionEnd = TopicPartition & { readonly end: number };

/** Why a group has not caught up. */
interface Backlog {
  readonly reason: string;
  /** The group; null if it does not exist, and absent if it could not be described. */
  readonly found?: ExistingGroup | null;
  readonly firstUnread?: TopicRecord | null;
}

/** Waits until the group has consumed all visible records that existed at the time of the call. */
export class CaughtUpWait implements Condition<CaughtUpGroup> {
  private readonly access: ClusterAccess;
  private readonly match: CaughtUpMatch;
  private backlog: Backlog = { reason: "its coordinator or a leader has not responded" };

  constructor(access: ClusterAccess, match: CaughtUpMatch) {
    this.access = access;
    this.match = match;
  }

  /** The topic at which the group stands, if that is known. */
  get topic(): string | undefined {
    return this.match.topic ?? this.backlog.firstUnread?.topic;
  }

  async run(deadline: Deadline): Promise<CaughtUpGroup | null> {
    const { access } = this;
    const endsByTopic = new Map<string, readonly PartitionEnd[]>();
    for (let lastAdmin: Admin | null = null; ; await pause(POLL_MS)) {
      access.requireOpen();
      const admin = await access.admin();
      // After a restore, the topics may end earlier.
      if (admin !== lastAdmin) endsByTopic.clear();
      lastAdmin = admin;
      const result = await checkCaughtUp(admin, this.match, endsByTopic).catch((error: unknown): Backlog => {
        access.requireOpen();
        if (!(error instanceof Failure) || (access.isCurrent(admin) && !(error instanceof NoResponseFailure)))
          throw error;
        return { reason: error.message.replace(/\.$/, "") };
      });
      if (!("reason" in result)) return result;
      this.backlog = result;
      if (deadline.leftMs <= 0) return null;
    }
  }

  describe(within: string): string {
    const { reason, found, firstUnread } = this.backlog;
    const state = found ? ` It is ${found.state} and has ${counted(found.members.length, "member")}.` : "";
    const record = firstUnread ? `\nThe first record that it has not finished:\n- ${recordLine(firstUnread)}` : "";
    return `The group ${formatValue(this.match.group)} did not catch up ${within}: ${reason}.${state}${record}`;
  }
}

/**
 * Returns the group's offsets if it has caught up, and otherwise the reason. Adds the end offsets of
 * newly seen topics to `endsByTopic`.
 */
async function checkCaughtUp(
  admin: Admin,
  { group, topic }: CaughtUpMatch,
  endsByTopic: Map<string, readonly PartitionEnd[]>,
): Promise<CaughtUpGroup | Backlog> {
  const found = await describeIfExists(admin, group);
  const read = [...(found?.committed ?? []), ...(found?.members ?? []).flatMap(({ partitions }) => partitions)];
  const topics = topic === undefined ? [...new Set(read.map((each) => each.topic))] : [topic];
  for (const name of topics.filter((each) => !endsByTopic.has(each))) {
    // Members keep the partitions of a deleted topic until their next rebalance.
    if (topic === undefined && !(await topicExists(admin, name))) continue;
    endsByTopic.set(name, await fetchEndOffsets(admin, name));
  }
  const ends = [...endsByTopic.values()].flat();
  if (found === null) return { reason: "it does not exist, so it has committed nothing", found };
  if (found.committed.length === 0)
    return { reason: `the group has ${found.isShareGroup ? "acknowledged" : "committed"} nothing`, found };
  const committed = found.committed.map(({ topic, partition, committed: offset, unfinished }) => {
    // A share group stores its start offset only with the next acknowledgement, so that can stay behind.
    const finished =
      unfinished === 0 ? endsByTopic.get(topic)?.find((each) => each.partition === partition) : undefined;
    return { topic, partition, offset: Math.max(offset, finished?.end ?? 0) };
  });
  const firstUnread = await findFirstUnread(admin, committed, ends);
  if (firstUnread !== null) {
    const left = `${nameOf(firstUnread)}@${firstUnread.offset}`;
    const reason = found.isShareGroup
      ? `it has unfinished records at or after ${left}`
      : `it has not committed ${left}`;
    return { reason, found, firstUnread };
  }
  if (topic === undefined && isRebalancing(found))
    return { reason: "it is rebalancing, so its topics are not known", found };
  return { group, offsets: committed.filter((each) => endsByTopic.has(each.topic)) };
}

async function fetchEndOffsets(admin: Admin, topic: string): Promise<PartitionEnd[]> {
  const [{ partitions }] = await describeTopics(admin, [topic]);
  const produced = partitions.map(({ partition }) => ({ topic, partition }));
  const ends = await committedEnds(admin, produced);
  return produced.map((each) => ({ ...each, end: ends.get(nameOf(each)) ?? 0 }));
}

/**
 * Returns the first record that the group has not committed yet.
 * Offsets without a record, such as transaction markers, do not count.
 */
async function findFirstUnread(
  admin: Admin,
  committed: CaughtUpGroup["offsets"],
  ends: readonly PartitionEnd[],
): Promise<TopicRecord | null> {
  for (const { topic, partition, end } of ends) {
    const from = committed.find((each) => each.topic === topic && each.partition === partition)?.offset ?? 0;
    if (from >= end) continue;
    const reader = new RecordReader(admin, topic, await recordPorts(), {
      ...{ partitions: [partition], fromBeginning: true, from: new Map([[partition, from]]) },
      ...{ to: new Map([[partition, end]]), follow: false, isolation: "read_committed" as const },
    });
    let first: TopicRecord | null = null;
    await reader.read((record) => {
      if (record.offset < end) first = topicRecord(record);
      return false;
    });
    if (first !== null) return first;
  }
  return null;
}
