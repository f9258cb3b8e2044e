import assert from "node:assert/strict";
import { DIRECTORY_LOST } from "../../../src/core/base/uuid.ts";
import { BrokerSessions } from "../../../src/core/metadata/controller/broker-sessions.ts";
import { fenceBrokers } from "../../../src/core/metadata/controller/brokers.ts";
import { incrementalAlterConfigs, SET } from "../../../src/core/metadata/controller/configs.ts";
import { electLeaders, rebalanceLeaders } from "../../../src/core/metadata/controller/elections.ts";
import type { HandlerScope } from "../../../src/core/metadata/controller/handler.ts";
import { UNLIMITED } from "../../../src/core/metadata/controller/mutation-quota.ts";
import type { ReplicaReport } from "../../../src/core/metadata/controller/replica-evidence.ts";
import { ControllerState } from "../../../src/core/metadata/controller/state.ts";
import { HANDLERS, registration, TestCluster, testUuid } from "../../../src/core/metadata/controller.test.support.ts";
import { ConfigResource, configKey, type PartitionImage, RECOVERED } from "../../../src/core/metadata/image.ts";
import { type Api, Apis } from "../../../src/core/protocol/apis.ts";
import type { MetadataRecord } from "../../../src/core/protocol/metadata-records.ts";

export const BROKERS: readonly number[] = [1, 2, 3];

/** A broker's latest heartbeat: none yet, one of Apache Kafka, one without a report, or its report. A broker may also be unregistered. */
export type Evidence =
  "expected" | "never" | "none" | "unregistered" | Omit<ReplicaReport, "topicId" | "partition" | "directoryId">;

export type Request =
  | { readonly kind: "fence"; readonly ids: readonly number[] }
  | { readonly kind: "register"; readonly id: number; readonly knowsEpoch: boolean }
  | { readonly kind: "heartbeat"; readonly id: number; readonly evidence: Evidence }
  | { readonly kind: "assign"; readonly id: number; readonly isLost: boolean }
  | { readonly kind: "alter"; readonly isr: readonly number[]; readonly restarted: readonly number[] }
  | { readonly kind: "configure"; readonly minIsr: number }
  | { readonly kind: "unregister"; readonly id: number }
  | { readonly kind: "rebalance" | "failover" | "elect" | "clear" };

/** A state of the active controller. Equal states are one object, which caches the results of its requests. */
export interface Metadata {
  readonly partition: PartitionImage;
  readonly minIsr: number;
  readonly fenced: readonly number[];
  readonly evidence: readonly Evidence[];
  readonly results: Map<string, Metadata>;
}

const MIN_ISR = "min.insync.replicas";
const TOPIC_ID = testUuid("topic", 1);

/** Runs the product's request handlers on states that the explorer can return to. */
export class ExploredController {
  readonly initial: Metadata;
  private readonly cluster = new TestCluster();
  private readonly states = new Map<string, Metadata>();
  private readonly partitions = new Map<string, PartitionImage>();

  constructor() {
    const other = new TestCluster();
    for (const id of BROKERS) for (const each of [this.cluster, other]) each.join(id);
    other.createTopicWithReplicas("t", [...BROKERS]);
    this.initial = this.intern(other.partition("t"), 2, [], ["none", "none", "none"]);
  }

  /** `rotation` says which replica comes first in the assignment, and so wins a tie. */
  handle(before: Metadata, request: Request, rotation: number): Metadata {
    return cached(before.results, `${rotation}${request.kind}${argumentsOf(request)}`, () => {
      const scope = this.scopeOf({ ...before, partition: rotated(before.partition, rotation) });
      const { state } = scope;
      for (const record of decide(scope, before.partition, request)) state.replay(record, 0);
      const evidence = before.evidence.map((each, at) => evidenceAfter(request, at + 1, each));
      const minIsr = request.kind === "configure" ? request.minIsr : before.minIsr;
      const fenced = BROKERS.filter((id) => !state.isActive(id));
      return this.intern(rotated(state.partition(TOPIC_ID, 0) as PartitionImage, -rotation), minIsr, fenced, evidence);
    });
  }

  private intern(
    image: PartitionImage,
    minIsr: number,
    fenced: readonly number[],
    heartbeats: readonly Evidence[],
  ): Metadata {
    const normal = { ...image, isr: image.isr.toSorted(), partitionEpoch: 0 };
    const partition = cached(this.partitions, JSON.stringify(normal), () => normal);
    // A fenced broker's report is replaced by the heartbeat that unfences it.
    const evidence = heartbeats.map((each, at) =>
      fenced.includes(at + 1) && each !== "never" && each !== "unregistered" ? "expected" : each,
    );
    const create = (): Metadata => ({ partition, minIsr, fenced, evidence, results: new Map() });
    return cached(this.states, JSON.stringify([partition, minIsr, fenced, evidence]), create);
  }

  private scopeOf({ partition, minIsr, fenced, evidence }: Metadata): HandlerScope {
    const { image, options } = this.cluster;
    const ports = this.cluster.ports.asPorts();
    const state = new ControllerState(image);
    const value = { ...partition, topicId: TOPIC_ID, partitionId: 0, eligibleLeaderReplicas: partition.elr };
    state.replay({ kind: "TopicRecord", version: 0, value: { name: "t", topicId: TOPIC_ID } }, 0);
    state.replay({ kind: "PartitionRecord", version: 2, value } as unknown as MetadataRecord, 0);
    state.configs.set(configKey(ConfigResource.topic, "t"), new Map([[MIN_ISR, String(minIsr)]]));
    for (const [id, broker] of state.brokers) {
      state.brokers.set(id, { ...broker, fenced: fenced.includes(id) });
      if (evidence[id - 1] === "unregistered") state.brokers.delete(id);
      else if (evidence[id - 1] === "expected") state.evidence.expect(id);
      else state.evidence.onHeartbeat(id, reportsOf(id, evidence[id - 1]));
    }
    // Without sessions, every wait for a starting broker has timed out, so safety cannot depend on one.
    return { ports, options, state, sessions: new BrokerSessions(ports, 1), nextOffset: () => image.offset + 1 };
  }
}

function evidenceAfter(request: Request, id: number, before: Evidence): Evidence {
  if (request.kind === "failover") return before === "unregistered" ? before : "expected";
  if (!("id" in request) || request.id !== id) return before;
  if (request.kind === "heartbeat") return request.evidence;
  return ({ register: "expected", unregister: "unregistered", assign: before } as const)[request.kind];
}

function decide(scope: HandlerScope, partition: PartitionImage, request: Request): readonly MetadataRecord[] {
  const epochOf = (id: number): number => scope.state.brokers.get(id)?.epoch ?? -1;
  const send = ({ key, maxVersion }: Api, brokerId: number, fields: object): readonly MetadataRecord[] => {
    const body = { brokerId, brokerEpoch: epochOf(brokerId), ...fields };
    const decision = HANDLERS.get(key)?.decide(scope, maxVersion, body as never, UNLIMITED);
    assert.ok(decision !== undefined && "records" in decision);
    assert.equal((decision.response as { errorCode: number }).errorCode, 0);
    return decision.records;
  };
  switch (request.kind) {
    case "failover":
      return [];
    case "configure": {
      const configs = [{ name: MIN_ISR, configOperation: SET, value: String(request.minIsr) }];
      const resources = [{ resourceType: ConfigResource.topic, resourceName: "t", configs }];
      return incrementalAlterConfigs(scope, 1, { resources, validateOnly: false }).records;
    }
    case "clear":
      return [{ kind: "ClearElrRecord", version: 0, value: { topicName: "t" } }];
    case "unregister":
      return send(Apis.UnregisterBroker, request.id, {});
    case "elect":
      return electLeaders(scope, 2, { electionType: 1, topicPartitions: null, timeoutMs: 0 }).records;
    case "rebalance":
      return rebalanceLeaders(scope).records;
    case "fence":
      return fenceBrokers(scope, request.ids, "");
    case "register":
      return send(Apis.BrokerRegistration, request.id, {
        ...registration(request.id),
        incarnationId: testUuid("restarted", request.id),
        previousBrokerEpoch: request.knowsEpoch ? epochOf(request.id) : -1,
      });
    case "heartbeat":
      return send(Apis.BrokerHeartbeat, request.id, {
        currentMetadataOffset: scope.nextOffset(),
        offlineLogDirs: [],
        cordonedLogDirs: null,
        silentBrokers: [],
        replicaReports: reportsOf(request.id, request.evidence),
        timeMs: -1,
      });
    case "assign": {
      const id = request.isLost ? DIRECTORY_LOST : testUuid("directory", request.id);
      const topics = [{ topicId: TOPIC_ID, partitions: [{ partitionIndex: 0 }] }];
      return send(Apis.AssignReplicasToDirs, request.id, { directories: [{ id, topics }] });
    }
    case "alter": {
      const newIsrWithEpochs = request.isr.map((brokerId) => ({
        brokerId,
        brokerEpoch: request.restarted.includes(brokerId) ? 0 : epochOf(brokerId),
      }));
      const partitions = [{ ...partition, partitionIndex: 0, newIsrWithEpochs, leaderRecoveryState: RECOVERED }];
      return send(Apis.AlterPartition, partition.leader, {
        successors: [],
        topics: [{ topicId: TOPIC_ID, partitions }],
      });
    }
  }
}

function rotated(partition: PartitionImage, by: number): PartitionImage {
  const rotate = <T>(items: readonly T[]): T[] => [...items.slice(by), ...items.slice(0, by)];
  return { ...partition, replicas: rotate(partition.replicas), directories: rotate(partition.directories) };
}

/** JSON.stringify would dominate the running time. */
function argumentsOf(request: Request): string {
  switch (request.kind) {
    case "fence":
      return `${request.ids}`;
    case "configure":
      return `${request.minIsr}`;
    case "unregister":
      return `${request.id}`;
    case "register":
      return `${request.id}${request.knowsEpoch}`;
    case "assign":
      return `${request.id}${request.isLost}`;
    case "alter":
      return `${request.isr} ${request.restarted}`;
    case "heartbeat":
      return `${request.id}${typeof request.evidence === "string" ? request.evidence : Object.values(request.evidence)}`;
    default:
      return "";
  }
}

function reportsOf(id: number, evidence: Evidence): ReplicaReport[] | null {
  if (typeof evidence === "string") return evidence === "never" ? null : [];
  return [{ ...evidence, topicId: TOPIC_ID, partition: 0, directoryId: testUuid("directory", id) }];
}

function cached<K, V>(map: Map<K, V>, key: K, create: () => V): V {
  let value = map.get(key);
  if (value === undefined) {
    value = create();
    map.set(key, value);
  }
  return value;
}
