import { Apis } from "../../core/protocol/apis.js";
import type { DescribeClusterResponse } from "../../core/protocol/messages/60-describe-cluster.js";
import { onCluster } from "../access/rights.js";
import { type Admin, throwIfError } from "../admin.js";
import { NoResponseFailure } from "../failure.js";
import type { ClientsReport, ConnectedClient } from "./client-reports.js";
import { risksOf, settingsText } from "./client-risks.js";

type Connection = NonNullable<DescribeClusterResponse["clients"]>["connections"][number];

/** Lists the connected producers and consumers. Throws a `Failure` without Describe on the cluster. */
export async function reportClients(admin: Admin): Promise<ClientsReport> {
  const ids = (await admin.metadata([])).brokers.map(({ nodeId }) => nodeId).sort((a, b) => a - b);
  const reports = await Promise.all(ids.map((id) => connectionsOf(admin, id)));
  const all = reports.flatMap((connections) => connections ?? []);
  const hasTransactions = all.some(({ isTransactional }) => isTransactional);
  const byClient = new Map<string, Connection[]>();
  for (const connection of all) {
    const key = JSON.stringify([connection.clientId, connection.software, connection.host, connection.user]);
    if (!byClient.get(key)?.push(connection)) byClient.set(key, [connection]);
  }
  const clients = [...byClient.values()].map((connections) => summarize(connections, hasTransactions));
  return {
    clients: clients.sort((a, b) => b.risks.length - a.risks.length || a.clientId.localeCompare(b.clientId)),
    unreportedBrokers: ids.filter((_, at) => reports[at] === null),
  };
}

async function connectionsOf(admin: Admin, id: number): Promise<readonly Connection[] | null> {
  try {
    const link = await admin.broker(id);
    if ((link.versionOf(Apis.DescribeCluster) ?? 0) < 2) return null;
    const { errorCode, errorMessage, clients } = await link.call(Apis.DescribeCluster, { includeClients: true });
    throwIfError(errorCode, errorMessage, "The clients cannot be listed", onCluster("describe"));
    return clients?.connections ?? null;
  } catch (error) {
    if (error instanceof NoResponseFailure) return null;
    throw error;
  }
}

/** Judges each connection by itself, because different programs may share a library's default client id. */
function summarize(connections: readonly Connection[], hasTransactions: boolean): ConnectedClient {
  const [{ clientId, software, host, user }] = connections;
  const risks = connections.flatMap((each) => risksOf(each, hasTransactions));
  return {
    ...{ clientId, software, host, user, connections: connections.length },
    settings: [...new Set(connections.flatMap(settingsText))],
    risks: [...new Map(risks.map((risk) => [risk.kind, risk])).values()],
  };
}
