import type { Fault, GroupPlan, MemberFault, MembersPlan, Scenario, TransactionPlan } from "./scenario.ts";

export function describeFault(fault: Fault): string {
  const target = fault.target === "node" ? `node ${fault.node + 1}` : fault.target;
  return `${(fault.atMs / 1000).toFixed(3)} s: ${fault.kind} ${target} for ${fault.durationMs} ms (${fault.a}, ${fault.b})`;
}

function describeMemberFaults(faults: readonly MemberFault[]): string {
  return faults
    .map(
      ({ atMs, kind, member, durationMs }) => `${(atMs / 1000).toFixed(3)} s ${kind} m${member} for ${durationMs} ms`,
    )
    .join(", ");
}

function describeMembers(group: string, { members, faults }: MembersPlan): string {
  return `${group}: ${members} members; ${describeMemberFaults(faults)}`;
}

function describeGroup(group: GroupPlan): string {
  return (
    `group ${group.name} on ${group.topics.join(", ")}: ${group.members} members (${group.staticMembers} static), ` +
    `${group.protocol === "classic" ? (group.cooperative ? "cooperative" : "eager") : `${group.protocol} protocol`}, session ${group.sessionMs} ms, rebalance ${group.rebalanceMs} ms; ${describeMemberFaults(group.faults)}`
  );
}

function describeTransactions({ partitions, timeoutMs, producers, takeovers }: TransactionPlan): string {
  const names = producers.map(({ name, isV2 }) => `${name} (${isV2 ? "an epoch for each transaction" : "one epoch"})`);
  const times = takeovers.map(({ atMs, producer }) => `${(atMs / 1000).toFixed(3)} s x${producer}`);
  return `transactions on ${partitions} partitions, timeout ${timeoutMs} ms: ${names.join(", ")}; taken over: ${times.join(", ")}`;
}

function describeRestore({ takenAtMs, atMs }: NonNullable<Scenario["restore"]>): string {
  return `snapshot at ${(takenAtMs / 1000).toFixed(3)} s, restored at ${(atMs / 1000).toFixed(3)} s`;
}

export function describeScenario(scenario: Scenario): string[] {
  const topics = scenario.topics.map(
    (t) => `${t.name} × ${t.partitions} (RF ${t.replicationFactor}, min ISR ${t.minInsync})`,
  );
  const net = scenario.network;
  return [
    `seed ${scenario.seed}: ${scenario.nodeCount} nodes, ack after ${scenario.ackAfter}, segments of ${scenario.segmentBytes} bytes, snapshots after ${scenario.snapshotBytes} bytes`,
    `topics ${topics.join(", ")}`,
    scenario.setsTimeouts
      ? `heartbeat ${scenario.heartbeatMs} ms, session ${scenario.sessionMs} ms, replica lag ${scenario.replicaLagMs} ms`
      : "default timeouts",
    `fetches of up to ${scenario.fetchBytes} bytes per partition`,
    `network ${net.latencyMinUs}–${net.latencyMinUs + net.latencySpreadUs} µs, spikes of up to ${net.spikeUs} µs (1 of ${net.spikeOneOf}), splits (1 of ${net.splitOneOf})`,
    `disk: read ${scenario.disk.readUs} µs, write ${scenario.disk.writeUs} µs, sync ${scenario.disk.syncUs} µs`,
    `${scenario.producers} producers (${scenario.inFlight} in flight), ${scenario.consumers} consumers, ${scenario.batchesPerSecond} batches/s`,
    `${scenario.logDirectories ?? 1} log directories, up to ${scenario.partitionsPerRequest ?? 1} partitions written at once`,
    ...scenario.groups.map(describeGroup),
    ...(scenario.shareGroup === undefined ? [] : [describeMembers("share group on all topics", scenario.shareGroup)]),
    ...(scenario.streamsGroup === undefined ? [] : [describeMembers("streams group", scenario.streamsGroup)]),
    ...(scenario.hasAuthorizer ? ["access control entries are created and deleted"] : []),
    ...(scenario.hasMoves ? ["partitions are reassigned, and replication is throttled"] : []),
    ...(scenario.tiers === undefined ? [] : [`tiered storage: ${JSON.stringify(scenario.tiers)}`]),
    ...(scenario.compaction === undefined ? [] : [`compaction: ${JSON.stringify(scenario.compaction)}`]),
    ...(scenario.limits === undefined ? [] : [`limits: ${JSON.stringify(scenario.limits)}`]),
    ...(scenario.hasServeDefaults ? ["the configs of the guide"] : []),
    ...(scenario.droppedOverrides?.length ? [`dropped overrides: ${scenario.droppedOverrides.join(", ")}`] : []),
    ...(scenario.loadStepMs === undefined ? [] : [`each step of loading the logs takes ${scenario.loadStepMs} ms`]),
    ...(scenario.properties === undefined ? [] : [`properties: ${JSON.stringify(scenario.properties)}`]),
    ...(scenario.hasUndo ? ["mistakes are made and undone"] : []),
    ...(scenario.hasDirectoryMoves ? ["replicas move between log directories"] : []),
    ...(scenario.hasRetention ? ["records expire, and their retention changes"] : []),
    ...(scenario.hasAdminTools ? ["administrators describe the cluster, and add users, partitions and configs"] : []),
    ...(scenario.hasLogins ? ["nodes log in to the controllers"] : []),
    ...(scenario.hasTls ? ["nodes use TLS among themselves"] : []),
    ...(scenario.operator === undefined ? [] : [`operator: ${JSON.stringify(scenario.operator)}`]),
    ...(scenario.growth === undefined ? [] : [`the quorum grows from node 1: ${JSON.stringify(scenario.growth)}`]),
    ...(scenario.hasQuotas ? ["client quotas are set and removed"] : []),
    ...(scenario.transactions === null ? [] : [describeTransactions(scenario.transactions)]),
    ...(scenario.restore === undefined ? [] : [describeRestore(scenario.restore)]),
    ...scenario.faults.map(describeFault),
  ];
}
