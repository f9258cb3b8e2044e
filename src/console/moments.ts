// The events that occur between sending a message and receiving its acknowledgement, and what
// happens to the message if the leader is killed at one of those events.

/** Conditions under which the message is sent. */
export interface Setup {
  /** Whether the leader is cut off from its followers. */
  readonly isCut: boolean;
  /**
   * -1 if all in-sync replicas must have the message before it is acknowledged; 1 if only the
   * leader must.
   */
  readonly acks: -1 | 1;
}

/** An event on the message's path, at which the leader can be killed. */
export interface Mark {
  /** Time since the message was sent, in µs. */
  readonly us: number;
  /**
   * Position of the event among the brokers' events in the same microsecond, starting at 1; 0 means
   * after all of them.
   */
  readonly nth: number;
  /**
   * Kind of the event, as in `holdfast events`. `sent` and `answered` are events of the producer.
   */
  readonly kind: string;
  /** Id of the broker on which the event occurred; −1 for the producer. */
  readonly broker: number;
  /** Id of the other broker involved in the event; −1 if there is none. */
  readonly peer: number;
  /**
   * Brokers that have the message at the time of the event, in the order in which they received it.
   */
  readonly had: readonly number[];
  readonly isPromised: boolean;
}

export interface Way {
  readonly leader: number;
  readonly brokers: readonly number[];
  readonly marks: readonly Mark[];
}

/**
 * What happened to the message: "kept" (acknowledged and still in the log), "unpromised" (not
 * acknowledged but in the log), "gone" (not acknowledged and lost) or "lost" (acknowledged but
 * lost).
 */
export type Fate = "kept" | "unpromised" | "gone" | "lost";

/** The result of a run in which the leader was killed. */
export interface Death {
  readonly fate: Fate;
  /** Brokers that had the message when the leader was killed. */
  readonly had: readonly number[];
  /** Leader after the election. */
  readonly leader: number;
}

/**
 * Simulates runs that each send one message. Each run has its own cluster and is deterministic for
 * its seed. `way` runs without a fault, and `death` kills the leader at `mark`.
 */
export interface MomentRuns {
  way(seed: number): Promise<Way>;
  death(seed: number, setup: Setup, mark: Mark): Promise<Death>;
}
