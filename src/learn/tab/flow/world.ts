import type { BrokerEvent } from "../../../core/base/events.ts";
import { Consumer } from "../../../sim/clients/consumer.ts";
import { PartitionWriter } from "../../../sim/clients/producer.ts";
import { SetupClient } from "../../../sim/clients/setup-client.ts";
import type { SimProcess } from "../../../sim/kernel/process.ts";
import type { SimNode } from "../../../sim/sim-node.ts";
import {
  type Action,
  brokersAt,
  CONSUMERS,
  FIRST_CONSUMERS,
  MAX_TICKS,
  type Move,
  type Run,
  TICK_MS,
} from "../../flow/run.ts";
import {
  COPY_TICKS,
  FLIGHT_TICKS,
  type FlowView,
  type Loss,
  type PartitionView,
  type ReplicaView,
} from "../../flow/view.ts";
import { FlowCluster } from "./cluster.ts";
import { Ledger, type Message, TOPIC, tailOf } from "./ledger.ts";
import { ObservedPartition } from "./partition.ts";

/** Time that a slow consumer needs for a message, in ms. */
const SLOW_MS = 2_000;
const START_US = 1_000_000;
/** Ticks before tick 0, in which the group forms and the logs get their first messages. */
const WARM_UP_TICKS = 50;

/** A cluster with a producer and a consumer group. Its `Run` determines every event. */
export class FlowWorld {
  private readonly start: Pick<Run, "seed" | "settings">;
  private readonly actions: Action[] = [];
  private readonly cluster: FlowCluster;
  private readonly ledger: Ledger;
  private readonly partitions: readonly ObservedPartition[];
  private readonly producer: SimProcess;
  private readonly admin: SetupClient;
  private readonly writers: readonly PartitionWriter<Message>[];
  private readonly consumers = new Map<string, { readonly process: SimProcess; readonly member: Consumer }>();
  /** Names of the consumers that have ever run. */
  private readonly joined = new Set<string>();
  private readonly wiped = new Set<number>();

  /** Starts the cluster, and plays the run up to its tick. */
  constructor({ seed, settings, actions, tick }: Run) {
    this.start = { seed, settings };
    this.ledger = new Ledger(settings.partitions);
    this.partitions = this.ledger.deliveries.map((_, index) => new ObservedPartition(index));
    const cluster = new FlowCluster(seed, settings, (node, event) => this.onEvent(node, event));
    this.cluster = cluster;
    this.producer = cluster.startClient("producer");
    this.admin = new SetupClient(cluster.simulation, this.producer, cluster.connect(this.producer).links[0]);
    cluster.startAll();
    cluster.simulation.runUntil(START_US);
    this.createTopic();
    const options = {
      topic: TOPIC,
      acks: settings.acks,
      producerId: this.admin.newProducerId(),
      onAcknowledged: this.ledger.onAcknowledged.bind(this.ledger),
    };
    this.writers = this.partitions.map(
      ({ index }) => new PartitionWriter(cluster.connect(this.producer), { ...options, partition: index }),
    );
    for (const name of CONSUMERS.slice(0, FIRST_CONSUMERS)) this.revive(name);
    for (const action of actions) {
      this.advance(action.tick - this.tick);
      this.play(action);
    }
    this.advance(tick - this.tick);
  }

  get tick(): number {
    return this.ledger.tick - WARM_UP_TICKS;
  }

  advance(ticks: number): void {
    const { simulation, brokers } = this.cluster;
    for (const end = Math.min(this.tick + ticks, MAX_TICKS); this.tick < end;) {
      const message = this.ledger.nextTick();
      if (message !== undefined) this.writers[message.partition].queue.push(message);
      for (const writer of this.writers) simulation.runAs(this.producer, () => writer.poll());
      for (const { process, member } of this.consumers.values()) simulation.runAs(process, () => member.poll());
      simulation.runUntil(simulation.nowUs + TICK_MS * 1000);
      for (const partition of this.partitions)
        for (const id of partition.replicas) partition.readDisk(brokers[id - 1], this.ledger);
    }
  }

  play({ verb, target }: Move): void {
    const { cluster } = this;
    this.actions.push({ tick: this.tick, verb, target });
    if (verb === "revive") this.revive(target);
    else if (verb === "crash") this.crash(target);
    else if (verb === "slow" || verb === "hurry") this.pace(target, verb === "slow" ? SLOW_MS : 0);
    else if (verb === "replicate") this.admin.reassign(TOPIC, this.diagonal(Number(target)));
    else {
      for (const id of brokersAt(target, this.start.settings)) {
        const node = cluster.brokers[id - 1];
        if (verb === "kill") cluster.stopNode(node, "killed", false);
        else if (verb === "start") cluster.startNode(node);
        else if (verb === "wipe") this.wipe(node);
        else cluster.setCutOff(id, verb === "cut");
      }
    }
  }

  view(): FlowView {
    const { cluster, ledger } = this;
    const losses = [...ledger.messages.values()].flatMap(
      (message) => this.partitions[message.partition].lossOf(message, this.wiped) ?? [],
    );
    return {
      run: { ...this.start, actions: [...this.actions], tick: this.tick },
      hash: cluster.simulation.trace.hex().slice(0, 8),
      brokers: cluster.brokers.map(({ id, running }) => ({ id, isUp: running, isCutOff: cluster.cutOff.has(id) })),
      partitions: this.partitions.map((partition) => this.partitionView(partition, losses)),
      consumers: Array.from(this.joined, (name) => ({
        name,
        isUp: this.consumers.has(name),
        isSlow: this.consumers.get(name)?.member.processingMs === SLOW_MS,
      })),
      counts: { ...ledger.counts, lost: losses.length },
      keys: ledger.keyTails(),
      overtaken: ledger.overtaken,
      loss: losses.at(-1) ?? null,
    };
  }

  private partitionView(observed: ObservedPartition, losses: readonly Loss[]): PartitionView {
    const { index, leader, replicas, committed } = observed;
    const uncommitted = [...this.ledger.messages.values()].filter(
      (each) =>
        each.partition === index &&
        (each.acknowledged?.offset ?? -1) >= committed &&
        observed.lossOf(each, this.wiped) === null,
    );
    const { keys, upcoming, deliveries, tick } = this.ledger;
    const read = deliveries[index];
    const departed = read.findLastIndex((each) => each.tick <= tick - COPY_TICKS) + 1;
    const arrived = read.findLastIndex((each) => each.tick <= tick - COPY_TICKS - FLIGHT_TICKS) + 1;
    const [consumer = ""] = [...this.consumers].find(([, { member }]) => member.owned.has(index)) ?? [];
    return {
      keys: keys.flatMap(({ letter, partition }) => (partition === index ? [letter] : [])).sort(),
      leader: this.cluster.brokers[leader - 1]?.running ? leader : -1,
      replicas: replicas.map((broker) => this.replicaView(observed, broker, losses)),
      waiting: this.writers[index].queue.length,
      consumer,
      committed,
      lag: uncommitted.length,
      unread: uncommitted.filter(({ isRead }) => !isRead).length,
      read: tailOf(read, undefined, arrived),
      inbound: upcoming.flatMap(({ name, partition }) => (partition === index ? [name] : [])),
      outbound: [...new Set(tailOf(read.slice(arrived, departed)).last)],
    };
  }

  private replicaView({ leader, isr, logs }: ObservedPartition, broker: number, losses: readonly Loss[]): ReplicaView {
    const { brokers, cutOff } = this.cluster;
    const { messages = [], ticks = [] } = logs.get(broker) ?? {};
    const isFetching = broker !== leader && [broker, leader].every((id) => brokers[id - 1]?.running && !cutOff.has(id));
    const arrived = ticks.findLastIndex((tick) => !isFetching || tick <= this.ledger.tick - COPY_TICKS) + 1;
    return {
      broker,
      isInSync: isr.includes(broker),
      log: tailOf(messages, undefined, arrived),
      copying: isFetching ? [...new Set(tailOf(messages.slice(arrived)).last)] : null,
      lost: losses.flatMap(({ message, offset }) => (messages[offset]?.name === message ? message : [])),
    };
  }

  private onEvent(node: SimNode, event: BrokerEvent): void {
    if (event.topic !== TOPIC || event.partition === undefined) return;
    const partition = this.partitions[event.partition];
    if (node === this.cluster.controller) partition.onControllerEvent(event);
    else if (event.kind === "truncated") partition.onTruncated(node.id);
  }

  private createTopic(): void {
    const { partitions, replicas, minInsync, racks } = this.start.settings;
    // With racks, the controller places the replicas. Otherwise, the leaders form a diagonal in the picture.
    const placement = racks > 0 ? { numPartitions: partitions, replicationFactor: replicas } : this.diagonal(replicas);
    const placed = this.admin.createTopic(TOPIC, placement, minInsync);
    for (const partition of this.partitions) partition.replicas = placed[partition.index];
  }

  private diagonal(replicas: number): number[][] {
    const { brokers } = this.start.settings;
    return this.partitions.map(({ index }) => Array.from({ length: replicas }, (_, i) => ((index + i) % brokers) + 1));
  }

  private wipe(node: SimNode): void {
    this.cluster.wipeNode(node, "wiped");
    this.wiped.add(node.id);
    for (const partition of this.partitions) {
      partition.logs.delete(node.id);
      // Until the controller notices, the empty log would count as the leader's.
      if (partition.leader === node.id) partition.leader = -1;
    }
  }

  private revive(name: string): void {
    if (this.consumers.has(name)) return;
    const process = this.cluster.startClient(name);
    const onRead = (value: string): void => this.ledger.onRead(value);
    const onCommitted = (partition: number, offset: number): void => {
      this.partitions[partition].committed = offset;
    };
    const options = { group: "shipping", topic: TOPIC, partitionCount: this.partitions.length, onRead, onCommitted };
    const member = new Consumer(`${name}-${process.id}`, options, () => this.cluster.connect(process));
    this.consumers.set(name, { process, member });
    this.joined.add(name);
  }

  private pace(name: string, processingMs: number): void {
    const consumer = this.consumers.get(name);
    if (consumer !== undefined) consumer.member.processingMs = processingMs;
  }

  private crash(name: string): void {
    const consumer = this.consumers.get(name);
    if (consumer !== undefined) this.cluster.simulation.killProcess(consumer.process, false);
    this.consumers.delete(name);
  }
}
