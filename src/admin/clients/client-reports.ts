export interface ClientRisk {
  readonly kind:
    | "acks-0"
    | "acks-1"
    | "no-idempotence"
    | "read-uncommitted"
    | "offsets-outside-transaction"
    | "no-generation";
  readonly message: string;
}

/** The connections that have the same client id, software, host and user. */
export interface ConnectedClient {
  readonly clientId: string;
  /** Name and version of the client library; "" if it sends none. */
  readonly software: string;
  readonly host: string;
  readonly user: string;
  readonly connections: number;
  /** The settings that the requests have revealed, such as "acks=all". */
  readonly settings: readonly string[];
  readonly risks: readonly ClientRisk[];
  /** Number of values that the client has pushed for a client metrics subscription. */
  readonly metricCount: number;
}

export type ClientIdentity = Pick<ConnectedClient, "clientId" | "software" | "host" | "user">;

/** The latest value of a metric that a client has pushed. */
export interface ClientMetric {
  /** Id of the running client. Several may have the same client id. */
  readonly instanceId: string;
  readonly name: string;
  /** Labels such as "topic=orders, partition=0". */
  readonly labels: string;
  readonly value: number;
}

export interface ClientsReport {
  /** The clients with risks come first. */
  readonly clients: readonly ConnectedClient[];
  /** Brokers that did not respond, or that run Apache Kafka or an earlier release of Holdfast. */
  readonly unreportedBrokers: readonly number[];
}
