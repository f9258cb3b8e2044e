import { Apis } from "../../protocol/apis.ts";
import type { ProduceRequest } from "../../protocol/messages/00-produce.ts";
import type { DescribeClusterResponse } from "../../protocol/messages/60-describe-cluster.ts";
import { NO_PRODUCER_ID, producerEpoch, producerId } from "../../protocol/records/batch.ts";
import { principalText } from "../../security/principal.ts";
import type { ClientConnection, ConnectionObserver, Request } from "../front/request.ts";
import type { ClientUse } from "../health/client-findings.ts";
import { firstBatch, ObservedSettings } from "./observed-settings.ts";
import { isOwnRequest } from "./own-requests.ts";

type ConnectionReport = NonNullable<DescribeClusterResponse["clients"]>["connections"][number];

interface Client {
  readonly clientId: string;
  readonly settings: ObservedSettings;
  producerId: number;
  producerEpoch: number;
}

/** The name and the version together could exceed the length of a string in the protocol. */
const MAX_SOFTWARE_LENGTH = 200;

/** The settings that each open client connection has revealed. */
export class ConnectedSettings implements ConnectionObserver {
  /** The value is null for a connection of another node or of Holdfast's own tools. */
  private readonly connections = new Map<ClientConnection, Client | null>();

  onRequest(request: Request): void {
    const { connection } = request;
    let client = this.connections.get(connection);
    if (client === undefined) {
      client = isOwnRequest(request)
        ? null
        : {
            clientId: request.clientId ?? "",
            settings: new ObservedSettings(),
            producerId: NO_PRODUCER_ID,
            producerEpoch: -1,
          };
      this.connections.set(connection, client);
      connection.observe(this);
    }
    if (client === null) return;
    client.settings.update(request);
    const batch = request.api.key === Apis.Produce.key ? firstBatch(request.body as ProduceRequest) : null;
    if (batch === null) return;
    client.producerId = producerId(batch, 0);
    client.producerEpoch = producerEpoch(batch, 0);
  }

  onConnectionClosed(connection: ClientConnection): void {
    this.connections.delete(connection);
  }

  /** Lists the connections of all clients. */
  uses(): ClientUse[] {
    return [...this.connections].flatMap(([connection, client]) =>
      client === null ? [] : { connection, producerId: client.producerId, producerEpoch: client.producerEpoch },
    );
  }

  /** Lists the connections that have produced, fetched or used a group. */
  report(): ConnectionReport[] {
    return [...this.connections].flatMap(([connection, client]) => {
      if (client === null) return [];
      const { clientId, settings } = client;
      if (!settings.hasProduced && !settings.hasFetched && settings.groupId === "") return [];
      return { ...settings, clientId, ...identityOf(connection) };
    });
  }
}

export function identityOf(connection: ClientConnection): Pick<ConnectionReport, "software" | "host" | "user"> {
  const { clientSoftwareName: name, clientSoftwareVersion: version, remoteAddress: host } = connection;
  const software = name === "unknown" ? "" : `${name} ${version}`.slice(0, MAX_SOFTWARE_LENGTH);
  return { software, host, user: principalText(connection.authentication.principal) };
}
