import type { AwakeClock } from "./awake-clock.ts";
import type { Quorum } from "./quorum.ts";

/** Called when a held response may be sent. `isLeading` is false if this node no longer leads. */
export type GateTask = (isLeading: boolean) => void;

/**
 * Holds back leader-only responses until a majority of the voters is fetching from this node.
 * Without a majority, another node may already be the leader, yet brokers that can still reach this
 * node, such as the broker in the same process, would trust the responses.
 */
export class MajorityGate {
  private readonly quorum: Quorum;
  private readonly clock: AwakeClock;
  private readonly silenceMs: number;
  private waiting: GateTask[] = [];

  constructor(quorum: Quorum, clock: AwakeClock, silenceMs: number) {
    this.quorum = quorum;
    this.clock = clock;
    this.silenceMs = silenceMs;
  }

  isOpen(nowMs: number): boolean {
    const { state } = this.quorum;
    return state.name !== "leader" || state.hasRecentMajority(nowMs, this.silenceMs);
  }

  /**
   * Calls `task` immediately if a majority of the voters is fetching from this node. Otherwise,
   * calls it once a majority is fetching again or this node resigns.
   */
  runWhenOpen(task: GateTask): void {
    if (this.waiting.length === 0 && this.isOpen(this.clock.nowMs())) task(this.quorum.isLeader);
    else this.waiting.push(task);
  }

  poll(nowMs: number): void {
    if (this.waiting.length === 0 || !this.isOpen(nowMs)) return;
    const { waiting } = this;
    this.waiting = [];
    for (const task of waiting) task(this.quorum.isLeader);
  }
}
