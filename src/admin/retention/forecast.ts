import { nameOf } from "../../core/base/topic-partition.ts";
import { limitOf, type Retention } from "../../core/metadata/shortening.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import type { PartitionWithLeader } from "../records/partition-offsets.ts";

const RESPONSE_TIMEOUT_MS = 10_000;

export interface Forecast {
  /** The log start offset after the leader's next retention check. */
  readonly retainedOffset: number;
  /** Whether nothing expires at present, because of a hold or a missing majority. */
  readonly isPaused: boolean;
}

/**
 * Asks the leaders what they would delete with these limits, by topic. Returns the answers by partition name, and omits
 * the partitions whose leader does not know, does not respond, or runs Apache Kafka.
 */
export async function fetchForecasts(
  admin: Admin,
  places: readonly PartitionWithLeader[],
  limits: ReadonlyMap<string, Retention>,
): Promise<Map<string, Forecast>> {
  const forecasts = new Map<string, Forecast>();
  const ask = async (leader: number, led: readonly PartitionWithLeader[]): Promise<void> => {
    const names = new Set(led.map(({ topic }) => topic));
    const topics = [...limits]
      .filter(([topic]) => names.has(topic))
      .map(([topic, each]) => ({
        topic,
        retentionMs: limitOf(each, "retentionMs"),
        retentionBytes: limitOf(each, "retentionBytes"),
      }));
    try {
      const link = await admin.broker(leader);
      if (topics.length === 0 || (link.versionOf(Apis.DescribeCluster) ?? 0) < 2) return;
      const { retained } = await link.call(Apis.DescribeCluster, { retainedWith: { topics } }, RESPONSE_TIMEOUT_MS);
      for (const each of retained) forecasts.set(nameOf(each), each);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
    }
  };
  const byLeader = Map.groupBy(places, ({ leader }) => leader);
  await Promise.all([...byLeader].map(([leader, led]) => leader !== null && ask(leader, led)));
  return forecasts;
}
