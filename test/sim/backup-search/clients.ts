import type { Admin } from "../../../src/admin/admin.ts";
import type { BrokerLink } from "../../../src/admin/client/broker-link.ts";
import { findCoordinator } from "../../../src/admin/groups/groups.ts";
import { type ProducerIdentity, produceBatch } from "../../../src/admin/records/produce-batch.ts";
import { nameOf } from "../../../src/core/base/topic-partition.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../../src/core/protocol/errors.ts";
import { buildBatch } from "../../../src/core/protocol/records/builder.ts";
import { Failure } from "../../../src/runtime/failure.ts";
import { SIM_CODECS } from "../../../src/sim/ports.ts";
import { type Fact, isSameLog, type LogId, type Told } from "./told.ts";
import { orFailure, type Program, type World } from "./world.ts";

/** The groups that commit by themselves, and the one that commits in transactions. All read `orders-0`. */
export const GROUPS = ["billing", "mail", "search", "stock"];
export const TRANSACTIONAL_GROUP = "payer";
const KEYS = ["alice", "bob", "carol"];
const TIMEOUT_MS = 4000;
/** The last versions for clients that name their topics, and add partitions to a transaction themselves. */
const VERSIONS = { commit: 8, addPartitions: 3, transactionalCommit: 3, end: 4 };
/** A value is followed by spaces. Two large ones fill a chunk that the next base reuses. */
const LARGE_BYTES = 40_000;

export type Size = "tombstone" | "small" | "large";

interface Transaction extends ProducerIdentity {
  readonly number: number;
}

function requireSuccess(errorCode: number): void {
  if (errorCode !== ErrorCode.NONE) throw new Failure(errorName(errorCode));
}

/** A client that sends each request once, and notes it in `told`. Its methods throw a `Failure` unless they succeed. */
export class Client {
  readonly admin: Admin;
  private readonly world: World;
  private readonly told: Told;
  /** The brokers to ask, until a request fails. */
  private readonly routes = new Map<string, number>();

  constructor(world: World, told: Told, admin: Admin) {
    this.world = world;
    this.told = told;
    this.admin = admin;
  }

  /** Returns whether `work` has succeeded. */
  async attempt(work: () => Promise<unknown>): Promise<boolean> {
    const hasFailed = (await orFailure(work())) instanceof Failure;
    if (hasFailed) this.routes.clear();
    return !hasFailed;
  }

  leaderOf(log: Omit<LogId, "topicId">): Promise<BrokerLink> {
    return this.route(nameOf(log), async () => {
      const [{ partitions }] = (await this.admin.metadata([log.topic])).topics;
      return partitions.find(({ partitionIndex }) => partitionIndex === log.partition)?.leaderId ?? -1;
    });
  }

  coordinatorOf(name: string, kind: "group" | "transaction"): Promise<BrokerLink> {
    return this.route(
      `${kind} ${name}`,
      async () => (await findCoordinator(await this.admin.any(), name, kind)).nodeId,
    );
  }

  async write(log: LogId, key: string, size: Size, within?: Transaction): Promise<void> {
    const { told } = this;
    const link = await this.leaderOf(log);
    // A topic with the same name may have replaced it meanwhile.
    if (!told.logs().some((each) => isSameLog(each, log))) throw new Failure(`${log.topic} is being deleted.`);
    const value = size === "tombstone" ? null : `<${told.facts.length}>`;
    const { topic, topicId, partition } = log;
    const transaction = within?.number ?? 0;
    const fact = told.send({ kind: "record", topic, topicId, partition, key, value, offset: -1, transaction });
    const header = {
      timestamp: this.admin.runtime.wallMs(),
      ...(within && { ...within, baseSequence: 0, isTransactional: true }),
    };
    const bytes = value === null ? null : Buffer.from(value.padEnd(size === "large" ? LARGE_BYTES : 0));
    const batch = buildBatch(header, [{ key: Buffer.from(key), value: bytes }], SIM_CODECS);
    const { errorCode, baseOffset } = await produceBatch(link, log, batch, -1, within ? TRANSACTIONAL_GROUP : null);
    requireSuccess(errorCode);
    fact.offset = baseOffset;
    told.acknowledge(fact);
  }

  /** Commits the end of `orders-0` for a group. */
  async commit(group: string, within?: Transaction): Promise<void> {
    const { told } = this;
    const link = await this.coordinatorOf(group, "group");
    const [{ topic, topicId, partition }] = told.logs();
    const last = told.current("record").findLast((each) => isSameLog(each, { topic, topicId, partition }));
    const [offset, tag, transaction] = [(last?.offset ?? -1) + 1, `#${told.facts.length}`, within?.number ?? 0];
    const fact = told.send({ kind: "position", topic, topicId, partition, group, offset, tag, transaction });
    const partitions = [{ partitionIndex: partition, committedOffset: offset, committedMetadata: tag }];
    const request = { groupId: group, topics: [{ name: topic, partitions }] };
    const { topics } = await (within === undefined
      ? link.call(Apis.OffsetCommit, request, TIMEOUT_MS, VERSIONS.commit)
      : link.call(
          Apis.TxnOffsetCommit,
          { ...request, ...within, transactionalId: group },
          TIMEOUT_MS,
          VERSIONS.transactionalCommit,
        ));
    requireSuccess(topics[0].partitions[0].errorCode);
    told.acknowledge(fact);
  }

  /** Writes to each log and commits a position in one transaction. `outcome` says when and how it ends. */
  async transact(logs: readonly LogId[], outcome: () => Promise<boolean>): Promise<void> {
    const transactionalId = TRANSACTIONAL_GROUP;
    const link = await this.coordinatorOf(transactionalId, "transaction");
    const call: BrokerLink["call"] = (api, request, version) => link.call(api, request, TIMEOUT_MS, version);
    const { errorCode, producerId, producerEpoch } = await call(Apis.InitProducerId, {
      transactionalId,
      transactionTimeoutMs: 10_000,
    });
    requireSuccess(errorCode);
    const within = { producerId, producerEpoch, number: this.told.facts.length };
    for (const log of logs) {
      const addition = {
        v3AndBelowTransactionalId: transactionalId,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name: log.topic, partitions: [log.partition] }],
      };
      const { resultsByTopicV3AndBelow } = await call(Apis.AddPartitionsToTxn, addition, VERSIONS.addPartitions);
      requireSuccess(resultsByTopicV3AndBelow[0].resultsByPartition[0].partitionErrorCode);
      await this.write(log, this.world.random.pick(KEYS), "small", within);
    }
    requireSuccess(
      (await call(Apis.AddOffsetsToTxn, { ...within, transactionalId, groupId: transactionalId })).errorCode,
    );
    await this.commit(transactionalId, within);
    const committed = await outcome();
    const fact = committed ? this.told.send({ kind: "commit", transaction: within.number }) : null;
    requireSuccess((await call(Apis.EndTxn, { ...within, transactionalId, committed }, VERSIONS.end)).errorCode);
    if (fact !== null) this.told.acknowledge(fact);
  }

  async deleteRecords({ topic, topicId, partition, offset }: Fact<"record">): Promise<void> {
    const link = await this.leaderOf({ topic, partition });
    const fact = this.told.send({ kind: "delete-records", topic, topicId, partition, offset: offset + 1 });
    const topics = [{ name: topic, partitions: [{ partitionIndex: partition, offset: fact.offset }] }];
    const response = await link.call(Apis.DeleteRecords, { topics, timeoutMs: TIMEOUT_MS / 2 }, TIMEOUT_MS);
    requireSuccess(response.topics[0].partitions[0].errorCode);
    this.told.acknowledge(fact);
  }

  private async route(key: string, find: () => Promise<number>): Promise<BrokerLink> {
    const id = this.routes.get(key) ?? (await find());
    this.routes.set(key, id);
    return this.admin.broker(id);
  }
}

/** A producer, consumers and a transactional application, which all work at the same time. */
export class Applications {
  isResting = false;
  private readonly world: World;
  private readonly told: Told;
  private readonly hasLargeValues: boolean;
  private readonly waiting = new Set<() => void>();

  constructor(world: World, told: Told, hasLargeValues: boolean) {
    this.world = world;
    this.told = told;
    this.hasLargeValues = hasLargeValues;
  }

  /** Called when a writer begins a cut. A cut takes milliseconds, so requests at random times would rarely meet one. */
  onCut(): void {
    for (const wake of this.waiting) if (this.world.random.chance(0.3)) wake();
  }

  async run(program: Program): Promise<void> {
    const { world, told } = this;
    const { random } = world;
    const pause = async (maxMs: number): Promise<void> => {
      await new Promise<void>((resolve) => {
        const wake = (): void => void (this.waiting.delete(wake) && resolve());
        this.waiting.add(wake);
        program.runtime.later(random.below(maxMs), wake);
      });
      await program.runtime.pause(random.fraction() * 2);
    };
    const repeat = async (maxPauseMs: number, work: (client: Client) => Promise<void>): Promise<never> => {
      const client = new Client(world, told, await program.connect());
      for (; ; await pause(maxPauseMs)) if (!this.isResting) await client.attempt(() => work(client));
    };
    const produce = (client: Client): Promise<void> => {
      const log = random.pick(told.logs());
      const isLarge = this.hasLargeValues && log.isCompacted && random.chance(0.3);
      return client.write(
        log,
        random.pick(KEYS),
        log.isCompacted && random.chance(0.3) ? "tombstone" : isLarge ? "large" : "small",
      );
    };
    const outcome = (): Promise<boolean> => pause(random.pick([10, 3000])).then(() => random.chance(0.75));
    await Promise.all([
      repeat(3000, produce),
      repeat(8000, (client) => client.commit(random.pick(GROUPS))),
      repeat(12_000, (client) => client.transact(random.shuffle(told.logs()).slice(0, 2), outcome)),
    ]);
  }
}
