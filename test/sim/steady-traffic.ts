import assert from "node:assert/strict";
import { SeededRandom } from "../../src/core/base/random.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import type { SimDisk } from "../../src/sim/disk/sim-disk.ts";
import { WorldEvent } from "../../src/sim/kernel/simulation.ts";
import { StoryCluster } from "./story/cluster.ts";
import { coordinatorOf, TRANSACTIONAL } from "./story/transactions.ts";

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
export class SteadyTraffic {
  readonly cluster: StoryCluster;
  /** Number of writes that were rejected because the producer's previous transaction had not ended. */
  stalls = 0;
  private readonly random = new SeededRandom(1);

  constructor(volume: Volume, properties: Readonly<Record<string, string>> = {}) {
    const cluster = new StoryCluster({ properties: { "transaction.state.log.num.partitions": "6", ...properties } });
    this.cluster = cluster;
    Object.assign(cluster.network.behaviour, { latencyMinUs: ONE_WAY_US, latencySpreadUs: 0 });
    for (const id of cluster.ids) this.attach(cluster.disk(id), volume);
    cluster.boot().createTopic(TOPIC, { partitions: PARTITIONS });
    cluster.run(500);
    this.records(200, 200);
  }

  private attach(disk: SimDisk, { syncMs, syncsPerSecond }: Volume): void {
    const usualUs = disk.delayUs.bind(disk);
    let freeAtUs = 0;
    disk.delayUs = (typicalUs, operation, path): number => {
      if (operation !== "sync" || disk.behaviour.gray !== undefined) return usualUs(typicalUs, operation, path);
      const { nowUs } = this.cluster.simulation;
      const queuedUs = Math.max(0, freeAtUs - nowUs);
      freeAtUs = nowUs + queuedUs + 1e6 / syncsPerSecond;
      return Math.ceil(queuedUs + 1000 * syncMs * (0.9 + 0.2 * this.random.fraction()));
    };
  }

  /** Sends records at random times. Returns how long each waited for its acknowledgement, in ms. */
  records(perSecond: number, count: number): number[] {
    const times: number[] = [];
    const send = (sent: number): void => {
      const sentMs = this.cluster.nowMs;
      this.produce(`p${sent % CONNECTIONS}`, null, () => times.push(this.cluster.nowMs - sentMs));
      const pauseUs = Math.ceil((-Math.log(1 - this.random.fraction()) * 1e6) / perSecond);
      if (sent < count) this.cluster.simulation.schedule(new WorldEvent(() => send(sent + 1)), pauseUs);
    };
    send(1);
    this.cluster.until(() => times.length === count, LIMIT_MS, "all records are acknowledged");
    return times;
  }

  /** Lets each producer commit `count` transactions of one record, back to back. Returns their durations, in ms. */
  transactions(producers: number, count: number): number[] {
    const times: number[] = [];
    const commit = (transactionalId: string, coordinator: number, producer: Producer, left: number): void => {
      const beganMs = this.cluster.nowMs;
      const { producerId, producerEpoch } = producer;
      const onEnded = (next: Producer & { readonly errorCode: number }): void => {
        assert.equal(next.errorCode, ErrorCode.NONE);
        times.push(this.cluster.nowMs - beganMs);
        if (left > 1) commit(transactionalId, coordinator, next, left - 1);
      };
      const end = { transactionalId, producerId, producerEpoch, committed: true };
      this.produce(transactionalId, producer, () =>
        this.cluster.call(coordinator, Apis.EndTxn, 5, end, onEnded, transactionalId),
      );
    };
    const started = Array.from({ length: producers }, (_, at) => this.initialize(`x${at}`));
    for (const [at, { coordinator, producer }] of started.entries()) commit(`x${at}`, coordinator, producer, count);
    this.cluster.until(() => times.length === producers * count, LIMIT_MS, "all transactions are committed");
    return times;
  }

  private initialize(transactionalId: string): { coordinator: number; producer: Producer } {
    const coordinator = coordinatorOf(this.cluster, transactionalId, TRANSACTIONAL);
    const request = { transactionalId, transactionTimeoutMs: 60_000 };
    let producer: Producer = { producerId: -1, producerEpoch: -1 };
    const hasId = (): boolean => {
      producer = this.cluster.request(coordinator, Apis.InitProducerId, 5, request);
      return producer.producerId >= 0;
    };
    this.cluster.until(hasId, 9000, "the producer has an id");
    return { coordinator, producer };
  }

  /** Writes a record to a random partition. With a `producer`, the client's id is its transactional id. */
  private produce(clientId: string, producer: Producer | null, done: () => void): void {
    const transaction = producer && { ...producer, transactionalId: clientId, baseSequence: 0 };
    const options = { partition: this.random.below(PARTITIONS), timestamp: this.cluster.disk(1).nowMs(), clientId };
    const request = { ...options, ...transaction, version: 12, timeoutMs: 9000 };
    this.cluster.beginWrite(new Uint8Array(100), request, ({ errorCode }) => {
      if (errorCode === ErrorCode.NONE) done();
      else {
        assert.equal(errorCode, ErrorCode.CONCURRENT_TRANSACTIONS);
        this.stalls++;
        this.produce(clientId, producer, done);
      }
    });
  }
}

/** Returns the value below which `share` of the times lie. */
export function percentile(times: readonly number[], share: number): number {
  return times.toSorted((a, b) => a - b)[Math.floor(share * times.length)];
}
