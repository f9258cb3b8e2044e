import { EventFeed } from "../base/events.ts";
import { SeededRandom } from "../base/random.ts";
import type { Uuid } from "../base/uuid.ts";
import type { Ports, TimerTask } from "../ports/index.ts";
import { Apis } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/errors.ts";
import type { MetadataRecord } from "../protocol/metadata-records.ts";
import { PlainSecrets } from "../security/plain-secrets.ts";
import { bootstrapRecords } from "./bootstrap.ts";
import { createAcls, deleteAcls } from "./controller/acls.ts";
import { alterPartition } from "./controller/alter-partition.ts";
import { createPartitions } from "./controller/assignments.ts";
import { brokerHeartbeat, unregisterBroker } from "./controller/brokers.ts";
import { alterClientQuotas } from "./controller/client-quotas.ts";
import { alterConfigs, incrementalAlterConfigs } from "./controller/configs.ts";
import { Controller } from "./controller/controller.ts";
import { assignReplicasToDirectories } from "./controller/directories.ts";
import { electLeaders } from "./controller/elections.ts";
import { updateFeatures } from "./controller/features.ts";
import type { ControllerHandler } from "./controller/handler.ts";
import type { ControllerLog, ControllerOptions } from "./controller/options.ts";
import { allocateProducerIds } from "./controller/producer-ids.ts";
import { alterPartitionReassignments, listPartitionReassignments } from "./controller/reassignments.ts";
import { registerBroker, registerController } from "./controller/registration.ts";
import type { ReplicaReport } from "./controller/replica-evidence.ts";
import { alterUserScramCredentials } from "./controller/scram.ts";
import { createTopics, deleteTopics } from "./controller/topics.ts";
import { SUPPORTED_FEATURES } from "./feature-levels.ts";
import { ConfigResource, type MetadataImage, type PartitionImage, type TopicImage } from "./image.ts";
import { MetadataLoader } from "./loader.ts";

/**
 * Support for the tests in this folder: a controller with an in-memory log. The test controls when
 * its records are committed.
 */

const CLUSTER_ID = "4L6g3nShT-eMCtK--X86sw";

/**
 * Ports with a clock that the test advances. Only the ports that the controller uses are
 * implemented.
 */
export class TestPorts {
  nowMs = 1_000_000;
  stalled = 0;
  readonly random: SeededRandom;
  readonly clock = { monotonicMs: () => this.nowMs, wallMs: () => this.nowMs, skippedMs: () => 0 };
  readonly loop = { stalledMs: () => this.stalled, atTurnEnd: () => {} };
  readonly logger = quietLogger();
  private due: TimerTask[] = [];
  /** Timers that fire in the next turn of the event loop, regardless of their delay. */
  readonly timers = {
    schedule: (_delayMs: number, task: TimerTask) => {
      this.due.push(task);
      return { cancel: () => {} };
    },
  };
  readonly secrets = new PlainSecrets(this.timers);

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
  }

  /** Runs one turn of the event loop. Returns the number of timers that fired. */
  turn(): number {
    const { due } = this;
    this.due = [];
    for (const task of due) task.onTimer();
    return due.length;
  }

  asPorts(): Ports {
    return this as unknown as Ports;
  }
}

function quietLogger(): Ports["logger"] {
  const logger: Ports["logger"] = { debug() {}, info() {}, warn() {}, error() {}, child: () => logger };
  return logger;
}

/** An in-memory metadata log. The test controls when batches are committed. */
class TestLog implements ControllerLog {
  readonly batches: { baseOffset: number; epoch: number; records: readonly MetadataRecord[] }[] = [];
  logEndOffset = 0;
  leaderEpoch = 1;
  committedBatches = 0;

  propose(records: readonly MetadataRecord[], epoch: number): number | null {
    if (epoch !== this.leaderEpoch) return null;
    this.batches.push({ baseOffset: this.logEndOffset, epoch, records });
    this.logEndOffset += records.length;
    return this.logEndOffset - 1;
  }

  /** All appended records, whether they are committed or not. */
  get records(): MetadataRecord[] {
    return this.batches.flatMap((batch) => batch.records);
  }

  /** Removes uncommitted records, as if they were lost with the leader. */
  dropUncommitted(): void {
    this.batches.length = this.committedBatches;
    const last = this.batches.at(-1);
    this.logEndOffset = last === undefined ? 0 : last.baseOffset + last.records.length;
  }
}

export interface TestClusterOptions {
  readonly seed?: number;
  readonly minIsr?: number;
  readonly metadataVersion?: number;
  readonly options?: Partial<ControllerOptions>;
}

/** Handlers of the controller's APIs, by API key. */
export const HANDLERS: ReadonlyMap<number, ControllerHandler> = new Map(
  [
    { api: Apis.CreateTopics, decide: createTopics, isSplittable: true },
    { api: Apis.DeleteTopics, decide: deleteTopics, isSplittable: true },
    { api: Apis.CreateAcls, decide: createAcls, isSplittable: true },
    { api: Apis.DeleteAcls, decide: deleteAcls, isSplittable: true },
    { api: Apis.AlterClientQuotas, decide: alterClientQuotas },
    { api: Apis.AlterConfigs, decide: alterConfigs, isSplittable: true },
    { api: Apis.CreatePartitions, decide: createPartitions, isSplittable: true },
    { api: Apis.ElectLeaders, decide: electLeaders, isSplittable: true },
    { api: Apis.IncrementalAlterConfigs, decide: incrementalAlterConfigs, isSplittable: true },
    { api: Apis.AlterPartitionReassignments, decide: alterPartitionReassignments, isSplittable: true },
    { api: Apis.ListPartitionReassignments, decide: listPartitionReassignments },
    { api: Apis.AlterPartition, decide: alterPartition },
    { api: Apis.UpdateFeatures, decide: updateFeatures },
    { api: Apis.BrokerRegistration, decide: registerBroker },
    { api: Apis.BrokerHeartbeat, decide: brokerHeartbeat },
    { api: Apis.UnregisterBroker, decide: unregisterBroker },
    { api: Apis.AlterUserScramCredentials, decide: alterUserScramCredentials },
    { api: Apis.AllocateProducerIds, decide: allocateProducerIds },
    { api: Apis.ControllerRegistration, decide: registerController },
    { api: Apis.AssignReplicasToDirs, decide: assignReplicasToDirectories },
  ].map((handler) => [handler.api.key, handler as unknown as ControllerHandler]),
);

export function controllerRequest(apiKey: number, version: number, body: object, timeoutMs = 30_000) {
  const handler = HANDLERS.get(apiKey);
  if (handler === undefined) throw new Error(`API ${apiKey} is not served by the controller`);
  return { handler, version, body, timeoutMs };
}

export class TestCluster {
  readonly ports: TestPorts;
  readonly log = new TestLog();
  readonly loader = new MetadataLoader();
  readonly options: ControllerOptions;
  readonly controller: Controller;
  /** Whether `send` commits a request's records before it returns. */
  autoCommit = true;
  private readonly bootstrap: readonly MetadataRecord[];

  constructor(test: TestClusterOptions = {}) {
    this.ports = new TestPorts(test.seed ?? 1);
    const minIsr = String(test.minIsr ?? 2);
    this.options = {
      nodeId: 3000,
      clusterId: CLUSTER_ID,
      supportedFeatures: SUPPORTED_FEATURES,
      voterIds: () => [3000],
      kraftVersion: () => 0,
      upgradeKraftVersion: () => "no quorum in this test",
      sessionTimeoutMs: 9000,
      numPartitions: 1,
      placement: -1,
      defaultReplicationFactor: () => 3,
      leaderImbalanceCheckMs: 300_000,
      uncleanElectionIntervalMs: 300_000,
      maxIdleIntervalMs: 500,
      isDiskCaseInsensitive: false,
      hasTieredStorage: false,
      retentionInFiles: () => new Map(),
      isolationGraceMs: 0,
      isFetching: () => true,
      confirmsUncleanElections: () => true,
      configs: {
        validate: (type, _name, overrides) => {
          const value = overrides.get("retention.ms");
          if (value === undefined || /^-?\d+$/.test(value)) return null;
          const code = type === ConfigResource.broker ? ErrorCode.INVALID_REQUEST : ErrorCode.INVALID_CONFIG;
          return { code, message: `Invalid value ${value} for retention.ms` };
        },
        isList: (_type, key) => key === "cleanup.policy",
        defaultValue: (_type, key) => (key === "cleanup.policy" ? "delete" : null),
        staticTopicValue: (key) => (key === "min.insync.replicas" ? minIsr : "false"),
        effectiveTopicConfigs: (overrides) =>
          [...overrides].map(([name, value]) => ({ name, value, readOnly: false, source: 1, isSensitive: false })),
      },
      events: new EventFeed(),
      ...test.options,
    };
    this.bootstrap = bootstrapRecords(test.metadataVersion);
    this.controller = new Controller(this.ports.asPorts(), this.options, this.log);
    this.activate();
  }

  get image(): MetadataImage {
    return this.loader.image;
  }

  activate(): void {
    const { inTransaction } = this.loader;
    this.controller.activate(this.image, this.log.leaderEpoch, { bootstrap: this.bootstrap, inTransaction });
    if (this.autoCommit) this.commit();
  }

  /**
   * Simulates a failover: uncommitted records are lost, and this node becomes the leader again in a
   * later epoch.
   */
  failOver(): void {
    this.log.leaderEpoch++;
    this.controller.resign();
    this.log.dropUncommitted();
    this.activate();
  }

  /** Completes all pending requests and commits their records. */
  commit(): void {
    while (this.ports.turn() > 0);
    while (this.log.committedBatches < this.log.batches.length) {
      const batch = this.log.batches[this.log.committedBatches++];
      const lastOffset = batch.baseOffset + batch.records.length - 1;
      this.loader.onCommit({ ...batch, lastOffset, appendTimestamp: 0 });
      this.controller.onCommitted(lastOffset);
    }
  }

  /** Sends a request. Returns its response, or null if there is none yet. */
  send(apiKey: number, version: number, request: object): unknown {
    let reply: unknown = null;
    this.controller.handle(controllerRequest(apiKey, version, request), (response) => {
      reply = response;
    });
    if (this.autoCommit) this.commit();
    return reply;
  }

  /** Registers a broker and unfences it, unless `unfence` is false. Returns the broker epoch. */
  join(id: number, join: Partial<Registration> & { unfence?: boolean } = {}): number {
    const reply = this.register(id, join);
    if (reply.errorCode !== 0) throw new Error(`broker ${id} could not register: error ${reply.errorCode}`);
    if (join.unfence !== false) this.heartbeat(id);
    return reply.brokerEpoch;
  }

  register(id: number, join: Partial<Registration> = {}): { errorCode: number; brokerEpoch: number } {
    return this.send(62, 4, { ...registration(id), ...join }) as { errorCode: number; brokerEpoch: number };
  }

  heartbeat(id: number, heartbeat: Partial<Heartbeat> = {}): HeartbeatReply {
    const request: Heartbeat = {
      brokerId: id,
      brokerEpoch: this.controller.state?.brokers.get(id)?.epoch ?? -1,
      currentMetadataOffset: this.image.offset,
      wantFence: false,
      wantShutDown: false,
      offlineLogDirs: [],
      cordonedLogDirs: null,
      silentBrokers: [],
      replicaReports: [],
      timeMs: -1,
      ...heartbeat,
    };
    return this.send(63, 2, request) as HeartbeatReply;
  }

  /**
   * Creates a topic and returns its entry in the response. Without `autoCommit`, there is no
   * response yet, and the result has error code −1.
   */
  createTopic(name: string, topic: Partial<CreatableTopic> = {}): TopicReply {
    const request = {
      topics: [{ name, numPartitions: -1, replicationFactor: -1, assignments: [], configs: [], ...topic }],
      timeoutMs: 1000,
      validateOnly: false,
    };
    const reply = this.send(19, 7, request) as { topics: TopicReply[] } | null;
    return reply === null ? NOT_COMMITTED : reply.topics[0];
  }

  /**
   * Creates a topic with the given replica assignments. The first replica of each partition is the
   * leader.
   */
  createTopicWithReplicas(name: string, ...assignments: number[][]): Uuid {
    const reply = this.createTopic(name, {
      assignments: assignments.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
    });
    if (reply.errorCode !== 0) throw new Error(`topic ${name}: ${reply.errorCode} ${reply.errorMessage}`);
    return reply.topicId;
  }

  alterPartition(name: string, index: number, isr: number[], alter: Partial<AlterPartition> = {}): AlterReply {
    const topic = this.topic(name);
    const partition = topic.partitions[index];
    const brokerId = alter.brokerId ?? partition.leader;
    const epochOf = (id: number) => this.controller.state?.brokers.get(id)?.epoch ?? -1;
    const reply = this.send(56, 3, {
      brokerId,
      brokerEpoch: alter.brokerEpoch ?? epochOf(brokerId),
      successors: [],
      topics: [
        {
          topicId: alter.topicId ?? topic.id,
          partitions: [
            {
              partitionIndex: index,
              leaderEpoch: alter.leaderEpoch ?? partition.leaderEpoch,
              newIsr: [],
              newIsrWithEpochs: isr.map((id) => ({ brokerId: id, brokerEpoch: alter.memberEpoch ?? epochOf(id) })),
              leaderRecoveryState: alter.leaderRecoveryState ?? 0,
              partitionEpoch: alter.partitionEpoch ?? partition.partitionEpoch,
            },
          ],
        },
      ],
    }) as { errorCode: number; topics?: { partitions: AlterReply[] }[] };
    return reply.errorCode !== 0 || reply.topics === undefined
      ? { errorCode: reply.errorCode, isr: [] }
      : reply.topics[0].partitions[0];
  }

  setConfig(resourceType: number, resourceName: string, name: string, value: string | null): ConfigReply {
    const configs = [{ name, configOperation: value === null ? 1 : 0, value }];
    const reply = this.send(44, 1, { resources: [{ resourceType, resourceName, configs }], validateOnly: false });
    return (reply as { responses: ConfigReply[] }).responses[0];
  }

  topic(name: string): TopicImage {
    const topic = this.image.topics.byName.get(name);
    if (topic === undefined) throw new Error(`no topic ${name}`);
    return topic;
  }

  partition(name: string, index = 0): PartitionImage {
    return this.topic(name).partitions[index];
  }

  /**
   * Returns the leader, ISR, ELR and last known leader in one line, such as
   * `2 | isr 2,3 | elr - | last -`.
   */
  describe(name: string, index = 0): string {
    const { leader, isr, elr, lastKnownElr } = this.partition(name, index);
    const list = (ids: readonly number[]) => (ids.length === 0 ? "-" : ids.join());
    return `${leader < 0 ? "-" : leader} | isr ${list(isr)} | elr ${list(elr)} | last ${list(lastKnownElr)}`;
  }
}

interface Registration {
  clusterId: string;
  incarnationId: Uuid;
  rack: string | null;
  logDirs: Uuid[];
  previousBrokerEpoch: number;
  features: { name: string; minSupportedVersion: number; maxSupportedVersion: number }[];
  isMigratingZkBroker: boolean;
}

interface Heartbeat {
  brokerId: number;
  brokerEpoch: number;
  currentMetadataOffset: number;
  wantFence: boolean;
  wantShutDown: boolean;
  offlineLogDirs: Uuid[];
  cordonedLogDirs: Uuid[] | null;
  silentBrokers: number[];
  replicaReports: ReplicaReport[] | null;
  timeMs: number;
}

interface HeartbeatReply {
  clockVerdict?: number;
  errorCode: number;
  isCaughtUp: boolean;
  isFenced: boolean;
  shouldShutDown: boolean;
}

interface CreatableTopic {
  numPartitions: number;
  replicationFactor: number;
  assignments: { partitionIndex: number; brokerIds: number[] }[];
  configs: { name: string; value: string | null }[];
}

interface TopicReply {
  errorCode: number;
  errorMessage: string | null;
  topicId: Uuid;
  numPartitions: number;
  replicationFactor: number;
}

const NOT_COMMITTED: TopicReply = {
  errorCode: -1,
  errorMessage: null,
  topicId: "",
  numPartitions: -1,
  replicationFactor: -1,
};

interface AlterPartition {
  brokerId: number;
  brokerEpoch: number;
  topicId: Uuid;
  leaderEpoch: number;
  partitionEpoch: number;
  leaderRecoveryState: number;
  memberEpoch: number;
}

interface AlterReply {
  errorCode: number;
  isr: number[];
  leaderId?: number;
  leaderEpoch?: number;
  partitionEpoch?: number;
  leaderRecoveryState?: number;
}

interface ConfigReply {
  errorCode: number;
  errorMessage: string | null;
}

/** Returns an easily recognized UUID that consists of `kind` followed by `n`. */
export function testUuid(kind: string, n: number): Uuid {
  return `${`${kind}-${n}-`.padEnd(21, "x")}A`;
}

export function registration(id: number): Registration & { brokerId: number; listeners: object[] } {
  return {
    brokerId: id,
    clusterId: CLUSTER_ID,
    incarnationId: testUuid("incarnation", id),
    listeners: [{ name: "PLAINTEXT", host: "localhost", port: 9092 + id, securityProtocol: 0 }],
    features: [...SUPPORTED_FEATURES].map(([name, { min, max }]) => ({
      name,
      minSupportedVersion: min,
      maxSupportedVersion: max,
    })),
    rack: null,
    isMigratingZkBroker: false,
    logDirs: [testUuid("directory", id)],
    previousBrokerEpoch: -1,
  };
}
