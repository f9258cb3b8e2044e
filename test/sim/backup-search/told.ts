/** The true times of a request, in ms since 1970. A request without a success may still have taken effect. */
export interface Timing {
  readonly sentMs: number;
  /** Infinite until the client is told of a success. */
  ackedMs: number;
  /** When the operator went back to a copy from before the request; infinite if never. */
  undoneMs: number;
}

export interface LogId {
  readonly topic: string;
  /** Empty until the topic's creation is acknowledged. */
  topicId: string;
  readonly partition: number;
}

export type Request =
  | ({ readonly kind: "create"; readonly isCompacted: boolean } & LogId)
  | { readonly kind: "delete-topic"; readonly topicId: string }
  | ({ readonly kind: "delete-records"; readonly offset: number } & LogId)
  /** Each value is written once. The offset is −1 until it is acknowledged. */
  | ({ readonly kind: "record"; readonly key: string; readonly value: string | null; offset: number } & InTransaction)
  /** Each tag is committed once, as the position's metadata. */
  | ({ readonly kind: "position"; readonly group: string; readonly tag: string; offset: number } & InTransaction)
  /** It is sent only after all of the transaction's requests were acknowledged. */
  | { readonly kind: "commit"; readonly transaction: number };

/** `transaction` is 0 outside of one. */
type InTransaction = LogId & { readonly transaction: number };

export type Fact<Kind = Request["kind"]> = Request & Timing & { readonly kind: Kind };

export function factsOf<Kind extends Request["kind"]>(facts: readonly Fact[], kind: Kind): Fact<Kind>[] {
  return facts.filter((fact): fact is Fact<Kind> => fact.kind === kind);
}

export function isSameLog(one: LogId, other: LogId): boolean {
  return one.topicId === other.topicId && one.partition === other.partition;
}

/** All that the clients have asked for and were told, in the order in which they asked. */
export class Told {
  readonly facts: Fact[] = [];
  private readonly trueMs: () => number;

  constructor(trueMs: () => number) {
    this.trueMs = trueMs;
  }

  send<R extends Request>(request: R): R & Timing {
    const never = Number.POSITIVE_INFINITY;
    const fact = { ...request, sentMs: this.trueMs(), ackedMs: never, undoneMs: never };
    this.facts.push(fact);
    return fact;
  }

  acknowledge(fact: Timing): void {
    fact.ackedMs = this.trueMs();
  }

  undoSince(copiedMs: number): void {
    for (const fact of this.facts) if (fact.sentMs > copiedMs) fact.undoneMs = Math.min(fact.undoneMs, this.trueMs());
  }

  /** Returns the acknowledged requests of one kind that still count. */
  current<Kind extends Request["kind"]>(kind: Kind): Fact<Kind>[] {
    return factsOf(this.facts, kind).filter((fact) => Number.isFinite(fact.ackedMs) && !Number.isFinite(fact.undoneMs));
  }

  /** Returns the partitions that exist for certain. */
  logs(): Fact<"create">[] {
    const deletions = factsOf(this.facts, "delete-topic").filter(({ undoneMs }) => !Number.isFinite(undoneMs));
    return this.current("create").filter(({ topicId }) => deletions.every((each) => each.topicId !== topicId));
  }
}
