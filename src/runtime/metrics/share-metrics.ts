import type { MemoryBudget } from "../../core/config/memory/budget.ts";
import type { Group } from "../../core/groups/group.ts";
import { ShareGroup } from "../../core/groups/share/group.ts";
import type { Timers } from "../../core/ports/index.ts";
import { AcknowledgeType } from "../../core/shares/acknowledgements.ts";
import type { DescribedTopic } from "../../core/shares/share-offsets.ts";
import type { Shares } from "../../core/shares/shares.ts";
import type { Exposition } from "./exposition.ts";
import { chooseSharePartitions, recordsInFlight } from "./group-choice.ts";

/** Maximum time to wait for share coordinators and leaders during a scrape, in ms. */
const RESPONSE_TIMEOUT_MS = 1_000;
/** Number of groups whose state is requested at a time. */
const GROUPS_PER_ROUND = 50;

interface DescribedGroup {
  readonly sharegroup: string;
  /** Null if there was no response in time. */
  readonly topics: readonly DescribedTopic[] | null;
}

/** Returns the progress of the share groups among `groups`. The scrape of a sick cluster must not wait for all of them. */
export async function describeShareGroups(
  shares: Shares,
  groups: readonly Group[],
  timers: Timers,
): Promise<{ described: DescribedGroup[]; skipped: number }> {
  const wanted = groups.filter((group) => group instanceof ShareGroup);
  const described: DescribedGroup[] = [];
  for (let at = 0; at < wanted.length; at += GROUPS_PER_ROUND) {
    const round = await Promise.all(
      wanted.slice(at, at + GROUPS_PER_ROUND).map((group) => describe(shares, group, timers)),
    );
    described.push(...round);
    if (round.some(({ topics }) => topics === null)) break;
  }
  return { described, skipped: wanted.length - described.length };
}

/** Adds the metrics about the share partitions that this broker leads, and the lag of the described groups. */
export function* exposeShares(
  shares: Shares,
  described: readonly DescribedGroup[],
  budget: MemoryBudget,
  into: Exposition,
): Iterable<void> {
  const { leader } = shares;
  into.single("holdfast_share_sessions", leader.sessionCount);
  into.family("holdfast_share_acknowledged_records_total");
  for (const [type, code] of Object.entries(AcknowledgeType)) into.sample(leader.stats.acknowledged[code], { type });
  into.single("holdfast_share_expired_locks_total", leader.stats.expiredLocks);
  into.family("holdfast_share_in_flight_records");
  const loaded = leader.sharePartitions().filter(({ records }) => records !== null);
  const chosen = chooseSharePartitions(loaded, budget);
  for (const share of chosen) {
    const { topic, index: partition } = share.partition;
    into.sample(recordsInFlight(share), { sharegroup: share.key.groupId, topic, partition });
    yield;
  }
  into.single("holdfast_metrics_omitted_share_partitions", loaded.length - chosen.length);
  into.family("holdfast_share_lag");
  for (const { sharegroup, topics } of described) {
    for (const { topicName: topic = "", partitions = [] } of topics ?? [])
      for (const { partitionIndex: partition = 0, lag = -1 } of partitions)
        if (lag >= 0) into.sample(lag, { sharegroup, topic, partition });
    yield;
  }
}

function describe({ offsets }: Shares, { groupId, stateTopics }: ShareGroup, timers: Timers): Promise<DescribedGroup> {
  return new Promise((resolve) => {
    const timer = timers.schedule(RESPONSE_TIMEOUT_MS, {
      onTimer: () => resolve({ sharegroup: groupId, topics: null }),
    });
    offsets.describe(groupId, [...stateTopics.initialized.values()], (topics) => {
      timer.cancel();
      resolve({ sharegroup: groupId, topics });
    });
  });
}
