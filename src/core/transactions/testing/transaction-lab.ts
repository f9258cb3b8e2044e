import { EventFeed } from "../../base/events.ts";
import { PersistentMap } from "../../base/persistent-map.ts";
import { brokerConfigOf } from "../../config/testing/broker-config.ts";
import { resultOf } from "../../coordinator/coordinator-result.ts";
import { TestCoordinatorLogs } from "../../coordinator/testing/coordinator-logs.ts";
import { TRANSACTION_COORDINATOR } from "../../metadata/coordinator-types.ts";
import { MetadataDelta } from "../../metadata/delta.ts";
import {
  emptyImage,
  type MetadataImage,
  type PartitionImage,
  RECOVERED,
  type TopicImage,
} from "../../metadata/image.ts";
import { errorName } from "../../protocol/errors.ts";
import { BrokerLinks } from "../broker-links.ts";
import type { Marker } from "../ending.ts";
import { type PartitionSets, type TransactionFields, transactionRecord } from "../transaction.ts";
import { TransactionCoordinator, type TransactionResponse } from "../transaction-coordinator.ts";

const ID = "transfers";

/** Describes a marker that reached a partition, for example as `commit 1000/0 orders-0 by 1`. */
function describeMarker(
  { producerId, producerEpoch, commit, coordinatorEpoch }: Marker,
  topic: string,
  partition: number,
) {
  return `${commit ? "commit" : "abort"} ${producerId}/${producerEpoch} ${topic}-${partition} by ${coordinatorEpoch}`;
}

/**
 * A transaction coordinator for tests. Its broker leads the only partition of `__transaction_state`
 * and all partitions that transactions write to.
 */
export class TransactionLab {
  readonly logs = new TestCoordinatorLogs(TRANSACTION_COORDINATOR.topic);
  readonly markers: string[] = [];
  readonly events = new EventFeed();
  /** Error code that partitions return for markers; null if they do not respond. */
  markerError: number | null = 0;
  /** Responses held back while `markerError` was null. */
  readonly heldResponses: (() => void)[] = [];
  nextProducerId = 1000;
  epoch = 0;
  coordinator: TransactionCoordinator;
  private image: MetadataImage;

  constructor(level = 2) {
    const topics = [
      buildTopicImage(TRANSACTION_COORDINATOR.topic, [1]),
      buildTopicImage("orders", [1, 1, 1]),
      buildTopicImage("payments", [1]),
    ];
    const finalized = new Map(level > 0 ? [["transaction.version", level]] : []);
    this.image = {
      ...emptyImage(),
      features: { metadataVersion: 30, kraftVersion: 0, finalized },
      topics: buildTopicsImage(topics),
    };
    this.coordinator = this.start();
    this.lead();
  }

  start(): TransactionCoordinator {
    const config = brokerConfigOf({ "transaction.state.log.num.partitions": "1" });
    const { ports } = this.logs;
    const options = { clientId: "1", listener: "PLAINTEXT", requestTimeoutMs: 1000 };
    const coordinator = new TransactionCoordinator(ports, config, {
      logs: this.logs,
      links: new BrokerLinks(ports, options),
      writer: {
        write: (marker, topic, partition, reply) => {
          this.markers.push(describeMarker(marker, topic, partition));
          const { markerError } = this;
          if (markerError === null) this.heldResponses.push(() => reply(this.markerError ?? 0));
          else reply(markerError);
        },
      },
      producerIds: (receive) => receive(this.nextProducerId++),
      events: this.events,
    });
    coordinator.start(this.image);
    return coordinator;
  }

  lead(): void {
    this.logs.lead(0, ++this.epoch);
  }

  /**
   * Makes the broker lose leadership of its `__transaction_state` partition and regain it in a new
   * epoch.
   */
  loseAndRegainPartition(): void {
    this.logs.resign(0);
    this.lead();
  }

  /** Moves the `__transaction_state` partition, with its log, to another broker. */
  moveCoordinator(): void {
    this.logs.resign(0);
    this.coordinator.stop();
    this.coordinator = this.start();
    this.lead();
  }

  /** Sets the leader of each partition of a topic; −1 for none. An empty list deletes the topic. */
  setLeaders(topic: string, leaders: readonly number[]): void {
    const others = [...this.image.topics.byName.values()].filter(({ name }) => name !== topic);
    const topics = leaders.length === 0 ? others : [...others, buildTopicImage(topic, leaders)];
    this.image = { ...this.image, topics: buildTopicsImage(topics) };
    this.coordinator.onMetadata(new MetadataDelta(this.image), this.image);
  }

  /** Sets the finalized level of `transaction.version`. */
  setLevel(level: number): void {
    const finalized = new Map(level > 0 ? [["transaction.version", level]] : []);
    this.image = { ...this.image, features: { ...this.image.features, finalized } };
    this.coordinator.onMetadata(new MetadataDelta(this.image), this.image);
  }

  /**
   * Sends InitProducerId. The reply's value is an id and epoch such as `1000/0`, an error name, or
   * undefined while the response is pending.
   */
  init(request: { producerId?: number; epoch?: number; timeoutMs?: number } = {}): Reply {
    const reply = new Reply();
    const { producerId = -1, epoch = -1, timeoutMs = 60_000 } = request;
    this.coordinator.initProducerId(ID, { producerId, producerEpoch: epoch, timeoutMs }, (response) => {
      reply.value = response.errorCode === 0 ? formatIdentity(response) : errorName(response.errorCode);
    });
    this.logs.settle();
    return reply;
  }

  add(producer: string, partitions: Readonly<Record<string, readonly number[]>>, isV2 = false): Reply {
    const reply = new Reply();
    const partitionSets: PartitionSets = new Map(
      Object.entries(partitions).map(([topic, ids]) => [topic, new Set(ids)]),
    );
    this.coordinator.addPartitions(ID, identity(producer), partitionSets, isV2, (errorCode) => {
      reply.value = errorName(errorCode);
    });
    this.logs.settle();
    return reply;
  }

  verify(producer: string, topic: string, partition: number): Reply {
    const reply = new Reply();
    this.coordinator.verifyPartitions(ID, identity(producer), (errorOf) => {
      reply.value = errorName(errorOf(topic, partition));
    });
    this.logs.settle();
    return reply;
  }

  /** Sends EndTxn. With `isV2` (version 5 or later), the reply is the next id and epoch. */
  end(producer: string, outcome: "commit" | "abort", isV2 = false): Reply {
    const reply = new Reply();
    const request = { ...identity(producer), isCommit: outcome === "commit", isV2 };
    this.coordinator.endTransaction(ID, request, (response) => {
      const hasProducerId = response.errorCode === 0 && response.producerId >= 0;
      reply.value = hasProducerId ? formatIdentity(response) : errorName(response.errorCode);
    });
    this.logs.settle();
    return reply;
  }

  /** Sets the producer epoch of the transactional id, as if there had been many transactions. */
  setEpoch(producerEpoch: number): void {
    this.init();
    this.coordinator.write(ID, {
      decide: (shard) => {
        const fields = shard.transactions.get(ID)?.fields as TransactionFields;
        return resultOf([transactionRecord(ID, { ...fields, producerEpoch }, this.coordinator.level)]);
      },
      onCommitted: () => {},
      onFailed: () => {},
    });
    this.logs.settle();
  }

  get state(): string {
    const shard = this.coordinator.shardOf(ID);
    if (typeof shard === "number") return errorName(shard);
    const fields = shard.transactions.get(ID)?.fields;
    return fields === undefined ? "none" : `${fields.state} ${fields.producerId}/${fields.producerEpoch}`;
  }
}

class Reply {
  value: string | undefined = undefined;
}

function formatIdentity({ producerId, producerEpoch }: TransactionResponse): string {
  return `${producerId}/${producerEpoch}`;
}

function identity(producer: string): { producerId: number; producerEpoch: number } {
  const [producerId, producerEpoch] = producer.split("/").map(Number);
  return { producerId, producerEpoch };
}

function buildTopicsImage(topics: readonly TopicImage[]): MetadataImage["topics"] {
  let byName = PersistentMap.empty<string, TopicImage>();
  let byId = PersistentMap.empty<string, TopicImage>();
  for (const topic of topics) {
    byName = byName.set(topic.name, topic);
    byId = byId.set(topic.id, topic);
  }
  return { byName, byId };
}

function buildTopicImage(name: string, leaders: readonly number[]): TopicImage {
  const partitions = leaders.map(
    (leader, index): PartitionImage => ({
      index,
      replicas: [1],
      directories: [],
      isr: [1],
      elr: [],
      lastKnownElr: [],
      removingReplicas: [],
      addingReplicas: [],
      leader,
      leaderRecoveryState: RECOVERED,
      leaderEpoch: 0,
      partitionEpoch: 0,
    }),
  );
  return { name, id: name.padEnd(22, "A").slice(0, 22), partitions };
}
