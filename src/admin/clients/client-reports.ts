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
}

export interface ClientsReport {
  /** The clients with risks come first. */
  readonly clients: readonly ConnectedClient[];
  /** Brokers that did not respond, or that run Apache Kafka or an earlier release of Holdfast. */
  readonly unreportedBrokers: readonly number[];
}
