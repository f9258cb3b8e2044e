import { nameOf } from "../core/base/topic-partition.ts";
import type { Admin } from "./admin.ts";
import { clusterTimeMs } from "./cluster-time.ts";
import { logOffsets } from "./records/partition-offsets.ts";
import type { TransactionReport, TransactionsReport } from "./reports.ts";
import {
  describeTransactions,
  listTransactions,
  type OpenTransaction,
  olderThanMaxTimeout,
  openTransactions,
  ownerKey,
  type TransactionDescription,
} from "./transactions.ts";

/** Maximum number of transactions to describe. Further transactions are only counted. */
const MAX_DESCRIBED_TRANSACTIONS = 200;
const ENDED_STATES: ReadonlySet<string> = new Set(["Empty", "CompleteCommit", "CompleteAbort", "Dead"]);

/**
 * Returns all transactions that have not ended, and the partitions in which they block
 * read_committed consumers.
 */
export async function reportTransactions(admin: Admin): Promise<TransactionsReport> {
  const active = (await listTransactions(admin)).filter(({ state }) => !ENDED_STATES.has(state));
  const known = await describeTransactions(
    admin,
    active.slice(0, MAX_DESCRIBED_TRANSACTIONS).map(({ transactionalId }) => transactionalId),
  );
  const { open, unreportedPartitions } = await openTransactions(admin, null);
  const waiting = await countWithheldOffsets(admin, open);
  const byOwner = new Map(open.map((each) => [ownerKey(each), each]));
  const owned = known
    .filter(({ state }) => !ENDED_STATES.has(state))
    .map((each): TransactionReport => ownedReport(each, byOwner, waiting));
  const names = new Set(known.flatMap((each) => each.partitions.map((place) => ownerKey({ ...each, ...place }))));
  // If some transactions were not described, an open transaction that seems to have no coordinator
  // may be one of them.
  const unowned = active.length > MAX_DESCRIBED_TRANSACTIONS ? [] : open.filter((each) => !names.has(ownerKey(each)));
  const isOld = unowned.length === 0 ? () => false : await olderThanMaxTimeout(admin);
  const hanging = unowned.filter(isOld).map((each) => hangingReport(each, waiting));
  const transactions = [...hanging, ...owned].sort((a, b) => (a.since ?? 0) - (b.since ?? 0));
  const more = Math.max(0, active.length - MAX_DESCRIBED_TRANSACTIONS);
  return { now: await clusterTimeMs(admin), transactions, more, unreportedPartitions };
}

function ownedReport(
  {
    transactionalId,
    state,
    coordinator,
    producerId,
    producerEpoch,
    startedAt,
    timeoutMs,
    partitions,
  }: TransactionDescription,
  open: ReadonlyMap<string, OpenTransaction>,
  waiting: ReadonlyMap<OpenTransaction, number>,
): TransactionReport {
  const places = partitions.map(({ topic, partition }) => {
    const found = open.get(ownerKey({ topic, partition, producerId }));
    const startOffset = found?.startOffset ?? null;
    return { topic, partition, startOffset, waiting: found === undefined ? null : (waiting.get(found) ?? null) };
  });
  const since = startedAt;
  const endsBy = state === "Ongoing" && startedAt !== null ? startedAt + timeoutMs : null;
  return { transactionalId, state, coordinator, producerId, producerEpoch, since, endsBy, partitions: places };
}

function hangingReport(each: OpenTransaction, waiting: ReadonlyMap<OpenTransaction, number>): TransactionReport {
  const { topic, partition, startOffset, producerId, producerEpoch, lastWrite } = each;
  const partitions = [{ topic, partition, startOffset, waiting: waiting.get(each) ?? null }];
  const ownerless = { transactionalId: null, state: "Hanging", coordinator: null, endsBy: null };
  return { ...ownerless, producerId, producerEpoch, since: lastWrite, partitions };
}

/** Returns the number of offsets that each transaction holds back from read_committed consumers. */
async function countWithheldOffsets(
  admin: Admin,
  open: readonly OpenTransaction[],
): Promise<Map<OpenTransaction, number>> {
  const first = new Map<string, OpenTransaction>();
  for (const each of open) {
    const before = first.get(nameOf(each));
    if (before === undefined || each.startOffset < before.startOffset) first.set(nameOf(each), each);
  }
  const ends = await logOffsets(admin, [...first.values()], false);
  return new Map(
    [...first].flatMap(([name, each]) => {
      const end = ends.get(name)?.end ?? -1;
      return end < 0 ? [] : [[each, Math.max(0, end - each.startOffset)] as const];
    }),
  );
}
