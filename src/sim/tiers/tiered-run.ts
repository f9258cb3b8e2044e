import { SeededRandom } from "../../core/base/random.ts";
import { ConfigResource } from "../../core/metadata/image.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { USUAL_LIMITS } from "../limits.ts";
import type { TierPlan } from "../scenario.ts";
import { storageConfigsOf } from "../scenario-compaction.ts";
import { type ClusterClient, clientFor } from "../workload/client.ts";
import { CommittedReader } from "../workload/committed-reader.ts";
import { PartitionReader } from "../workload/consumer.ts";
import { LEDGER } from "../workload/ledger.ts";
import { writeBatch } from "../workload/records.ts";
import type { World } from "../world.ts";
import { SimStore } from "./sim-store.ts";
import { KEPT, StoreFaults } from "./store-faults.ts";
import { TierChecker } from "./tier-checker.ts";

/** A topic with `retention.bytes`, and one that is deleted during the run. */
const BOUNDED = "bounded";
const DOOMED = "doomed";
/** A topic with one replica, which damage to a single disk leaves behind the store. */
const SOLE = "sole";
const RETENTION_BYTES = 20_000;
const FOR_EVER = { name: "retention.ms", value: "-1" };
const KEPT_CONFIGS = [{ name: "remote.storage.enable", value: "true" }, FOR_EVER];
const VALUE_BYTES = 800;
const CHECK_MS = 250;
const OPERATOR_MS = 500;
/** Time for which a reader of old records runs, in ms. */
const REREAD_MS = 1500;
/** Time between the last write and the end of the run, in ms. */
const QUIET_MS = 7500;

/** Adds a store, its faults, its checks and clients that use old records to a world with tiered topics. */
export class TieredRun {
  readonly store: SimStore;
  readonly properties = {
    "remote.log.storage.system.enable": "true",
    "remote.log.manager.task.interval.ms": "500",
    "rsm.config.dir": "/remote",
    "rlmm.config.remote.log.metadata.topic.num.partitions": "2",
  };
  private readonly world: World;
  private readonly plan: TierPlan;
  private readonly checker: TierChecker;
  private readonly random: SeededRandom;
  private readonly faults: StoreFaults;
  /** Each batch has a producer of its own, so a replica can learn it only from that batch or a snapshot. */
  private nextProducerId = 1_000_000;

  constructor(world: World, plan: TierPlan) {
    const { simulation, scenario } = world;
    this.world = world;
    this.plan = plan;
    this.random = new SeededRandom(scenario.seed + 20_000_003).fork();
    this.store = new SimStore(simulation, this.random.fork());
    // The brokers need the end of the run to remove what a late upload has left.
    this.store.lateMs = () =>
      Math.min(
        world.limits.lateStoreMs,
        Math.ceil(scenario.chaosToMs + USUAL_LIMITS.lateStoreMs - simulation.nowUs / 1000),
      );
    this.checker = new TierChecker(world, this.store);
    this.faults = new StoreFaults(world, this.store, this.checker, this.random.fork());
    this.store.onChange = (nodeId, uploaded) => {
      this.checker.onChange(nodeId, uploaded);
      this.faults.onChange(nodeId);
    };
    for (const fault of plan.faults) this.faults.schedule(fault);
    this.every(CHECK_MS, scenario.endMs, () => this.check());
    world.later(scenario.endMs * 1000 - 1, () => this.finish());
    world.later(((scenario.restore?.atMs ?? 0) + 1000) * 1000, () => this.startClients());
  }

  private get nowMs(): number {
    return this.world.simulation.nowUs / 1000;
  }

  private every(intervalMs: number, untilMs: number, work: () => void): void {
    this.world.later(intervalMs * 1000, () => {
      if (this.nowMs >= untilMs) return;
      work();
      this.every(intervalMs, untilMs, work);
    });
  }

  private startClients(): void {
    const { world, random } = this;
    const { simulation, scenario } = world;
    const process = simulation.startProcess(world.clientMachines[0], "tiers");
    const writer = clientFor(world, process, "tier-writer", [BOUNDED, DOOMED, KEPT, SOLE]);
    const reader = clientFor(world, process, "tier-reader", [LEDGER, ...scenario.topics.map(({ name }) => name)]);
    const deleteAtMs = random.between(15_000, scenario.chaosToMs);
    this.every(300, scenario.endMs - QUIET_MS, () =>
      simulation.runAs(process, () => {
        if (scenario.restore !== undefined) this.tierRestoredTopics(writer);
        this.write(writer, BOUNDED);
        this.write(writer, KEPT);
        if (scenario.faults.every(({ kind }) => kind !== "death")) this.write(writer, SOLE);
        if (this.nowMs < deleteAtMs) this.write(writer, DOOMED);
      }),
    );
    this.every(OPERATOR_MS, scenario.endMs, () => simulation.runAs(process, () => this.faults.operate(writer)));
    this.every(REREAD_MS, scenario.endMs - QUIET_MS, () =>
      simulation.runAs(process, () => {
        this.reread(reader);
        if (this.nowMs >= deleteAtMs && world.checker.committed?.topics.byName.has(DOOMED) === true)
          writer
            .anyLink()
            .send(Apis.DeleteTopics, 6, { timeoutMs: 1000, topics: [{ name: DOOMED }] }, 2000, ignore, ignore);
      }),
    );
  }

  private tierRestoredTopics(client: ClusterClient): void {
    const { scenario, checker } = this.world;
    const resources = scenario.topics.flatMap(({ name }) => {
      const committed = checker.committed?.configs.of(ConfigResource.topic, name);
      const configs = storageConfigsOf(scenario, name).filter((config) => committed?.has(config.name) === false);
      return configs.length === 0 ? [] : [{ resourceType: ConfigResource.topic, resourceName: name, configs }];
    });
    if (resources.length > 0)
      client.anyLink().send(Apis.IncrementalAlterConfigs, 1, { resources }, 2000, ignore, ignore);
  }

  /** Appends a batch of a fixed size, and creates the topic if it is missing. */
  private write(client: ClusterClient, name: string): void {
    const link = client.link(client.partitionInfo(name, 0)?.leader ?? -1);
    if (this.world.checker.committed?.topics.byName.has(name) !== true) {
      const bounded = [...this.plan.configs, { name: "retention.bytes", value: String(RETENTION_BYTES) }];
      // A single replica would be a majority for its broker's wrong default.
      const configs = name === KEPT ? KEPT_CONFIGS : name === SOLE ? [...bounded, FOR_EVER] : bounded;
      const topics = [
        { name, numPartitions: 1, replicationFactor: name === SOLE ? 1 : this.world.replicationFactor, configs },
      ];
      client.anyLink().send(Apis.CreateTopics, 7, { timeoutMs: 1000, topics }, 2000, ignore, ignore);
    } else if (link === null) client.refresh();
    else {
      const topicData = [
        { name, partitionData: [{ index: 0, records: batchAt(client.ports.clock.wallMs(), this.nextProducerId++) }] },
      ];
      link.send(
        Apis.Produce,
        9,
        { acks: -1, timeoutMs: 1000, topicData },
        2000,
        ({ responses }) => responses[0].partitionResponses[0].errorCode === 0 || client.refresh(),
        () => client.refresh(),
      );
    }
  }

  /** Reads from a random offset for a while. The readers check what they get. */
  private reread(client: ClusterClient): void {
    const { world, random } = this;
    const { topics, transactions } = world.scenario;
    const { name, partitions } = random.pick(topics);
    const readers: [string, PartitionReader | CommittedReader][] = [
      [name, new PartitionReader(world, client, name, random.below(partitions), "anywhere")],
    ];
    if (transactions !== null)
      readers.push([LEDGER, new CommittedReader(client, world.judge, random.below(transactions.partitions))]);
    for (const [topic, reader] of readers) {
      reader.position = random.below((world.checker.checkerNamed(topic, reader.partition)?.trueHighWatermark ?? 0) + 1);
      reader.poll();
      world.later(REREAD_MS * 1000, () => reader.stop());
    }
  }

  private check(): void {
    this.checker.check();
    const logs = this.checker.logs().filter(({ log }) => log.topic === BOUNDED);
    for (const { nodeId, log, truth } of logs) {
      // A leader counts its uncommitted records too, and may have lost them since.
      const bytes = (truth.highestEnd - log.logStartOffset) * BATCH_BYTES;
      if (log.logStartOffset > 0 && bytes < RETENTION_BYTES)
        truth.fail(44, `node ${nodeId} keeps at most ${bytes} bytes, but retention.bytes is ${RETENTION_BYTES}`);
    }
  }

  private finish(): void {
    this.checker.finish();
    for (const { nodeId, log, truth, isLeader } of this.checker.logs()) {
      const bytes = (log.appendEndOffset - log.logStartOffset) * BATCH_BYTES;
      if (isLeader && log.topic === BOUNDED && bytes > 3 * RETENTION_BYTES && !this.checker.isRecent(truth))
        truth.fail(45, `after healing, node ${nodeId} keeps ${bytes} bytes, but retention.bytes is ${RETENTION_BYTES}`);
    }
    for (const { id } of this.world.nodes) {
      const stats = this.checker.tiersOf(id)?.parts.context.stats;
      if (stats?.fetchedBytes) this.world.count("remote records read");
      if (stats?.deletedSegments) this.world.count("remote segments deleted");
    }
  }
}

function ignore(): void {}

function batchAt(timestamp: number, producerId: number): Uint8Array {
  const values = [`tiered ${producerId}`.padEnd(VALUE_BYTES, ".")];
  return writeBatch({ timestamp, producerId, producerEpoch: 0, baseSequence: 0, values });
}

const BATCH_BYTES = batchAt(0, 0).length;
