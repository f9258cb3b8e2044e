/** A SCRAM-SHA-512 user, and the PEM certificate that its client trusts. */
export interface Login {
  readonly username: string;
  readonly password: string;
  readonly authority: string;
}

/** The argument of a client program, as JSON. */
export interface ClientSettings {
  readonly servers: string;
  /** Null for plaintext. */
  readonly login: Login | null;
  /** Topic that the program writes to. */
  readonly topic: string;
  /** Topics that the program's groups read. */
  readonly topics: readonly string[];
  readonly partitions: number;
  /** First number for records, transactions and instances, which stay unique across restarts. */
  readonly firstNumber: number;
  /** Value that librdkafka sends before each record, with the same key; null for none. */
  readonly draft: string | null;
  /** Size of a header that each record gets, in bytes; 0 for none. */
  readonly paddingBytes: number;
  /** Timeout of requests, sessions and transactions, in ms. */
  readonly timeoutMs: number;
}
