import { Apis } from "../../core/protocol/apis.ts";
import type { ScenarioCluster } from "../scenario-cluster.ts";
import type { BrokerLink, ClusterClient, NoResponse } from "./client.ts";

const PRODUCE_VERSION = 11;
const REQUEST_TIMEOUT_MS = 4000;

/** A batch on its way to a partition's leader. */
export interface OutgoingBatch {
  readonly topic: string;
  readonly partition: number;
  readonly records: Uint8Array;
  onResponse(error: number, offset: number): void;
  onNoResponse(why: NoResponse): void;
}

/**
 * Sends a producer's batches. If the scenario asks for it, the batches of one turn share requests,
 * each with at most one batch per partition, as in Kafka's clients.
 */
export class ProduceRequests {
  private readonly world: ScenarioCluster;
  private readonly client: ClusterClient;
  /** Requests that will be sent at the end of this turn, in order. */
  private waiting: { readonly link: BrokerLink; readonly batches: OutgoingBatch[] }[] = [];

  constructor(world: ScenarioCluster, client: ClusterClient) {
    this.world = world;
    this.client = client;
  }

  add(link: BrokerLink, batch: OutgoingBatch): void {
    if ((this.world.scenario.partitionsPerRequest ?? 1) === 1) {
      this.send(link, [batch]);
      return;
    }
    if (this.waiting.length === 0) this.client.ports.loop.atTurnEnd(this);
    const isOther = ({ topic, partition }: OutgoingBatch): boolean =>
      topic !== batch.topic || partition !== batch.partition;
    const request = this.waiting.find((each) => each.link === link && each.batches.every(isOther));
    if (request === undefined) this.waiting.push({ link, batches: [batch] });
    else request.batches.push(batch);
  }

  onTurnEnd(): void {
    const { waiting } = this;
    this.waiting = [];
    for (const { link, batches } of waiting) this.send(link, batches);
  }

  private send(link: BrokerLink, batches: readonly OutgoingBatch[]): void {
    const { world } = this;
    if (batches.length > 1) world.count("produce to several partitions");
    const topicData = [...new Set(batches.map(({ topic }) => topic))].map((name) => ({
      name,
      partitionData: batches
        .filter(({ topic }) => topic === name)
        .map(({ partition, records }) => ({ index: partition, records: records.slice() })),
    }));
    link.send(
      Apis.Produce,
      PRODUCE_VERSION,
      { acks: -1, timeoutMs: 3000, topicData },
      REQUEST_TIMEOUT_MS,
      ({ throttleTimeMs, responses }) => {
        if (throttleTimeMs > 0) world.count("client throttled");
        for (const batch of batches) {
          const results = responses.find(({ name }) => name === batch.topic)?.partitionResponses;
          const result = results?.find(({ index }) => index === batch.partition);
          if (result === undefined) throw new Error(`a Produce response omits ${batch.topic}-${batch.partition}`);
          batch.onResponse(result.errorCode, result.baseOffset);
        }
      },
      (why) => {
        for (const batch of batches) batch.onNoResponse(why);
      },
    );
  }
}
