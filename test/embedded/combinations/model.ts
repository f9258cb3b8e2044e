export const PARTITIONS = 3;
export const BROKERS: readonly number[] = [1, 2, 3];

/** A record in the topic. All values are distinct. */
export interface ModelRecord {
  readonly value: string;
  readonly partition: number;
  /** Name of the producer whose open transaction contains the record; null if there is none. */
  openIn: string | null;
  /** Whether its retention has ended. A broker that was down then may still have the record. */
  isExpired: boolean;
}

/** The part of the model that a snapshot contains. */
export interface StoredState {
  /** The records that were not aborted, oldest first. */
  records: ModelRecord[];
  /** Full names of the namespace's topics. */
  namespaceTopics: string[];
  /** Whether the topic of the leftover clients exists. They must not bring it back. */
  hasLeftoverTopic: boolean;
  /** Whether an ACL lets the guest see the topic. */
  isGuestAllowed: boolean;
}

/**
 * State of a producer. It is `interrupted` if the cluster has ended its open transaction, so that
 * its commit must fail. It is `spent` if the guides say that it must be replaced.
 */
export type ProducerState = "idle" | "open" | "interrupted" | "spent";

/** The fault that keeps one broker out of the cluster. There is at most one, so no data may be lost. */
export interface Outage {
  readonly kind: "down" | "powerless" | "paused" | "isolated";
  readonly broker: number;
}

/**
 * What the cluster and its clients must show, according to the guides. The model depends only on
 * the steps, never on timing, so a seed always gives the same sequence.
 */
export class Model {
  readonly isSecure: boolean;
  stored: StoredState = { records: [], namespaceTopics: [], hasLeftoverTopic: false, isGuestAllowed: false };
  readonly snapshots: StoredState[] = [];
  outage: Outage | null = null;
  /** Whether a fault slows down or fails some requests. Clients must get through by retrying. */
  isDisturbed = false;
  /** State of each connected producer, by name. */
  readonly producers = new Map<string, ProducerState>();
  /** Names of the connected consumers. */
  readonly consumers = new Set<string>();
  /** Values that were committed at some time. Consumers must receive no others. */
  readonly committed = new Set<string>();
  /** Values of the transactions that were open while another one was aborted. */
  readonly enclosing = new Set<string>();
  /** Values that were written since the last restore. */
  private readonly recent = new Set<string>();
  private writes = 0;

  constructor(isSecure: boolean) {
    this.isSecure = isSecure;
  }

  /**
   * Whether clients get prompt responses. A paused or isolated broker keeps its clients waiting
   * until their own timeouts.
   */
  get isServing(): boolean {
    return this.outage?.kind !== "paused" && this.outage?.kind !== "isolated";
  }

  /** Adds one record to each partition, and returns their values. */
  write(writer: string, outcome: "committed" | "open" | "aborted"): string[] {
    this.writes++;
    const enclosing = outcome === "aborted" ? this.stored.records.filter(({ openIn }) => openIn !== null) : [];
    for (const { value } of enclosing) this.enclosing.add(value);
    return Array.from({ length: PARTITIONS }, (_, partition) => {
      const value = `${writer}-${this.writes}-${partition}`;
      const openIn = outcome === "open" ? writer : null;
      if (outcome !== "aborted") this.stored.records.push({ value, partition, openIn, isExpired: false });
      if (outcome === "committed") this.committed.add(value);
      this.recent.add(value);
      return value;
    });
  }

  endTransaction(producer: string, isCommit: boolean): void {
    const own = this.stored.records.filter(({ openIn }) => openIn === producer);
    if (!isCommit) this.stored.records = this.stored.records.filter((record) => !own.includes(record));
    for (const record of isCommit ? own : []) {
      record.openIn = null;
      this.committed.add(record.value);
    }
  }

  /** Applies enough skipped time for all open transactions to time out. */
  timeOutTransactions(): void {
    for (const producer of openTransactions(this.stored)) this.endTransaction(producer, false);
    this.interruptProducers();
  }

  /** Applies enough skipped time for all records and transactional ids to expire. */
  expire(): void {
    for (const record of this.stored.records) record.isExpired = true;
    for (const [name, state] of this.producers)
      if (isTransactional(name) && state === "idle") this.producers.set(name, "spent");
  }

  restore(snapshot: StoredState): void {
    this.stored = structuredClone(snapshot);
    this.recent.clear();
    if (this.outage?.kind !== "isolated") this.outage = null;
    this.interruptProducers();
    for (const producer of openTransactions(snapshot)) this.producers.set(producer, "spent");
  }

  /** Returns the values that each consumer group must receive, at least once. */
  owedValues(): string[] {
    return visibleValues(this.stored).filter((value) => this.recent.has(value));
  }

  private interruptProducers(): void {
    for (const [name, state] of this.producers) if (state === "open") this.producers.set(name, "interrupted");
  }
}

export function isTransactional(producer: string): boolean {
  return producer.endsWith(".transactional");
}

/** Returns the unexpired values that a read_committed consumer can read, by partition and offset. */
export function visibleValues({ records }: StoredState): string[] {
  return Array.from({ length: PARTITIONS }, (_, index) => {
    const log = records.filter(({ partition }) => partition === index);
    const firstOpen = log.findIndex(({ openIn }) => openIn !== null);
    return log.slice(0, firstOpen < 0 ? log.length : firstOpen);
  }).flatMap((log) => log.filter(({ isExpired }) => !isExpired).map(({ value }) => value));
}

function openTransactions({ records }: StoredState): Set<string> {
  return new Set(records.flatMap(({ openIn }) => openIn ?? []));
}
