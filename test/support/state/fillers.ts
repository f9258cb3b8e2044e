// Adds each kind of state that accumulates in a cluster, as clients do.

import type { Admin } from "../../../src/admin/admin.ts";
import type { BrokerLink } from "../../../src/admin/client/broker-link.ts";
import { coordinatorOf, retry } from "../../../src/admin/groups/groups.ts";
import type { StateKind } from "../../../src/core/config/memory/state-kinds.ts";
import { GROUP_COORDINATOR, TRANSACTION_COORDINATOR } from "../../../src/core/metadata/coordinator-types.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../../src/core/protocol/errors.ts";
import { buildBatch } from "../../../src/core/protocol/records/builder.ts";

export const TOPIC = "orders";
export const PARTITIONS = 50;
export const TIMEOUT_MS = 120_000;
export const range = (length: number): number[] => [...Array(length).keys()];
export const RECORDS = [{ key: null, value: Uint8Array.of(1) }];
const INDEXES = range(PARTITIONS);

/** Sends requests to the leaders that the cluster had when the client was opened. */
export class StateClient {
  readonly admin: Admin;
  private readonly leaders: ReadonlyMap<string, readonly BrokerLink[]>;

  private constructor(admin: Admin, leaders: StateClient["leaders"]) {
    this.admin = admin;
    this.leaders = leaders;
  }

  /** Waits until all partitions have leaders, and all coordinators have loaded. */
  static async open(admin: Admin, topics: readonly string[] = [TOPIC]): Promise<StateClient> {
    for (const kind of ["group", "transaction"] as const) await coordinatorOf(admin, "any", kind);
    const names = [...topics, GROUP_COORDINATOR.topic, TRANSACTION_COORDINATOR.topic];
    return retry(admin, "The leaders", async () => {
      const leaders = new Map<string, BrokerLink[]>();
      const errors: number[] = [];
      for (const { name, errorCode, partitions } of (await admin.metadata(names)).topics) {
        const links: BrokerLink[] = [];
        errors.push(errorCode, ...partitions.map((each) => each.errorCode));
        for (const { partitionIndex, leaderId } of partitions)
          if (leaderId >= 0) links[partitionIndex] = await admin.broker(leaderId);
        leaders.set(name ?? "", links);
      }
      for (const link of new Set([...leaders.values()].flat())) {
        errors.push((await link.call(Apis.ListGroups, { statesFilter: ["Dead"] })).errorCode);
        errors.push((await link.call(Apis.ListTransactions, { stateFilters: ["Dead"] })).errorCode);
      }
      return { errorCode: errors.find(Boolean) ?? ErrorCode.NONE, result: new StateClient(admin, leaders) };
    });
  }

  leader(partition = 0, topic = TOPIC): BrokerLink {
    return this.leaders.get(topic)?.[partition] as BrokerLink;
  }

  coordinator(key: string, { topic, partitionOf } = GROUP_COORDINATOR): BrokerLink {
    return this.leader(partitionOf(key, this.leaders.get(topic)?.length ?? 1), topic);
  }

  async commit(groupId: string, committedOffset = 0, count = PARTITIONS, committedMetadata = ""): Promise<string> {
    const partitions = range(count).map((partitionIndex) => ({ partitionIndex, committedOffset, committedMetadata }));
    const request = { groupId, topics: [{ name: TOPIC, partitions }] };
    return resultOf(
      (await this.coordinator(groupId).call(Apis.OffsetCommit, request, TIMEOUT_MS, 9)).topics[0].partitions,
    );
  }

  /** Sends a batch to each partition. */
  async produce(producerId: number, baseSequence = 0): Promise<string> {
    const { runtime } = this.admin;
    const producer = producerId < 0 ? {} : { producerId, producerEpoch: 0, baseSequence };
    const records = buildBatch({ timestamp: runtime.wallMs(), ...producer }, RECORDS, await runtime.recordPorts());
    const sending = [...new Set(this.leaders.get(TOPIC))].map(async (link) => {
      const partitionData = INDEXES.filter((index) => this.leader(index) === link).map((index) => ({ index, records }));
      const request = { acks: -1, timeoutMs: TIMEOUT_MS, topicData: [{ name: TOPIC, partitionData }] };
      return (await link.call(Apis.Produce, request, TIMEOUT_MS, 12)).responses[0].partitionResponses;
    });
    return resultOf((await Promise.all(sending)).flat());
  }

  async send(name: string, index: number, records: Uint8Array, transactionalId: string | null = null): Promise<string> {
    const request = {
      transactionalId,
      acks: -1,
      timeoutMs: TIMEOUT_MS,
      topicData: [{ name, partitionData: [{ index, records }] }],
    };
    return resultOf(
      (await this.leader(index, name).call(Apis.Produce, request, TIMEOUT_MS, 12)).responses[0].partitionResponses,
    );
  }

  /** Writes a record to partition 0 in a transaction, and aborts it. */
  async abort(transactionalId: string, topic: string): Promise<string> {
    const { runtime } = this.admin;
    const link = this.coordinator(transactionalId, TRANSACTION_COORDINATOR);
    const { producerId, producerEpoch } = await link.call(
      Apis.InitProducerId,
      { transactionalId, transactionTimeoutMs: 60_000 },
      TIMEOUT_MS,
    );
    const header = { timestamp: runtime.wallMs(), producerId, producerEpoch, baseSequence: 0, isTransactional: true };
    const error = await this.send(topic, 0, buildBatch(header, RECORDS, await runtime.recordPorts()), transactionalId);
    return (
      resultOf([
        await link.call(Apis.EndTxn, { transactionalId, producerId, producerEpoch, committed: false }, TIMEOUT_MS),
      ]) || error
    );
  }

  /** Returns the number of bytes that a `read_committed` consumer gets from partition 0. */
  async read(fetchOffset = 0, topic = TOPIC): Promise<number> {
    const topics = [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1000 }] }];
    const { responses } = await this.leader(0, topic).call(Apis.Fetch, { isolationLevel: 1, topics }, TIMEOUT_MS, 12);
    return responses[0].partitions[0].records?.length ?? 0;
  }

  async join(groupId: string, memberId: string, subscribedTopicNames = [TOPIC]): Promise<string> {
    const subscription = { subscribedTopicNames, topicPartitions: [], rebalanceTimeoutMs: TIMEOUT_MS };
    const request = { groupId, memberId, memberEpoch: 0, ...subscription };
    return resultOf([await this.coordinator(groupId).call(Apis.ConsumerGroupHeartbeat, request, TIMEOUT_MS)]);
  }

  async initProducer(transactionalId: string): Promise<string> {
    const link = this.coordinator(transactionalId, TRANSACTION_COORDINATOR);
    return resultOf([
      await link.call(Apis.InitProducerId, { transactionalId, transactionTimeoutMs: 60_000 }, TIMEOUT_MS),
    ]);
  }

  async createTopics(names: readonly string[], numPartitions = 1): Promise<string> {
    const topics = names.map((name) => ({ name, numPartitions, replicationFactor: -1 }));
    return resultOf(
      (await this.leader().call(Apis.CreateTopics, { topics, timeoutMs: TIMEOUT_MS }, TIMEOUT_MS)).topics,
    );
  }

  async deleteTopics(names: readonly string[]): Promise<string> {
    const request = { topics: names.map((name) => ({ name })), timeoutMs: TIMEOUT_MS };
    return resultOf((await this.leader().call(Apis.DeleteTopics, request, TIMEOUT_MS)).responses);
  }
}

/** Returns the name of the first error, or "" if there is none. */
function resultOf(results: readonly { readonly errorCode: number }[]): string {
  const failed = results.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
  return failed === undefined ? "" : errorName(failed.errorCode);
}

/** Returns `TOPIC`, and missing topics whose names are together about as long as `name`. */
function topicsIn(name: string): string[] {
  return [TOPIC, ...range(Math.floor(name.length / 200)).map((at) => `${at}`.padEnd(200, "x"))];
}

export interface Filler {
  readonly kind: StateKind;
  /** Name of the error at the limit. */
  readonly error: string;
  /** Adds an entry, and returns the name of its error or "". A long `name` fills the heap sooner. */
  add(client: StateClient, name: string, number: number): Promise<string>;
}

export const FILLERS: Readonly<Record<string, Filler>> = {
  groups: { kind: "groups", error: "INVALID_COMMIT_OFFSET_SIZE", add: (client, name) => client.commit(name, 0, 1) },
  offsets: {
    kind: "groups",
    error: "INVALID_COMMIT_OFFSET_SIZE",
    add: (client, name) => client.commit(name.slice(0, 50), 0, PARTITIONS, name.slice(50, 2000)),
  },
  "share groups": {
    kind: "groups",
    error: "GROUP_MAX_SIZE_REACHED",
    async add(client, name) {
      const groupId = name.slice(0, 2000);
      const request = { groupId, topics: [{ topicName: TOPIC, partitions: [{ partitionIndex: 0, startOffset: 0 }] }] };
      return resultOf([await client.coordinator(groupId).call(Apis.AlterShareGroupOffsets, request, TIMEOUT_MS)]);
    },
  },
  members: {
    kind: "members",
    error: "GROUP_MAX_SIZE_REACHED",
    async add(client, name, number) {
      const groupId = `job-${number}`;
      const protocols = [{ name: "any", metadata: new Uint8Array(10 * name.length) }];
      const request = {
        groupId,
        sessionTimeoutMs: 1_800_000,
        rebalanceTimeoutMs: 300_000,
        protocolType: "any",
        protocols,
      };
      const link = client.coordinator(groupId);
      const joined = await link.call(Apis.JoinGroup, request, TIMEOUT_MS, 3);
      const { memberId, generationId } = joined;
      return (
        resultOf([joined]) ||
        resultOf([await link.call(Apis.SyncGroup, { groupId, memberId, generationId }, TIMEOUT_MS, 3)])
      );
    },
  },
  consumers: {
    kind: "members",
    error: "GROUP_MAX_SIZE_REACHED",
    add: (client, name, number) => client.join(`job-${number}`, "member", topicsIn(name)),
  },
  "streams groups": {
    kind: "groups",
    error: "GROUP_MAX_SIZE_REACHED",
    async add(client, name, number) {
      const member = { groupId: `job-${number}`, memberId: "member", processId: "p", rebalanceTimeoutMs: TIMEOUT_MS };
      const topology = {
        subtopologies: topicsIn(name).map((topic, at) => ({ subtopologyId: `${at}`, sourceTopics: [topic] })),
      };
      const request = { ...member, activeTasks: [], standbyTasks: [], warmupTasks: [], topology };
      return resultOf([await client.coordinator(member.groupId).call(Apis.StreamsGroupHeartbeat, request, TIMEOUT_MS)]);
    },
  },
  "share sessions": {
    kind: "shareSessions",
    error: "SHARE_SESSION_LIMIT_REACHED",
    async add(client, groupId) {
      const [{ topicId }] = (await client.admin.metadata([TOPIC])).topics;
      const topics = [{ topicId, partitions: INDEXES.map((partitionIndex) => ({ partitionIndex })) }];
      return resultOf([
        await client.leader().call(Apis.ShareFetch, { groupId, memberId: "member", topics }, TIMEOUT_MS),
      ]);
    },
  },
  producers: {
    kind: "producers",
    error: "NOT_ENOUGH_REPLICAS",
    add: (client, _name, number) => client.produce(1e9 + number),
  },
  "transactional ids": {
    kind: "transactions",
    error: "COORDINATOR_LOAD_IN_PROGRESS",
    add: (client, name) => client.initProducer(name),
  },
  topics: {
    kind: "topics",
    error: "POLICY_VIOLATION",
    add: (client, _name, number) => client.createTopics([`job-${number}`], 10),
  },
  "deleted topics": {
    kind: "topics",
    error: "POLICY_VIOLATION",
    add: async (client, _name, number) =>
      (await client.createTopics([`job-${number}`], 10)) || client.deleteTopics([`job-${number}`]),
  },
  configs: {
    kind: "topics",
    error: "POLICY_VIOLATION",
    async add(client, resourceName) {
      const resources = [
        { resourceType: 32, resourceName, configs: [{ name: "share.auto.offset.reset", value: "earliest" }] },
      ];
      return resultOf((await client.leader().call(Apis.IncrementalAlterConfigs, { resources }, TIMEOUT_MS)).responses);
    },
  },
  ACLs: {
    kind: "access",
    error: "POLICY_VIOLATION",
    async add(client, name) {
      const resource = { resourceType: 2, resourceName: "other", resourcePatternType: 3 };
      const creations = [{ ...resource, principal: `User:${name}`, host: "*", operation: 3, permissionType: 3 }];
      return resultOf((await client.leader().call(Apis.CreateAcls, { creations }, TIMEOUT_MS)).results);
    },
  },
  users: {
    kind: "access",
    error: "POLICY_VIOLATION",
    async add(client, name) {
      const upsertions = [
        { name, mechanism: 1, iterations: 4096, salt: new Uint8Array(16), saltedPassword: new Uint8Array(32) },
      ];
      return resultOf((await client.leader().call(Apis.AlterUserScramCredentials, { upsertions }, TIMEOUT_MS)).results);
    },
  },
  quotas: {
    kind: "access",
    error: "POLICY_VIOLATION",
    async add(client, entityName) {
      const entries = [
        { entity: [{ entityType: "client-id", entityName }], ops: [{ key: "producer_byte_rate", value: 1e6 }] },
      ];
      return resultOf((await client.leader().call(Apis.AlterClientQuotas, { entries }, TIMEOUT_MS)).entries);
    },
  },
};

/** The configs that the fillers need. */
export const FILLER_CONFIGS: Readonly<Record<string, string>> = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS",
  "auto.leader.rebalance.enable": "false",
  "group.initial.rebalance.delay.ms": "0",
  "holdfast.undo.window.ms": "86400000",
};

const ROUND = 20;

/** Adds up to `count` entries, until a whole round is rejected. Returns the number of accepted ones, and the last errors. */
export async function fill(
  client: StateClient,
  { add }: Pick<Filler, "add">,
  count: number,
  nameLength = 40,
  first = 0,
): Promise<{ accepted: number; errors: string[] }> {
  let accepted = 0;
  for (let at = 0; at < count; at += ROUND) {
    const numbers = range(Math.min(ROUND, count - at)).map((each) => first + at + each);
    const errors = await Promise.all(numbers.map((each) => add(client, `job-${each}-`.padEnd(nameLength, "x"), each)));
    if (errors.every(Boolean)) return { accepted, errors: [...new Set(errors)] };
    accepted += errors.filter((error) => error === "").length;
  }
  return { accepted, errors: [] };
}
