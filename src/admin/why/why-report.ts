import type { TopicPartition } from "../../core/base/topic-partition.ts";
import type { Cause } from "./why-causes.ts";

export interface WhyQuestion extends TopicPartition {
  readonly offset: number;
  readonly group: string;
  /** False if this user is known to lack Read on the topic. The requests that need it are then not sent. */
  readonly mayRead?: boolean;
  /** The broker that recently failed while it coordinated the group, if the caller knows it. */
  readonly formerCoordinator?: number | undefined;
}

/** What the brokers show about a record that a consumer group has not received. */
export interface Explanation {
  /** Stable identifier of what the evidence shows. Unlike the message, it does not change between releases. */
  readonly reason:
    | "no-topic"
    | "no-partition"
    | "no-leader"
    | "not-written"
    | "not-replicated"
    | "deleted"
    | "compacted"
    | "aborted"
    | "control-record"
    | "no-group"
    | "offset-beyond-log"
    | "already-read"
    | "archived"
    | "transaction-open"
    | "no-members"
    | "rebalancing"
    | "not-assigned"
    | "nothing-committed"
    | "behind"
    | "empty-batch"
    | "stuck"
    | "undetermined";
  /** What the evidence shows, followed by the possible causes and the missing evidence. */
  readonly message: string;
  /** Causes that the evidence cannot tell apart. Empty if `reason` itself is the cause. */
  readonly possible: readonly { readonly cause: Cause; readonly description: string }[];
  /** Evidence for the explanation: each request that was sent, and what its response showed. */
  readonly evidence: readonly { readonly request: string; readonly found: string }[];
  /** Requests that gave no evidence, for example because this user lacks a right. */
  readonly unavailable: readonly { readonly request: string; readonly problem: string }[];
}

/** The result of one step of `why`. */
export interface Finding {
  readonly reason: Explanation["reason"];
  readonly message: string;
  /** Causes that fit the evidence; absent if `reason` is the cause. */
  readonly causes?: readonly Cause[];
  readonly transaction?: BlockingTransaction;
}

/** The open transaction for which consumers with read_committed wait. */
export interface BlockingTransaction {
  /** Absent if the transaction hangs, or this user may not see it. */
  readonly transactionalId?: string;
  readonly message: string;
}

/** The evidence that the steps of `why` have collected. */
export class Evidence {
  readonly found: Explanation["evidence"][number][] = [];
  readonly unavailable: Explanation["unavailable"][number][] = [];

  add(request: string, found: string): void {
    if (!this.found.some((each) => each.found === found)) this.found.push({ request, found });
  }

  /** Notes that a request gave no evidence. Only its first problem is kept. */
  addUnavailable(request: string, problem: string): void {
    if (!this.unavailable.some((each) => each.request === request)) this.unavailable.push({ request, problem });
  }
}
