import { Apis } from "../../core/protocol/apis.ts";
import type { DescribeClusterResponse } from "../../core/protocol/messages/60-describe-cluster.ts";
import { NoResponseFailure } from "../../runtime/failure.ts";
import { onCluster } from "../access/rights.ts";
import { type Admin, throwIfError } from "../admin.ts";
import type { ClientIdentity, ClientMetric, ClientsReport, ConnectedClient } from "./client-reports.ts";
import { risksOf, settingsText } from "./client-risks.ts";

type BrokerReport = NonNullable<DescribeClusterResponse["clients"]>;
type Connection = BrokerReport["connections"][number];
type Instance = BrokerReport["instances"][number];

/** Brokers keep only this much of the id of a client that pushes metrics. */
const INSTANCE_CLIENT_ID_CHARS = 200;

/** Lists the connected producers and consumers. Throws a `Failure` without Describe on the cluster. */
export async function reportClients(admin: Admin): Promise<ClientsReport> {
  const ids = await brokerIds(admin);
  const reports = await Promise.all(ids.map((id) => reportOf(admin, id, null)));
  const all = reports.flatMap((report) => report?.connections ?? []);
  const metricCounts = new Map<string, number>();
  for (const instance of instancesIn(reports)) {
    const key = instanceKey(instance);
    metricCounts.set(key, (metricCounts.get(key) ?? 0) + instance.metricCount);
  }
  const hasTransactions = all.some(({ isTransactional }) => isTransactional);
  const byClient = new Map<string, Connection[]>();
  for (const connection of all) {
    const key = JSON.stringify([connection.clientId, connection.software, connection.host, connection.user]);
    if (!byClient.get(key)?.push(connection)) byClient.set(key, [connection]);
  }
  const clients = [...byClient.values()].map((connections) => ({
    ...summarize(connections, hasTransactions),
    metricCount: metricCounts.get(instanceKey(connections[0])) ?? 0,
  }));
  return {
    clients: clients.sort((a, b) => b.risks.length - a.risks.length || a.clientId.localeCompare(b.clientId)),
    unreportedBrokers: ids.filter((_, at) => reports[at] === null),
  };
}

/** Returns the metrics that a connected client has pushed, sorted by name. */
export async function reportClientMetrics(admin: Admin, client: ClientIdentity): Promise<ClientMetric[]> {
  const clientId = client.clientId.slice(0, INSTANCE_CLIENT_ID_CHARS);
  const reports = await Promise.all((await brokerIds(admin)).map((id) => reportOf(admin, id, clientId)));
  return instancesIn(reports)
    .filter((instance) => instanceKey(instance) === instanceKey(client))
    .flatMap(({ instanceId, metrics }) =>
      metrics.map(({ name, labels, value }) => ({ instanceId, name, labels, value })),
    )
    .sort((a, b) => a.name.localeCompare(b.name) || a.labels.localeCompare(b.labels));
}

/** A client that has moved to another broker is briefly known to both. */
function instancesIn(reports: readonly (BrokerReport | null)[]): Instance[] {
  const all = reports.flatMap((report) => report?.instances ?? []);
  return [...new Map(all.map((instance) => [instance.instanceId, instance])).values()];
}

function instanceKey({ clientId, software, host, user }: ClientIdentity): string {
  return JSON.stringify([clientId.slice(0, INSTANCE_CLIENT_ID_CHARS), software, host, user]);
}

async function brokerIds(admin: Admin): Promise<number[]> {
  return (await admin.metadata([])).brokers.map(({ nodeId }) => nodeId).sort((a, b) => a - b);
}

async function reportOf(admin: Admin, id: number, metricsOf: string | null): Promise<BrokerReport | null> {
  try {
    const link = await admin.broker(id);
    if ((link.versionOf(Apis.DescribeCluster) ?? 0) < 2) return null;
    const { errorCode, errorMessage, clients } = await link.call(Apis.DescribeCluster, {
      includeClients: true,
      metricsOf,
    });
    throwIfError(errorCode, errorMessage, "The clients cannot be listed", onCluster("describe"));
    return clients;
  } catch (error) {
    if (error instanceof NoResponseFailure) return null;
    throw error;
  }
}

/** Judges each connection by itself, because different programs may share a library's default client id. */
function summarize(connections: readonly Connection[], hasTransactions: boolean): Omit<ConnectedClient, "metricCount"> {
  const [{ clientId, software, host, user }] = connections;
  const risks = connections.flatMap((each) => risksOf(each, hasTransactions));
  return {
    ...{ clientId, software, host, user, connections: connections.length },
    settings: [...new Set(connections.flatMap(settingsText))],
    risks: [...new Map(risks.map((risk) => [risk.kind, risk])).values()],
  };
}
