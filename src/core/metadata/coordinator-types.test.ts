import assert from "node:assert/strict";
import { test } from "node:test";
import { brokerConfigOf } from "../config/testing/broker-config.ts";
import { COORDINATOR_TYPES, internalTopicSpec, isInternalTopic } from "./coordinator-types.ts";

test("group ids and transactional ids are mapped to partitions with Java's string hash", () => {
  // Java's String.hashCode values for these keys are 0, 97, −2147483648, 98629247, 158455506 and
  // 834036210.
  for (const type of COORDINATOR_TYPES) {
    assert.equal(type.partitionOf("", 50), 0);
    assert.equal(type.partitionOf("a", 50), 47);
    assert.equal(type.partitionOf("polygenelubricants", 50), 0);
    assert.equal(type.partitionOf("group", 50), 47);
    assert.equal(type.partitionOf("console-consumer-12345", 50), 6);
    assert.equal(type.partitionOf("zürich-😀", 50), 10);
  }
});

// The topics as Apache Kafka 4.3.1 creates them.
const EXPECTED = {
  __consumer_offsets: [7, 2, "cleanup.policy=compact compression.type=producer segment.bytes=104857600"],
  __transaction_state: [
    5,
    1,
    "cleanup.policy=compact compression.type=uncompressed min.insync.replicas=1 segment.bytes=104857600 unclean.leader.election.enable=false",
  ],
  __share_group_state: [
    50,
    3,
    "cleanup.policy=delete compression.type=producer min.insync.replicas=2 retention.ms=-1 segment.bytes=104857600",
  ],
};

test("internal topics are created with the same configs as in Apache Kafka", () => {
  const config = brokerConfigOf({
    "offsets.topic.num.partitions": "7",
    "offsets.topic.replication.factor": "2",
    "transaction.state.log.num.partitions": "5",
    "transaction.state.log.replication.factor": "1",
    "transaction.state.log.min.isr": "1",
  });
  for (const [topic, expected] of Object.entries(EXPECTED)) {
    const spec = internalTopicSpec(topic, config);
    assert.ok(spec);
    assert.equal(spec.name, topic);
    const configs = spec.configs.map(({ name, value }) => `${name}=${value}`).join(" ");
    assert.deepEqual([spec.numPartitions, spec.replicationFactor, configs], expected);
    assert.ok(isInternalTopic(topic));
  }
  assert.equal(internalTopicSpec("orders", config), null);
  assert.ok(!isInternalTopic("orders"));
});
