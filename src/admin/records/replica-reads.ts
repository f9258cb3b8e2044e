import { nameOf } from "../../core/base/topic-partition.ts";
import { type Api, Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { FetchRequest, FetchResponse } from "../../core/protocol/messages/01-fetch.ts";
import {
  DEBUGGING_REPLICA,
  type ListOffsetsRequest,
  type ListOffsetsResponse,
} from "../../core/protocol/messages/02-list-offsets.ts";
import type { MetadataResponse } from "../../core/protocol/messages/03-metadata.ts";
import { abbreviate } from "../../core/server/health/findings.ts";
import { NoResponseFailure } from "../../runtime/failure.ts";
import { DeniedFailure, onTopic } from "../access/rights.ts";
import { type Admin, findController } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import type { ClientRuntime } from "../client/client-runtime.ts";
import { callFetch, LAST_FETCH_WITH_NAMES } from "./fetch-records.ts";
import { isolationLevel } from "./isolation.ts";
import { LATEST } from "./partition-offsets.ts";
import type { ReadLink, RecordSource } from "./record-source.ts";

const PROBE_TIMEOUT_MS = 2_000;
/** Time for which a silent broker is not probed again, in ms. */
const SILENCE_MS = 5_000;
/** Time that a failover may take, in ms. Apache Kafka fences a dead broker only after its session. */
const FAILOVER_MS = 20_000;
/** Time after which a cluster without a controller is not expected to fail over, in ms. */
const ELECTION_MS = 3_000;
const LAST_FETCH_WITH_REPLICA_ID = 14;

type Partition = MetadataResponse["topics"][number]["partitions"][number];
type LogEnd = ListOffsetsResponse["topics"][number]["partitions"][number];

/** The replica that is read in place of a leader. */
interface StandIn {
  readonly broker: number;
  readonly highWatermark: number;
  readonly lastStableOffset: number;
}

export interface ReplicaReadOptions {
  /** The partitions that will be read; all if null or absent. */
  readonly partitions?: readonly number[] | null;
  /** Whether a failover gets time to finish first. */
  readonly waits?: boolean;
  /** Called when a wait begins, and when partitions are first read from a replica. */
  readonly onNote?: (text: string) => void;
}

/**
 * A view of the cluster in which a replica leads each partition of `topic` whose leader is missing or silent.
 * Readers get that replica's records up to its own high watermark.
 *
 * An isolated broker sends ordinary clients away, because they could not notice that its records are outdated. A person
 * can be told so. Therefore `consume` and the console choose the replica themselves, with Kafka's replica id −2, for
 * which the broker applies the consumer's rights and isolation level. `consume` first waits for a failover, so that an
 * ordinary restart gives no script an incomplete result.
 */
export class ReplicaReads implements RecordSource {
  readonly runtime: ClientRuntime;
  readonly retryLimitMs: number;
  /** The partitions that may have more records than were read. */
  readonly incomplete: number[] = [];
  private readonly admin: Admin;
  private readonly topic: string;
  private readonly options: ReplicaReadOptions;
  private standIns: ReadonlyMap<number, StandIn> = new Map();
  private readonly silentUntilMs = new Map<number, number>();
  private wait: { readonly sinceMs: number; isNoted: boolean; isOver: boolean } | null = null;

  constructor(admin: Admin, topic: string, options: ReplicaReadOptions = {}) {
    this.admin = admin;
    this.topic = topic;
    this.options = options;
    this.runtime = admin.runtime;
    this.retryLimitMs = admin.retryLimitMs;
    // Without a controller, the question for it would block the connection on which records are read.
    if (options.waits) admin.isShared = true;
  }

  /** A sentence about the incomplete partitions, if there are any. */
  get notes(): string[] {
    return this.incomplete.length === 0 ? [] : [this.describe(this.incomplete)];
  }

  async metadata(topics: readonly string[] | null): Promise<MetadataResponse> {
    const response = await this.admin.metadata(topics);
    const topic = response.topics.find(({ name }) => name === this.topic);
    if (topic === undefined) return response;
    const brokers = response.brokers.map(({ nodeId }) => nodeId);
    const wanted = topic.partitions.filter((each) => this.options.partitions?.includes(each.partitionIndex) ?? true);
    const leaderless = await this.findLeaderless(brokers, wanted);
    if (leaderless.length === 0) this.wait = null;
    const isDue = leaderless.length > 0 && (await this.hasWaited(leaderless));
    this.standIns = isDue ? await this.chooseStandIns(brokers, leaderless) : new Map();
    this.markIncomplete([...this.standIns.keys()]);
    const partitions = topic.partitions.map((each) => ({
      ...each,
      leaderId: this.standIns.get(each.partitionIndex)?.broker ?? each.leaderId,
    }));
    return { ...response, topics: response.topics.map((each) => (each === topic ? { ...topic, partitions } : each)) };
  }

  async broker(id: number): Promise<ReadLink> {
    const link = await this.admin.broker(id);
    const standIns = new Map([...this.standIns].filter(([, { broker }]) => broker === id));
    if (standIns.size === 0) return link;
    const call = (api: Api, request: never, timeoutMs?: number, maxVersion?: number): Promise<unknown> => {
      if (api.key === Apis.Fetch.key) return fetchAtReplica(link, standIns, request, timeoutMs, maxVersion);
      if (api.key === Apis.ListOffsets.key) return listAtReplica(link, standIns, request, timeoutMs);
      return link.call(api, request, timeoutMs, maxVersion);
    };
    return {
      call: call as ReadLink["call"],
      versionOf: (api) => link.versionOf(api),
      requireVersion: (api) => link.requireVersion(api),
    };
  }

  private async findLeaderless(brokers: readonly number[], partitions: readonly Partition[]): Promise<Partition[]> {
    const ledBy = (id: number): Partition[] => partitions.filter(({ leaderId }) => leaderId === id);
    const probes = brokers.map((id) => this.probe(id, ledBy(id), async (_, ends) => ends));
    const ends = (await Promise.all(probes)).flat();
    // A follower names itself as leader if it knows that the leader is dead.
    this.markIncomplete(ends.filter((each) => each.mayHideCommitted).map((each) => each.partitionIndex));
    const led = new Set(ends.map((each) => each.partitionIndex));
    return partitions.filter((each) => !led.has(each.partitionIndex));
  }

  private async hasWaited(leaderless: readonly Partition[]): Promise<boolean> {
    if (!this.options.waits) return true;
    this.wait ??= { sinceMs: this.runtime.wallMs(), isNoted: false, isOver: false };
    const { wait } = this;
    const waitedMs = this.runtime.wallMs() - wait.sinceMs;
    if (waitedMs < ELECTION_MS) return false;
    if (!wait.isNoted)
      this.options.onNote?.(`Waiting for a leader of ${this.namesOf(leaderless.map((each) => each.partitionIndex))}.`);
    wait.isNoted = true;
    wait.isOver ||= waitedMs >= FAILOVER_MS || !(await findController(this.admin)).exists;
    return wait.isOver;
  }

  /** Returns the replica with the most committed records, by partition. */
  private async chooseStandIns(
    brokers: readonly number[],
    partitions: readonly Partition[],
  ): Promise<Map<number, StandIn>> {
    const chosen = new Map<number, StandIn>();
    const consider = async (broker: number): Promise<void> => {
      const held = partitions.filter(({ replicaNodes }) => replicaNodes.includes(broker));
      for (const found of await this.probe(broker, held, (link, ends) => fetchAtEnds(link, this.topic, ends))) {
        const { partitionIndex, errorCode, highWatermark, lastStableOffset } = found;
        if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED)
          throw new DeniedFailure(`Topic ${this.topic}`, onTopic("read", this.topic));
        if (errorCode === ErrorCode.NONE && highWatermark > (chosen.get(partitionIndex)?.highWatermark ?? -1))
          chosen.set(partitionIndex, { broker, highWatermark, lastStableOffset });
      }
    };
    await Promise.all(brokers.map(consider));
    return chosen;
  }

  /** Calls `use` with the ends of a broker's logs. Returns nothing if the broker is silent. */
  private async probe<T>(
    broker: number,
    wanted: readonly Partition[],
    use: (link: BrokerLink, ends: readonly LogEnd[]) => Promise<readonly T[]>,
  ): Promise<readonly T[]> {
    if (wanted.length === 0 || this.runtime.wallMs() < (this.silentUntilMs.get(broker) ?? 0)) return [];
    const partitions = wanted.map(({ partitionIndex }) => ({ partitionIndex, timestamp: LATEST }));
    const request = { replicaId: DEBUGGING_REPLICA, topics: [{ name: this.topic, partitions }] };
    try {
      const link = await this.admin.broker(broker);
      const { topics } = await link.call(Apis.ListOffsets, request, PROBE_TIMEOUT_MS);
      return await use(link, topics[0]?.partitions ?? []);
    } catch (error) {
      if (!(error instanceof NoResponseFailure)) throw error;
      this.silentUntilMs.set(broker, this.runtime.wallMs() + SILENCE_MS);
      return [];
    }
  }

  private markIncomplete(partitions: readonly number[]): void {
    const added = partitions.filter((each) => !this.incomplete.includes(each)).sort((a, b) => a - b);
    this.incomplete.push(...added);
    if (added.length > 0) this.options.onNote?.(this.describe(added));
  }

  private describe(partitions: readonly number[]): string {
    return `No leader serves ${this.namesOf(partitions)}, so the records come from a replica. Newer records may exist.`;
  }

  private namesOf(partitions: readonly number[]): string {
    return abbreviate(partitions.map((partition) => nameOf({ topic: this.topic, partition })));
  }
}

/** Fetches no records, but a follower reports its high watermark only in a fetch. */
async function fetchAtEnds(
  link: BrokerLink,
  topic: string,
  ends: readonly LogEnd[],
): Promise<FetchResponse["responses"][number]["partitions"]> {
  const partitions = ends.map((each) => ({ partition: each.partitionIndex, fetchOffset: each.offset }));
  const request = { replicaId: DEBUGGING_REPLICA, topics: [{ topic, partitions }] };
  return (await callFetch(link, request, PROBE_TIMEOUT_MS, LAST_FETCH_WITH_NAMES)).responses[0]?.partitions ?? [];
}

async function fetchAtReplica(
  link: BrokerLink,
  standIns: ReadonlyMap<number, StandIn>,
  request: FetchRequest,
  timeoutMs?: number,
  maxVersion: number = LAST_FETCH_WITH_REPLICA_ID,
): Promise<FetchResponse> {
  const version = Math.min(maxVersion, LAST_FETCH_WITH_REPLICA_ID);
  const response = await link.call(Apis.Fetch, { ...request, replicaId: DEBUGGING_REPLICA }, timeoutMs, version);
  const ahead = request.topics[0].partitions
    .filter(({ partition, fetchOffset }) => fetchOffset > (standIns.get(partition)?.highWatermark ?? fetchOffset))
    .map(({ partition }) => partition);
  // A reader that is ahead of the replica would otherwise go back, and repeat records when the leader returns.
  const responses = response.responses.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((each) =>
      each.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE && ahead.includes(each.partitionIndex)
        ? { ...each, errorCode: ErrorCode.OFFSET_NOT_AVAILABLE }
        : each,
    ),
  }));
  return { ...response, responses };
}

/** A follower lists offsets only for tools, which also see uncommitted ones. This function leaves those out. */
async function listAtReplica(
  link: BrokerLink,
  standIns: ReadonlyMap<number, StandIn>,
  request: ListOffsetsRequest,
  timeoutMs?: number,
): Promise<ListOffsetsResponse> {
  const [asLeader, asReplica] = await Promise.all([
    link.call(Apis.ListOffsets, request, timeoutMs),
    link.call(Apis.ListOffsets, { ...request, replicaId: DEBUGGING_REPLICA }, timeoutMs),
  ]);
  const isSearch = request.topics[0].partitions[0].timestamp >= 0;
  const led = asLeader.topics[0].partitions.filter((each) => !standIns.has(each.partitionIndex));
  const limited = asReplica.topics[0].partitions.flatMap((each) => {
    const standIn = standIns.get(each.partitionIndex);
    if (standIn === undefined) return [];
    const isStable = request.isolationLevel === isolationLevel("read_committed");
    const limit = isStable ? standIn.lastStableOffset : standIn.highWatermark;
    return each.offset < limit ? each : { ...each, offset: isSearch ? -1 : limit };
  });
  return { ...asLeader, topics: [{ ...asLeader.topics[0], partitions: [...led, ...limited] }] };
}
