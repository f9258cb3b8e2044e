import { Apis } from "../../../../src/core/protocol/apis.ts";
import type { Client } from "../client.ts";
import { describeConfigs, Resource } from "./configs.ts";
import { observer } from "./nodes.ts";
import { read } from "./records.ts";
import { logIn } from "./security.ts";

/** Asks for everything that the cluster has stored, so that each accepted value must be sent again. */
export function describeEverything(c: Client): void {
  const topics = c.call(c.broker, Apis.Metadata, { topics: null })?.topics ?? [];
  for (const { name } of topics) read(c, c.topic(name ?? ""));
  c.call(c.broker, Apis.DescribeTopicPartitions, {});
  c.call(c.admin, Apis.ListPartitionReassignments, { topics: null });
  const resources = c.call(c.broker, Apis.ListConfigResources, {}, { from: 1 })?.configResources ?? [];
  for (const { resourceType, resourceName } of resources) describeConfigs(c, resourceType, resourceName);
  describeConfigs(c, Resource.broker, "");
  describeGroups(c);
  const transactions = c.call(c.transactionCoordinator, Apis.ListTransactions, {})?.transactionStates ?? [];
  c.call(c.transactionCoordinator, Apis.DescribeTransactions, {
    transactionalIds: transactions.map((each) => each.transactionalId),
  });
  describeNodes(c);
  const any = { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 };
  c.call(c.admin, Apis.DescribeAcls, { ...any, resourceNameFilter: null, principalFilter: null, hostFilter: null });
  c.call(c.broker, Apis.DescribeClientQuotas, {});
  c.call(c.admin, Apis.DescribeUserScramCredentials, { users: null });
  logIn(c);
  c.call(c.broker, Apis.DescribeDelegationToken, { owners: null });
}

export function describeGroups(c: Client): void {
  const to = c.groupCoordinator;
  const groupIds = c.call(to, Apis.ListGroups, {})?.groups.map(({ groupId }) => groupId) ?? [];
  c.call(to, Apis.DescribeGroups, { groups: groupIds });
  for (const api of [Apis.ConsumerGroupDescribe, Apis.ShareGroupDescribe, Apis.StreamsGroupDescribe])
    c.call(to, api, { groupIds });
  const groups = groupIds.map((groupId) => ({ groupId, topics: null }));
  c.call(to, Apis.OffsetFetch, { groups }, { from: 8 });
  c.call(to, Apis.DescribeShareGroupOffsets, { groups, includeInFlight: true });
}

function describeNodes(c: Client): void {
  c.call(c.admin, Apis.ApiVersions, { clientSoftwareName: "client", clientSoftwareVersion: "1" });
  c.call(
    c.broker,
    Apis.DescribeLogDirs,
    { topics: null, includeHealth: true, includeRemote: true, includeForgotten: true },
    { from: 2 },
  );
  c.call(c.broker, Apis.DescribeLogDirs, { stopCheck: {} }, { from: 2 });
  const questions = [
    { includeFencedBrokers: true },
    { includeClients: true },
    { includeRetention: true },
    { includeAccess: true },
    { backup: { includeMetadata: true } },
    { undo: { action: "list" } },
  ];
  for (const body of questions) c.call(c.broker, Apis.DescribeCluster, body, { from: 2 });
  c.call(c.controller, Apis.DescribeCluster, { endpointType: 2 }, { from: 1 });
  observer(c);
}
