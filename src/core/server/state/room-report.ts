import { ENTRY_BYTES } from "../../config/memory/state-kinds.ts";
import { GROUP_COORDINATOR, TRANSACTION_COORDINATOR } from "../../metadata/coordinator-types.ts";
import type { MonotonicClock } from "../../ports/index.ts";
import type { RoomReport } from "../../protocol/messages/63-broker-heartbeat.ts";
import type { Log } from "../../storage/log.ts";
import type { StateGuard } from "./state-guard.ts";

/** Time for which heartbeats repeat a report, because a new one needs a count of the state. */
const REPORT_MS = 5000;
/** A report lists up to this many replicas that have at least this much state, and the mean of the others. */
const MAX_LISTED = 100;
const MIN_LISTED_BYTES = 2 ** 16;

/** Reports to the controller how much more state a broker can hold, and how much goes with each of its replicas. */
export class RoomReporter {
  private readonly clock: MonotonicClock;
  private readonly guard: StateGuard;
  private readonly logs: { logs(): Iterable<Log> };
  private latest: RoomReport | null = null;

  constructor(clock: MonotonicClock, guard: StateGuard, logs: RoomReporter["logs"]) {
    this.clock = clock;
    this.guard = guard;
    this.logs = logs;
  }

  /** Returns null if the broker's memory has no limit. */
  report(): RoomReport | null {
    const { guard, latest } = this;
    const countedMs = Math.floor(this.clock.monotonicMs());
    if (!guard.isLimited || (latest !== null && countedMs - latest.countedMs < REPORT_MS)) return latest;
    guard.refresh();
    const all = this.weighReplicas();
    const largest = all
      .filter(({ heap, aborted }) => heap + aborted >= MIN_LISTED_BYTES)
      .sort((a, b) => b.heap + b.aborted - a.heap - a.aborted)
      .slice(0, MAX_LISTED);
    const meanOf = (part: "heap" | "aborted"): number => {
      const [total, listed] = [all, largest].map((some) => some.reduce((sum, each) => sum + each[part], 0));
      return Math.floor((total - listed) / Math.max(1, all.length - largest.length));
    };
    this.latest = { countedMs, free: guard.room, largest, mean: { heap: meanOf("heap"), aborted: meanOf("aborted") } };
    return this.latest;
  }

  private weighReplicas(): RoomReport["largest"] {
    const { groups, members, transactions } = this.guard.accounts;
    const logs = [...this.logs.logs()];
    const perShard = (name: string, bytes: number): [string, number] => [
      name,
      Math.floor(bytes / logs.filter(({ topic }) => topic === name).length),
    ];
    const shardBytes = new Map([
      perShard(GROUP_COORDINATOR.topic, groups.bytes + members.bytes),
      perShard(TRANSACTION_COORDINATOR.topic, transactions.bytes),
    ]);
    return logs.map(({ topic, topicId, partition, producers, segments }) => ({
      topicId,
      partition,
      heap: producers.size * ENTRY_BYTES.producer + (shardBytes.get(topic) ?? 0),
      aborted: segments.abortedCount * ENTRY_BYTES.abortedTransaction,
    }));
  }
}
