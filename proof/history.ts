/** A partition of a topic, such as "kafkajs-0". */
export type PartitionName = string;

/** A record that a producer is about to send. Its value is unique in the history. */
export interface Send {
  readonly type: "send";
  /** Instance of the client's producer. Records of different instances have no order. */
  readonly producer: string;
  readonly partition: PartitionName;
  readonly value: string;
  /** Number of the client's transaction, which also commits this number as an offset. */
  readonly transaction?: number;
}

/** A record that a member of the client's group has received, with `read_committed`. */
export interface Read {
  readonly type: "read";
  readonly member: string;
  readonly partition: PartitionName;
  readonly offset: number;
  readonly value: string;
}

/**
 * A step of a client. Clients report an attempt before they make it, and a success afterwards. An
 * attempt without a success has an unknown outcome, even if the client saw an error.
 */
export type Step =
  | Send
  | Read
  /** `offset` is null if the library does not know it. */
  | { readonly type: "acknowledged"; readonly value: string; readonly offset: number | null }
  | { readonly type: "committing" | "committed" | "aborted"; readonly transaction: number }
  /** The member starts at new positions, after a rebalance or a seek. */
  | { readonly type: "assigned"; readonly member: string; readonly partitions: readonly PartitionName[] }
  | {
      readonly type: "committing-offset" | "committed-offset";
      readonly member: string;
      readonly partition: PartitionName;
      readonly offset: number;
    }
  | { readonly type: "stopped" }
  /** An error or a fault, for people who read the history. */
  | { readonly type: "note"; readonly text: string };

export type Event = Step & {
  /** Name of the client, which is also its group id and its transactional id. */
  readonly client: string;
  /** Time at the client, in ms since 1970. */
  readonly at: number;
};

export interface LogRecord {
  readonly partition: PartitionName;
  readonly offset: number;
  readonly value: string;
}

/** The committed records that a broker served at the end, as the leader of all partitions. */
export interface FinalLog {
  readonly broker: number;
  readonly records: readonly LogRecord[];
}

export interface History {
  /** Events, in order for each client. */
  readonly events: readonly Event[];
  readonly logs: readonly FinalLog[];
  /** Committed offsets at the end, by group and partition. */
  readonly offsets: Readonly<Record<string, Readonly<Record<PartitionName, number>>>>;
  /** Topics in `logs` to which no group subscribes. */
  readonly unconsumedTopics?: readonly string[];
}
