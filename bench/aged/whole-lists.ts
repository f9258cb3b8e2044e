import assert from "node:assert/strict";
import { Apis } from "../../src/core/protocol/apis.ts";
import { PARTITIONS, range, type StateClient, TIMEOUT_MS } from "../../test/support/state/fillers.ts";
import { JOB_PARTITIONS, JOBS } from "../../test/support/state/history.ts";

/** Asks each broker for all its groups, offsets, transactions and producers at once, as Kafka's tools and exporters do. */
export async function requestWholeLists(client: StateClient): Promise<void> {
  for (const link of new Set(range(PARTITIONS).map((index) => client.leader(index)))) {
    const groupIds = (await link.call(Apis.ListGroups, {}, TIMEOUT_MS)).groups.map(({ groupId }) => groupId);
    await link.call(Apis.DescribeGroups, { groups: groupIds }, TIMEOUT_MS);
    await link.call(Apis.ConsumerGroupDescribe, { groupIds }, TIMEOUT_MS);
    const groups = groupIds.map((groupId) => ({ groupId, topics: null }));
    const fetched = await link.call(Apis.OffsetFetch, { groups }, TIMEOUT_MS);
    assert.ok(fetched.groups.every(({ topics }) => topics[0].partitions.length === PARTITIONS));
    const { transactionStates } = await link.call(Apis.ListTransactions, {}, TIMEOUT_MS);
    const transactionalIds = transactionStates.map(({ transactionalId }) => transactionalId);
    await link.call(Apis.DescribeTransactions, { transactionalIds }, TIMEOUT_MS);
    await link.call(
      Apis.DescribeProducers,
      { topics: [{ name: JOBS, partitionIndexes: range(JOB_PARTITIONS) }] },
      TIMEOUT_MS,
    );
  }
}
