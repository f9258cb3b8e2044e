import { groupPartitionsByTopic, nameOf, type TopicPartition } from "../core/base/topic-partition.ts";
import { Apis } from "../core/protocol/apis.ts";
import { ErrorCode, isRetriable } from "../core/protocol/errors.ts";
import { Failure } from "../runtime/failure.ts";
import { DeniedFailure, onCluster, onTopic, onTransactionalId } from "./access/rights.ts";
import { requireTopicRight } from "./access/topic-rights.ts";
import { type Admin, throwIfError } from "./admin.ts";
import type { BrokerLink } from "./client/broker-link.ts";
import { clusterTimeMs } from "./cluster-time.ts";
import { configEntries } from "./configs.ts";
import { errorFailure, topicNotFound } from "./error-failure.ts";
import { coordinatorOf, findCoordinator, retry } from "./groups/groups.ts";

export interface TransactionListing {
  readonly transactionalId: string;
  /** Kafka's name for the transaction state: Empty, Ongoing, PrepareCommit, CompleteCommit, … */
  readonly state: string;
  readonly producerId: number;
  readonly coordinator: number;
}

export interface TransactionDescription extends TransactionListing {
  readonly producerEpoch: number;
  readonly timeoutMs: number;
  /** Start time, in ms since 1970; null if the producer has not started a transaction yet. */
  readonly startedAt: number | null;
  /**
   * Partitions that still need the transaction's marker. `startOffset` is the transaction's first
   * offset in the partition, or null if the transaction has written nothing there.
   */
  readonly partitions: readonly (TopicPartition & { readonly startOffset: number | null })[];
}

/** An open transaction in one partition, as the partition's leader reports it. */
export interface OpenTransaction extends TopicPartition {
  /** Leader of the partition. */
  readonly leader: number;
  readonly startOffset: number;
  readonly producerId: number;
  readonly producerEpoch: number;
  /** Coordinator epoch of this producer's last marker in the partition; −1 if there is none. */
  readonly coordinatorEpoch: number;
  /** Timestamp of the transaction's last record, in ms since 1970. */
  readonly lastWrite: number;
}

const RESPONSE_TIMEOUT_MS = 4_000;
/**
 * Kafka's default for `transaction.max.timeout.ms`, which is assumed if the client is not allowed
 * to read configs.
 */
const DEFAULT_MAX_TIMEOUT_MS = 900_000;

/**
 * Returns the transactional ids from all coordinators. If `producerIds` is not empty, returns only
 * those that use one of these producer ids.
 */
export async function listTransactions(
  admin: Admin,
  producerIds: readonly number[] = [],
): Promise<TransactionListing[]> {
  const { brokers } = await admin.metadata([]);
  const request = { producerIdFilters: [...producerIds] };
  const lists = await Promise.all(
    brokers.map(async ({ nodeId }) => {
      const found = await retry(admin, `Broker ${nodeId} cannot list its transactions`, async () => {
        const link = await admin.broker(nodeId);
        const { errorCode, transactionStates } = await link.call(Apis.ListTransactions, request, RESPONSE_TIMEOUT_MS);
        return { errorCode, result: transactionStates };
      });
      return found.map(({ transactionalId, transactionState, producerId }) => {
        return { transactionalId, state: transactionState, producerId, coordinator: nodeId };
      });
    }),
  );
  return lists.flat().sort((a, b) => (a.transactionalId < b.transactionalId ? -1 : 1));
}

export async function describeTransaction(admin: Admin, transactionalId: string): Promise<TransactionDescription> {
  const description = await describeIfKnown(admin, transactionalId);
  if (description === null)
    throw new Failure(
      `No coordinator knows the transactional id ${transactionalId}.`,
      "`holdfast transaction list` shows all transactional ids.",
    );
  const { open } = await openTransactions(admin, description.partitions);
  const starts = new Map(
    open
      .filter(({ producerId }) => producerId === description.producerId)
      .map((each) => [nameOf(each), each.startOffset]),
  );
  const partitions = description.partitions.map((each) => ({ ...each, startOffset: starts.get(nameOf(each)) ?? null }));
  return { ...description, partitions };
}

/**
 * Returns hanging transactions. A transaction is hanging if it is open in a partition, no
 * coordinator will end it, and it has written nothing for longer than the maximum transaction
 * timeout. `unreportedPartitions` lists the partitions whose leader did not report its producers.
 * `isIncomplete` means that this had another reason than the user's rights.
 */
export async function findHangingTransactions(
  admin: Admin,
): Promise<{ hanging: OpenTransaction[]; unreportedPartitions: readonly string[]; isIncomplete: boolean }> {
  const { open, unreportedPartitions, denied } = await openTransactions(admin, null);
  const old = open.length === 0 ? [] : open.filter(await olderThanMaxTimeout(admin));
  const owners = await findOwners(admin, old);
  const hanging = old.filter((each) => !owners.has(ownerKey(each)));
  return { hanging, unreportedPartitions, isIncomplete: unreportedPartitions.length > denied };
}

/**
 * Returns a filter for open transactions that have written nothing for longer than the maximum
 * transaction timeout.
 */
export async function olderThanMaxTimeout(admin: Admin): Promise<(open: OpenTransaction) => boolean> {
  const limit = (await clusterTimeMs(admin)) - (await maxTransactionTimeoutMs(admin));
  return ({ lastWrite }) => lastWrite < limit;
}

/**
 * Aborts the hanging transaction that starts at `startOffset` by writing an abort marker to the
 * partition.
 */
export async function abortHangingTransaction(
  admin: Admin,
  place: TopicPartition & { readonly startOffset: number },
): Promise<OpenTransaction> {
  (await admin.any()).requireVersion(Apis.ListTransactions);
  await requireTopicRight(admin, "read", place.topic);
  await requireAllTransactionalIds(admin);
  const found = await findOpenTransaction(admin, place);
  const owner = (await findOwners(admin, [found])).get(ownerKey(found));
  if (owner !== undefined)
    throw new Failure(
      `The transaction at ${formatTransactionStart(place)} is not hanging: broker ${owner.coordinator} coordinates it for ${owner.transactionalId} (${owner.state}).`,
      `Either its producer will end it, or the coordinator will abort it ${owner.timeoutMs} ms after its start.`,
    );
  // The coordinator may have ended the transaction in the meantime, and the producer may have
  // started another one. In that case, `findOpenTransaction` throws, because no open transaction
  // starts at that offset.
  const { producerId, producerEpoch, coordinatorEpoch } = await findOpenTransaction(admin, place);
  const { topic, partition } = place;
  const marker = {
    producerId,
    producerEpoch,
    coordinatorEpoch: Math.max(coordinatorEpoch, 0),
    transactionResult: false,
    topics: [{ name: topic, partitionIndexes: [partition] }],
    transactionVersion: 0,
  };
  await retry(
    admin,
    `The transaction at ${formatTransactionStart(place)} was not aborted`,
    async () => {
      const link = await connectToLeader(admin, place);
      const { markers } = await link.call(Apis.WriteTxnMarkers, { markers: [marker] });
      return { errorCode: markers[0].topics[0].partitions[0].errorCode, result: null };
    },
    onCluster("alter"),
  );
  return found;
}

/**
 * Throws unless this user may describe every transactional id. Coordinators omit the others from
 * their lists, so a running transaction would seem to hang.
 */
async function requireAllTransactionalIds(admin: Admin): Promise<void> {
  const { errorCode } = await findCoordinator(await admin.any(), "*", "transaction");
  if (errorCode === ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
    throw new DeniedFailure("Cannot check that the transaction is hanging", onTransactionalId("describe", "*"));
}

export function formatTransactionStart({
  topic,
  partition,
  startOffset,
}: TopicPartition & { readonly startOffset: number }): string {
  return `${topic}:${partition}@${startOffset}`;
}

/**
 * Returns the open transaction that starts at `offset`: its coordinator's description, or the leader's if it is
 * hanging. Returns null if this user can see none.
 */
export async function findTransactionAt(
  admin: Admin,
  place: TopicPartition,
  offset: number,
): Promise<TransactionDescription | OpenTransaction | null> {
  const found = (await openTransactions(admin, [place])).open.find(({ startOffset }) => startOffset === offset);
  if (found === undefined) return null;
  const owner = (await findOwners(admin, [found])).get(ownerKey(found));
  return owner ?? ((await olderThanMaxTimeout(admin))(found) ? found : null);
}

async function findOpenTransaction(
  admin: Admin,
  place: TopicPartition & { readonly startOffset: number },
): Promise<OpenTransaction> {
  // If the topic or partition does not exist, this call throws an error that names it.
  await connectToLeader(admin, place);
  const { open, unreportedPartitions } = await openTransactions(admin, [place]);
  if (unreportedPartitions.length > 0)
    throw new Failure(`Cannot list the open transactions of ${unreportedPartitions[0]}`);
  const found = open.find(({ startOffset }) => startOffset === place.startOffset);
  if (found !== undefined) return found;
  throw new Failure(
    `No open transaction starts at ${formatTransactionStart(place)}.`,
    "`holdfast transaction list` shows hanging transactions.",
  );
}

async function connectToLeader(admin: Admin, { topic, partition }: TopicPartition): Promise<BrokerLink> {
  return retry(
    admin,
    `${topic}-${partition}`,
    async () => {
      const { topics } = await admin.metadata([topic]);
      const [{ errorCode, partitions }] = topics;
      if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) throw topicNotFound(topic);
      if (errorCode !== ErrorCode.NONE) return { errorCode, result: null as never };
      const found = partitions.find(({ partitionIndex }) => partitionIndex === partition);
      if (found === undefined)
        throw new Failure(
          `Topic ${topic} has no partition ${partition}; its last partition is ${partitions.length - 1}.`,
        );
      if (found.leaderId < 0) return { errorCode: ErrorCode.LEADER_NOT_AVAILABLE, result: null as never };
      return { errorCode: ErrorCode.NONE, result: await admin.broker(found.leaderId) };
    },
    onTopic("describe", topic),
  );
}

/**
 * Returns the open transactions in the given partitions (all partitions if null), as reported by
 * their leaders.
 */
export async function openTransactions(
  admin: Admin,
  wanted: readonly TopicPartition[] | null,
): Promise<{ open: OpenTransaction[]; unreportedPartitions: string[]; denied: number }> {
  const open: OpenTransaction[] = [];
  const unreportedPartitions: string[] = [];
  let denied = 0;
  if (wanted?.length === 0) return { open, unreportedPartitions, denied };
  const names = wanted === null ? null : new Set(wanted.map(nameOf));
  const { topics } = await admin.metadata(wanted === null ? null : [...groupPartitionsByTopic(wanted).keys()]);
  const byLeader = new Map<number, TopicPartition[]>();
  for (const { name, partitions } of topics) {
    for (const { partitionIndex, leaderId } of partitions) {
      const place = { topic: name ?? "", partition: partitionIndex };
      if (names !== null && !names.has(nameOf(place))) continue;
      const leaderPartitions = byLeader.get(leaderId);
      if (leaderId < 0) unreportedPartitions.push(`${nameOf(place)}: it has no leader.`);
      else if (leaderPartitions === undefined) byLeader.set(leaderId, [place]);
      else leaderPartitions.push(place);
    }
  }
  await Promise.all(
    [...byLeader].map(async ([leader, places]) => {
      const request = [...groupPartitionsByTopic(places)].map(([name, partitionIndexes]) => ({
        name,
        partitionIndexes,
      }));
      try {
        const link = await admin.broker(leader);
        const response = await link.call(Apis.DescribeProducers, { topics: request });
        for (const { name: topic, partitions } of response.topics) {
          for (const { partitionIndex: partition, errorCode, activeProducers } of partitions) {
            if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) denied++;
            if (errorCode !== ErrorCode.NONE)
              unreportedPartitions.push(
                errorFailure(errorCode, null, `${topic}-${partition}`, onTopic("read", topic)).message,
              );
            for (const each of activeProducers) {
              const { producerId, producerEpoch, coordinatorEpoch, lastTimestamp, currentTxnStartOffset } = each;
              if (currentTxnStartOffset < 0) continue;
              const transaction = { topic, partition, leader, startOffset: currentTxnStartOffset };
              open.push({ ...transaction, producerId, producerEpoch, coordinatorEpoch, lastWrite: lastTimestamp });
            }
          }
        }
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        unreportedPartitions.push(...places.map((place) => `${nameOf(place)}: ${error.message}`));
      }
    }),
  );
  open.sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
  return { open, unreportedPartitions: unreportedPartitions.sort(), denied };
}

/**
 * Returns the transactions that coordinators will end, keyed by `ownerKey`, with one entry per
 * partition.
 */
async function findOwners(
  admin: Admin,
  open: readonly OpenTransaction[],
): Promise<Map<string, TransactionDescription>> {
  const owners = new Map<string, TransactionDescription>();
  if (open.length === 0) return owners;
  for (const { transactionalId } of await listTransactions(admin, [...new Set(open.map((each) => each.producerId))])) {
    const description = await describeIfKnown(admin, transactionalId);
    for (const each of description?.partitions ?? [])
      owners.set(
        ownerKey({ ...each, producerId: description?.producerId ?? -1 }),
        description as TransactionDescription,
      );
  }
  return owners;
}

/**
 * Returns a key for a transaction in one partition. Reports from the partition's leader and from
 * the transaction's coordinator produce the same key.
 */
export function ownerKey(each: TopicPartition & { readonly producerId: number }): string {
  return `${each.producerId} ${nameOf(each)}`;
}

/** Describes transactions by their transactional ids. Omits those that no coordinator knows. */
export async function describeTransactions(admin: Admin, ids: readonly string[]): Promise<TransactionDescription[]> {
  const found = await Promise.all(ids.map((id) => describeIfKnown(admin, id)));
  return found.filter((each) => each !== null);
}

/** Describes a transaction; null if its coordinator does not know the transactional id. */
async function describeIfKnown(admin: Admin, transactionalId: string): Promise<TransactionDescription | null> {
  return retry(admin, `Transaction ${transactionalId}`, async () => {
    const { id, link } = await coordinatorOf(admin, transactionalId, "transaction");
    const request = { transactionalIds: [transactionalId] };
    const { transactionStates } = await link.call(Apis.DescribeTransactions, request, RESPONSE_TIMEOUT_MS);
    const [description] = transactionStates;
    if (description.errorCode === ErrorCode.TRANSACTIONAL_ID_NOT_FOUND)
      return { errorCode: ErrorCode.NONE, result: null };
    if (!isRetriable(description.errorCode))
      throwIfError(
        description.errorCode,
        null,
        `Transaction ${transactionalId}`,
        onTransactionalId("describe", transactionalId),
      );
    const result = {
      transactionalId,
      state: description.transactionState,
      coordinator: id,
      producerId: description.producerId,
      producerEpoch: description.producerEpoch,
      timeoutMs: description.transactionTimeoutMs,
      startedAt: description.transactionStartTimeMs < 0 ? null : description.transactionStartTimeMs,
      partitions: description.topics.flatMap(({ topic, partitions }) =>
        partitions.map((partition) => ({ topic, partition, startOffset: null })),
      ),
    };
    return { errorCode: description.errorCode, result };
  });
}

/** Returns the cluster's maximum transaction timeout, in ms. */
export async function maxTransactionTimeoutMs(admin: Admin): Promise<number> {
  const { brokers } = await admin.metadata([]);
  try {
    const entries = await configEntries(admin, { type: "broker", name: String(brokers[0].nodeId) });
    return Number(entries.find(({ name }) => name === "transaction.max.timeout.ms")?.value ?? DEFAULT_MAX_TIMEOUT_MS);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return DEFAULT_MAX_TIMEOUT_MS;
  }
}
