import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { StoryCluster } from "./story/cluster.ts";

const TOPICS = 60;
const MAX_LATENCY_MS = 10;

test(`the first record of a new topic is acknowledged within ${MAX_LATENCY_MS} ms`, () => {
  const cluster = new StoryCluster().boot();
  cluster.run(2000);
  const late: string[] = [];
  for (let at = 0; at < TOPICS; at++) {
    const name = `topic-${at}`;
    cluster.createTopic(name, { partitions: 1, replicationFactor: 3 });
    const leaderAsSeenBy = (broker: number) =>
      cluster.request(broker, Apis.Metadata, 9, { topics: [{ name }] }).topics[0].partitions[0]?.leaderId ?? -1;
    const leaderId = leaderAsSeenBy(1);
    cluster.until(() => leaderAsSeenBy(leaderId) === leaderId, 1000, "the leader knows that it leads");
    const sentMs = cluster.nowMs;
    const { errorCode } = cluster.tryWrite("x", { topic: name, broker: leaderId });
    const tookMs = cluster.nowMs - sentMs;
    if (errorCode !== ErrorCode.NONE || tookMs > MAX_LATENCY_MS) late.push(`${name}: ${errorCode}, ${tookMs} ms`);
  }
  assert.deepEqual(late, []);
});
