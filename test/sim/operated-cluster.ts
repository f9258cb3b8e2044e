import assert from "node:assert/strict";
import type { PartitionImage } from "../../src/core/metadata/image.js";
import { Apis } from "../../src/core/protocol/apis.js";
import { errorName } from "../../src/core/protocol/errors.js";
import { buildBatch } from "../../src/core/protocol/records/builder.js";
import { START_WALL_MS } from "../../src/sim/kernel/simulation.js";
import { SIM_CODECS } from "../../src/sim/ports.js";
import { SimulatedCluster } from "./simulated-cluster.js";

/** A simulated cluster with the topic `t`, which has one partition. */
export class OperatedCluster extends SimulatedCluster {
  acknowledged = 0;

  /** Starts all nodes, and creates the topic on these brokers. */
  open(brokerIds = this.brokerIds, configs: Record<string, string> = {}): this {
    this.startAll();
    this.untilReady();
    const all = Object.entries({ "segment.bytes": "1048576", ...configs }).map(([name, value]) => ({ name, value }));
    const assignments = [{ partitionIndex: 0, brokerIds }];
    const topics = [{ name: "t", numPartitions: -1, replicationFactor: -1, assignments, configs: all }];
    assert.equal(this.request(brokerIds[0], Apis.CreateTopics, 7, { topics, timeoutMs: 5000 }).topics[0].errorCode, 0);
    this.run(100);
    return this;
  }

  get partition(): PartitionImage {
    const found = this.node(this.running()[0]).image?.topics.byName.get("t")?.partitions[0];
    assert.ok(found !== undefined);
    return found;
  }

  /** Sends one record to the leader, with acks=all. Returns the name of the error code. */
  produce(bytes = 100_000, key: Uint8Array | null = null): string {
    const records = buildBatch({ timestamp: START_WALL_MS }, [{ key, value: new Uint8Array(bytes) }], SIM_CODECS);
    const topicData = [{ name: "t", partitionData: [{ index: 0, records }] }];
    const { responses } = this.request(this.partition.leader, Apis.Produce, 9, {
      acks: -1,
      timeoutMs: 1000,
      topicData,
    });
    const [{ errorCode }] = responses[0].partitionResponses;
    if (errorCode === 0) this.acknowledged++;
    this.run(20);
    return errorName(errorCode);
  }

  /** Sets a config of the topic or of all brokers. Null deletes it. */
  configure(resource: "topic" | "cluster", name: string, value: string | null): void {
    const target =
      resource === "topic" ? { resourceType: 2, resourceName: "t" } : { resourceType: 4, resourceName: "" };
    const resources = [{ ...target, configs: [{ name, value, configOperation: value === null ? 1 : 0 }] }];
    const { responses } = this.request(this.partition.leader, Apis.IncrementalAlterConfigs, 1, { resources });
    assert.equal(responses[0].errorCode, 0);
  }

  untilInSync(): void {
    this.until(() => this.partition.isr.length === this.partition.replicas.length, 20_000, "the ISR is full");
  }
}
