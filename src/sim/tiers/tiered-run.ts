import { SeededRandom } from "../../core/base/random.js";
import { Apis } from "../../core/protocol/apis.js";
import { buildBatch } from "../../core/protocol/records/builder.js";
import { SIM_CODECS } from "../ports.js";
import type { StoreFault, TierPlan } from "../scenario.js";
import { type ClusterClient, clientFor } from "../workload/client.js";
import { CommittedReader } from "../workload/committed-reader.js";
import { PartitionReader } from "../workload/consumer.js";
import { LEDGER } from "../workload/ledger.js";
import type { World } from "../world.js";
import { SimStore } from "./sim-store.js";
import { TierChecker } from "./tier-checker.js";

/** A topic with `retention.bytes`, and one that is deleted during the run. */
const BOUNDED = "bounded";
const DOOMED = "doomed";
const RETENTION_BYTES = 20_000;
const VALUE_BYTES = 800;
const CHECK_MS = 250;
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
  /** Number of changes to the store after which their broker is killed; 0 if none is. */
  private killCountdown = 0;
  /** Each batch has a producer of its own, so a replica can learn it only from that batch or a snapshot. */
  private nextProducerId = 1_000_000;

  constructor(world: World, plan: TierPlan) {
    const { simulation, scenario } = world;
    this.world = world;
    this.plan = plan;
    this.random = new SeededRandom(scenario.seed + 20_000_003).fork();
    this.store = new SimStore(simulation, this.random.fork());
    this.checker = new TierChecker(world, this.store);
    this.store.onChange = (nodeId, uploaded) => {
      this.checker.onChange(nodeId, uploaded);
      if (this.killCountdown === 0 || --this.killCountdown > 0) return;
      const kill = { atMs: Math.floor(this.nowMs), kind: "crash", target: "node", node: nodeId - 1 } as const;
      if (this.nowMs < scenario.chaosToMs - 100)
        world.later(this.random.below(10_000), () => world.faults.apply({ ...kill, durationMs: 500, a: 0, b: 0 }, 0));
    };
    for (const fault of plan.faults) this.schedule(fault);
    this.every(CHECK_MS, scenario.endMs, () => this.check());
    world.later(scenario.endMs * 1000 - 1, () => this.finish());
    world.later(1_000_000, () => this.startClients());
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

  private schedule({ atMs, kind, durationMs }: StoreFault): void {
    const { world, store } = this;
    const set = (isOn: boolean) => (): void => {
      if (isOn) world.count(`fault: store ${kind}`);
      world.note(`FAULT store ${kind} ${isOn ? "begins" : "ends"}`);
      if (kind === "slow") store.latencyMs = isOn ? 1500 : 5;
      else if (kind === "failing") store.failureRate = isOn ? 0.3 : 0;
      else if (kind === "down") store.isDown = isOn;
      else this.killCountdown = isOn ? this.random.between(1, 6) : 0;
    };
    world.later(atMs * 1000, set(true));
    world.later(Math.min(atMs + durationMs, world.scenario.chaosToMs) * 1000, set(false));
  }

  private startClients(): void {
    const { world, random } = this;
    const { simulation, scenario } = world;
    const process = simulation.startProcess(world.clientMachines[0], "tiers");
    const writer = clientFor(world, process, "tier-writer", [BOUNDED, DOOMED]);
    const reader = clientFor(world, process, "tier-reader", [LEDGER, ...scenario.topics.map(({ name }) => name)]);
    const deleteAtMs = random.between(15_000, scenario.chaosToMs);
    this.every(300, scenario.endMs - QUIET_MS, () =>
      simulation.runAs(process, () => {
        this.write(writer, BOUNDED);
        if (this.nowMs < deleteAtMs) this.write(writer, DOOMED);
      }),
    );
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

  /** Appends a batch of a fixed size, and creates the topic if it is missing. */
  private write(client: ClusterClient, name: string): void {
    const link = client.link(client.partitionInfo(name, 0)?.leader ?? -1);
    if (this.world.checker.committed?.topics.byName.has(name) !== true) {
      const configs = [...this.plan.configs, { name: "retention.bytes", value: String(RETENTION_BYTES) }];
      const topics = [{ name, numPartitions: 1, replicationFactor: 3, configs }];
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
    const { history, transactions: ledgers } = world.workload;
    const { name, partitions } = random.pick(topics);
    const readers: [string, PartitionReader | CommittedReader][] = [
      [name, new PartitionReader(world, history, client, name, random.below(partitions), "anywhere")],
    ];
    if (transactions !== null)
      readers.push([LEDGER, new CommittedReader(client, ledgers.ledger, random.below(transactions.partitions))]);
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
  return buildBatch(
    { timestamp, producerId, producerEpoch: 0, baseSequence: 0 },
    [{ key: null, value: new Uint8Array(VALUE_BYTES) }],
    SIM_CODECS,
  );
}

const BATCH_BYTES = batchAt(0, 0).length;
