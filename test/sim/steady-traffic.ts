import assert from "node:assert/strict";
import { SeededRandom } from "../../src/core/base/random.js";
import { Apis } from "../../src/core/protocol/apis.js";
import { ErrorCode } from "../../src/core/protocol/errors.js";
import { type BatchOptions, buildBatch } from "../../src/core/protocol/records/builder.js";
import type { SimDisk } from "../../src/sim/disk/sim-disk.js";
import { WorldEvent } from "../../src/sim/kernel/simulation.js";
import { SIM_CODECS } from "../../src/sim/ports.js";
import { SimulatedCluster } from "./simulated-cluster.js";

/** A network volume, which serves syncs side by side. */
export interface Volume {
  readonly syncMs: number;
  readonly syncsPerSecond: number;
}

interface Producer {
  readonly producerId: number;
  readonly producerEpoch: number;
}

export const TOPIC = "t";
const PARTITIONS = 12;
const CONNECTIONS = 8;
const ONE_WAY_US = 100;
const LIMIT_MS = 200_000;

/** Three durable brokers on separate machines, with infinitely fast processors and 0.2 ms for a round trip. */
export class SteadyTraffic extends SimulatedCluster {
  /** Number of writes that were rejected because the producer's previous transaction had not ended. */
  stalls = 0;
  private readonly random = new SeededRandom(1);

  constructor(volume: Volume, properties: Readonly<Record<string, string>> = {}) {
    const durable = { "holdfast.ack.after": "fsync", "min.insync.replicas": "2" };
    super({ properties: { ...durable, "transaction.state.log.num.partitions": "6", ...properties } });
    Object.assign(this.network.behaviour, { latencyMinUs: ONE_WAY_US, latencySpreadUs: 0 });
    for (const id of this.ids) this.attach(this.disk(id), volume);
    this.startAll();
    this.untilReady();
    const topics = [{ name: TOPIC, numPartitions: PARTITIONS, replicationFactor: 3 }];
    assert.equal(this.request(1, Apis.CreateTopics, 7, { topics, timeoutMs: 9000 }).topics[0].errorCode, 0);
    this.run(500);
    this.records(200, 200);
  }

  private attach(disk: SimDisk, { syncMs, syncsPerSecond }: Volume): void {
    const usualUs = disk.delayUs.bind(disk);
    let freeAtUs = 0;
    disk.delayUs = (typicalUs, operation, path): number => {
      if (operation !== "sync" || disk.behaviour.gray !== undefined) return usualUs(typicalUs, operation, path);
      const { nowUs } = this.simulation;
      const queuedUs = Math.max(0, freeAtUs - nowUs);
      freeAtUs = nowUs + queuedUs + 1e6 / syncsPerSecond;
      return Math.ceil(queuedUs + 1000 * syncMs * (0.9 + 0.2 * this.random.fraction()));
    };
  }

  /** Sends records at random times. Returns how long each waited for its acknowledgement, in ms. */
  records(perSecond: number, count: number): number[] {
    const times: number[] = [];
    const send = (sent: number): void => {
      const sentMs = this.nowMs;
      this.produce(`p${sent % CONNECTIONS}`, null, () => times.push(this.nowMs - sentMs));
      const pauseUs = Math.ceil((-Math.log(1 - this.random.fraction()) * 1e6) / perSecond);
      if (sent < count) this.simulation.schedule(new WorldEvent(() => send(sent + 1)), pauseUs);
    };
    send(1);
    this.until(() => times.length === count, LIMIT_MS, "all records are acknowledged");
    return times;
  }

  /** Lets each producer commit `count` transactions of one record, back to back. Returns their durations, in ms. */
  transactions(producers: number, count: number): number[] {
    const times: number[] = [];
    const commit = (transactionalId: string, coordinator: number, producer: Producer, left: number): void => {
      const beganMs = this.nowMs;
      const { producerId, producerEpoch } = producer;
      const onEnded = (next: Producer & { readonly errorCode: number }): void => {
        assert.equal(next.errorCode, ErrorCode.NONE);
        times.push(this.nowMs - beganMs);
        if (left > 1) commit(transactionalId, coordinator, next, left - 1);
      };
      const end = { transactionalId, producerId, producerEpoch, committed: true };
      this.produce(transactionalId, producer, () =>
        this.call(coordinator, Apis.EndTxn, 5, end, onEnded, transactionalId),
      );
    };
    const started = Array.from({ length: producers }, (_, at) => this.initialize(`x${at}`));
    for (const [at, { coordinator, producer }] of started.entries()) commit(`x${at}`, coordinator, producer, count);
    this.until(() => times.length === producers * count, LIMIT_MS, "all transactions are committed");
    return times;
  }

  private initialize(transactionalId: string): { coordinator: number; producer: Producer } {
    const find = (): number => this.request(1, Apis.FindCoordinator, 3, { key: transactionalId, keyType: 1 }).nodeId;
    this.until(() => find() > 0, 9000, "a coordinator is found");
    const coordinator = find();
    const request = { transactionalId, transactionTimeoutMs: 60_000 };
    let producer: Producer = { producerId: -1, producerEpoch: -1 };
    const hasId = (): boolean => {
      producer = this.request(coordinator, Apis.InitProducerId, 5, request);
      return producer.producerId >= 0;
    };
    this.until(hasId, 9000, "the producer has an id");
    return { coordinator, producer };
  }

  /** Writes a record to a random partition. With a `producer`, the client's id is its transactional id. */
  private produce(clientId: string, producer: Producer | null, done: () => void): void {
    const index = this.random.below(PARTITIONS);
    const { image } = this.node(this.running()[0]);
    const leader = image?.topics.byName.get(TOPIC)?.partitions[index].leader as number;
    const timestamp = this.disk(1).nowMs();
    const options: BatchOptions =
      producer === null ? { timestamp } : { ...producer, timestamp, baseSequence: 0, isTransactional: true };
    const records = buildBatch(options, [{ key: null, value: new Uint8Array(100) }], SIM_CODECS);
    const topicData = [{ name: TOPIC, partitionData: [{ index, records }] }];
    const request = { transactionalId: producer === null ? null : clientId, acks: -1, timeoutMs: 9000, topicData };
    const onResult = (errorCode: number): void => {
      if (errorCode === ErrorCode.NONE) done();
      else {
        assert.equal(errorCode, ErrorCode.CONCURRENT_TRANSACTIONS);
        this.stalls++;
        this.produce(clientId, producer, done);
      }
    };
    this.call(
      leader,
      Apis.Produce,
      12,
      request,
      ({ responses }) => onResult(responses[0].partitionResponses[0].errorCode),
      clientId,
    );
  }
}

/** Returns the value below which `share` of the times lie. */
export function percentile(times: readonly number[], share: number): number {
  return times.toSorted((a, b) => a - b)[Math.floor(share * times.length)];
}
