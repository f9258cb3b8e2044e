import type { ClientSettings } from "../../../../src/cluster/security/cluster-security.ts";

export type LibraryName = "java" | "librdkafka" | "kafkajs";
type Config = Readonly<Record<string, string>>;

/** A kind of client, such as a transactional producer. */
export interface ClientKind {
  readonly role: "producer" | "consumer";
  /** Libraries that offer this kind. */
  readonly libraries: readonly LibraryName[];
  /** Returns the settings of a client called `name`, under the names that Java and librdkafka share. */
  config(name: string): Config;
}

/** Longer than any sequence takes, so that only skipped time ends a transaction. */
export const TRANSACTION_TIMEOUT_MINUTES = 10;
/** The shortest session that brokers allow. A member that failed to leave blocks its group this long. */
export const SESSION_TIMEOUT_MS = 6_000;
export const HEARTBEAT_INTERVAL_MS = 200;

const CLASSIC: Config = {
  "group.protocol": "classic",
  "session.timeout.ms": String(SESSION_TIMEOUT_MS),
  "heartbeat.interval.ms": String(HEARTBEAT_INTERVAL_MS),
};
const CONSUMER_PROTOCOL: Config = { "group.protocol": "consumer" };
const ALL: readonly LibraryName[] = ["java", "librdkafka", "kafkajs"];
const MODERN: readonly LibraryName[] = ["java", "librdkafka"];

/** Every sequence connects one client of each kind. Each consumer has a group of its own. */
export const CLIENT_KINDS: Readonly<Record<string, ClientKind>> = {
  idempotent: { role: "producer", libraries: ALL, config: () => ({ "enable.idempotence": "true" }) },
  // kafkajs is left out, because it does not retry a commit when the coordinator moves.
  transactional: {
    role: "producer",
    libraries: MODERN,
    config: (name) => ({
      "transactional.id": name,
      "transaction.timeout.ms": String(TRANSACTION_TIMEOUT_MINUTES * 60_000),
    }),
  },
  classic: { role: "consumer", libraries: ALL, config: () => CLASSIC },
  "classic-static": {
    role: "consumer",
    libraries: MODERN,
    config: (name) => ({ ...CLASSIC, "group.instance.id": name }),
  },
  kip848: { role: "consumer", libraries: MODERN, config: () => CONSUMER_PROTOCOL },
  "kip848-static": {
    role: "consumer",
    libraries: MODERN,
    config: (name) => ({ ...CONSUMER_PROTOCOL, "group.instance.id": name }),
  },
};

/** Splits a client's name, such as "java.transactional". */
export function parseClientName(name: string): { readonly library: LibraryName; readonly kind: string } {
  const [library, kind] = name.split(".");
  return { library: library as LibraryName, kind };
}

/** A client to connect. */
export interface ClientSpec {
  readonly name: string;
  readonly kind: ClientKind;
  readonly topic: string;
  readonly bootstrapServers: string;
  /** TLS and login settings; null if the cluster is not secured. */
  readonly login: ClientSettings | null;
  onRecord(value: string): void;
  /** Called with each error that a consumer reports. Consumers recover from most errors. */
  onProblem(text: string): void;
}

/** A connected client. Consumers read in the background, and support only `close`. */
export interface Client {
  /** Writes one value to each partition, and waits for the acknowledgements. */
  send(values: readonly string[]): Promise<void>;
  transact(action: "begin" | "commit" | "abort"): Promise<void>;
  close(): Promise<void>;
}

export interface Library {
  connect(spec: ClientSpec): Promise<Client>;
  /** Ends all clients, even those that hang. `connect` still works afterwards. */
  abandon(): Promise<void>;
}
