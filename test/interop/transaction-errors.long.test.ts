import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { BrokerLink } from "../../src/admin/client/broker-link.ts";
import { pause } from "../../src/admin/readiness.ts";
import type { EngineName } from "../../src/cluster/engine.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { SeededRandom } from "../../src/core/base/random.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../src/core/protocol/errors.ts";
import { writeBatch } from "../../src/sim/workload/records.ts";
import { makeTopic, startCluster } from "../support/cluster.ts";

// Sends random producer requests, many of them invalid. Each must return the same error code as it
// does on Apache Kafka.

const TOPIC = "orders";
const SCRIPTS = 60;
const STEPS = 8;

/**
 * Producer id and epoch in a request, relative to the ones that the broker most recently assigned.
 */
type ProducerChoice = "current" | "previous epoch" | "next epoch" | "another producer" | "new producer";
const PRODUCERS: readonly ProducerChoice[] = [
  "current",
  "current",
  "current",
  "current",
  "previous epoch",
  "next epoch",
  "another producer",
];

/**
 * Errors to retry: an earlier transaction is being completed, or a coordinator is still loading.
 */
const RETRIED_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
  // Before version 12, Produce returns this error instead of the errors above.
  ErrorCode.NOT_ENOUGH_REPLICAS,
]);

interface Step {
  readonly request: "init" | "add" | "add offsets" | "end" | "verify" | "add v5" | "produce" | "offsets" | "describe";
  readonly producer: ProducerChoice;
  readonly version: number;
  readonly topic: string;
  readonly partition: number;
  readonly isCommit: boolean;
}

function randomScript(random: SeededRandom): Step[] {
  const steps: Step[] = [{ ...randomStep(random), request: "init", producer: "new producer" }];
  while (steps.length < STEPS) steps.push(randomStep(random));
  return steps;
}

function randomStep(random: SeededRandom): Step {
  const request = random.pick([
    "init",
    "add",
    "add",
    "add offsets",
    "end",
    "end",
    "end",
    "verify",
    "add v5",
    "produce",
    "produce",
    "offsets",
    "describe",
  ] as const);
  const producer = request === "init" && random.chance(0.5) ? "new producer" : random.pick(PRODUCERS);
  const topic = random.pick([TOPIC, TOPIC, TOPIC, TOPIC, TOPIC, "absent", "__consumer_offsets"]);
  return {
    request,
    producer,
    version: random.below(14),
    topic,
    partition: random.below(3),
    isCommit: random.chance(0.5),
  };
}

/** A cluster that runs one of the two engines, and the state of its producer. */
class Side {
  private readonly cluster: LocalCluster;
  private readonly link: BrokerLink;
  private id = "";
  private producerId = -1;
  private producerEpoch = -1;

  private constructor(cluster: LocalCluster, link: BrokerLink) {
    this.cluster = cluster;
    this.link = link;
  }

  static async start(engine: EngineName): Promise<Side> {
    const cluster = await startCluster({ engine, brokers: 1 });
    await makeTopic(cluster, `${TOPIC}:3:1`);
    const [host, port] = cluster.bootstrapServers.split(":");
    const side = new Side(cluster, await BrokerLink.open({ host, port: Number(port) }));
    await side.untilCoordinated();
    return side;
  }

  private async untilCoordinated(): Promise<void> {
    for (const keyType of [0, 1]) {
      for (;;) {
        const { coordinators } = await this.link.call(Apis.FindCoordinator, { keyType, coordinatorKeys: ["a"] });
        if (coordinators[0].errorCode === 0) break;
        await pause(100);
      }
    }
  }

  async stop(): Promise<void> {
    this.link.close();
    await this.cluster.stop();
  }

  begin(id: string): void {
    this.id = id;
    this.producerId = -1;
    this.producerEpoch = -1;
  }

  async run(step: Step): Promise<string> {
    for (let i = 0; ; i++) {
      const error = await this.request(step);
      const isTemporary = RETRIED_ERRORS.has(error);
      if (!isTemporary || i === 1000) return errorName(error);
      await pause(30);
    }
  }

  private identityOf(producer: ProducerChoice): { producerId: number; producerEpoch: number } {
    const { producerId, producerEpoch } = this;
    switch (producer) {
      case "current":
        return { producerId, producerEpoch };
      case "previous epoch":
        return { producerId, producerEpoch: Math.max(producerEpoch - 1, 0) };
      case "next epoch":
        return { producerId, producerEpoch: producerEpoch + 1 };
      case "another producer":
        return { producerId: 4_000_000, producerEpoch: 0 };
      case "new producer":
        return { producerId: -1, producerEpoch: -1 };
    }
  }

  private async request({ request, producer, version, topic, partition, isCommit }: Step): Promise<number> {
    const { link, id: transactionalId } = this;
    const identity = this.identityOf(producer);
    const { producerId, producerEpoch } = identity;
    const topics = [{ name: topic, partitions: [partition] }];
    switch (request) {
      case "init": {
        const body = { transactionalId, transactionTimeoutMs: 60_000, ...identity };
        const response = await link.call(
          Apis.InitProducerId,
          body,
          9_000,
          producer === "new producer" ? version % 6 : 3 + (version % 3),
        );
        if (response.errorCode === 0) {
          this.producerId = response.producerId;
          this.producerEpoch = response.producerEpoch;
        }
        return response.errorCode;
      }
      case "add": {
        const body = {
          v3AndBelowTransactionalId: transactionalId,
          v3AndBelowProducerId: producerId,
          v3AndBelowProducerEpoch: producerEpoch,
          v3AndBelowTopics: topics,
        };
        const response = await link.call(Apis.AddPartitionsToTxn, body, 9_000, version % 4);
        return response.resultsByTopicV3AndBelow[0].resultsByPartition[0].partitionErrorCode;
      }
      case "verify":
      case "add v5": {
        const body = { transactions: [{ transactionalId, ...identity, verifyOnly: request === "verify", topics }] };
        const response = await link.call(Apis.AddPartitionsToTxn, body, 9_000, 5);
        return response.resultsByTransaction[0].topicResults[0].resultsByPartition[0].partitionErrorCode;
      }
      case "add offsets": {
        const body = { transactionalId, ...identity, groupId: "readers" };
        return (await link.call(Apis.AddOffsetsToTxn, body, 9_000, version % 5)).errorCode;
      }
      case "end": {
        const body = { transactionalId, ...identity, committed: isCommit };
        const response = await link.call(Apis.EndTxn, body, 9_000, version % 6);
        if (response.errorCode === 0 && response.producerId >= 0) {
          this.producerId = response.producerId;
          this.producerEpoch = response.producerEpoch;
        }
        return response.errorCode;
      }
      case "produce": {
        const batch = { ...identity, baseSequence: 0, timestamp: Date.now(), values: ["x"], isTransactional: true };
        const topicData = [{ name: TOPIC, partitionData: [{ index: partition, records: writeBatch(batch) }] }];
        const body = { transactionalId, acks: -1, timeoutMs: 5_000, topicData };
        const response = await link.call(Apis.Produce, body, 9_000, 9 + (version % 4));
        return response.responses[0].partitionResponses[0].errorCode;
      }
      case "offsets": {
        const position = { partitionIndex: partition, committedOffset: 1, committedMetadata: "" };
        const body = {
          transactionalId,
          groupId: "readers",
          ...identity,
          topics: [{ name: topic, partitions: [position] }],
        };
        const response = await link.call(Apis.TxnOffsetCommit, body, 9_000, version % 6);
        return response.topics[0].partitions[0].errorCode;
      }
      case "describe": {
        const response = await link.call(Apis.DescribeTransactions, { transactionalIds: [transactionalId] });
        return response.transactionStates[0].errorCode;
      }
    }
  }
}

const sides: Side[] = [];

before(async () => {
  for (const engine of ["holdfast", "kafka"] as const) sides.push(await Side.start(engine));
});
after(async () => {
  for (const side of sides) await side.stop();
});

test(`the results of ${SCRIPTS * STEPS} valid and invalid transactional requests match Apache Kafka's`, async () => {
  const random = new SeededRandom(14);
  const differences: string[] = [];
  for (let i = 0; i < SCRIPTS; i++) {
    const script = randomScript(random);
    for (const side of sides) side.begin(`producer-${i}`);
    const history: string[] = [];
    for (const step of script) {
      const [own, apache] = await Promise.all(sides.map((side) => side.run(step)));
      history.push(
        `${step.request} by ${step.producer} v${step.version} ${step.topic}-${step.partition} ${step.isCommit}: ${own}`,
      );
      if (own === apache) continue;
      differences.push(`${i}: ${history.join("\n   ")}, Apache Kafka: ${apache}`);
      break;
    }
  }
  assert.deepEqual(differences, []);
});
