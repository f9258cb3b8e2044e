import { sleep, type Task } from "../../base/tasks.ts";
import type { Pace } from "../../storage/moves/future-log.ts";
import type { ReplicaContext } from "../replica-context.ts";
import { ReplicationQuota } from "../throttles/replication-quota.ts";
import { MOVE_RATE_CONFIG, throttledRate } from "../throttles/replication-throttles.ts";

/** Part of the rate that a byte costs if a resumed move only has to compare it. */
const COMPARED_COST = 0.1;
const MIN_READ_BYTES = 512;
const MAX_READ_BYTES = 8388608;
const MAX_FINAL_BYTES = 16777216;

/** The budget that all moves between a broker's log directories share. */
export class MoveThrottle {
  private readonly context: ReplicaContext;
  private readonly quota: ReplicationQuota;
  private readonly readBytes: number;

  constructor(context: ReplicaContext) {
    this.context = context;
    this.quota = new ReplicationQuota(context.ports.clock, 0);
    const fetchBytes = context.options.config.number("replica.fetch.max.bytes");
    this.readBytes = Math.min(MAX_READ_BYTES, Math.max(MIN_READ_BYTES, fetchBytes));
  }

  /** Number of bytes that may be left for the switch, during which the log writes nothing: a second's worth. */
  get finalBytes(): number {
    return Math.min(MAX_FINAL_BYTES, this.quota.rate);
  }

  readonly pace: Pace = (wanted, isCompared) => this.take(wanted, isCompared ? COMPARED_COST : 1, true);

  /** The pace during a switch. Its bytes count, but they do not wait, because producers would wait too. */
  readonly finalPace: Pace = (wanted, isCompared) => this.take(wanted, isCompared ? COMPARED_COST : 1, false);

  private *take(wanted: number, cost: number, waits: boolean): Task<number> {
    const { context, quota } = this;
    for (;;) {
      quota.setRate(throttledRate(context.image, context.nodeId, MOVE_RATE_CONFIG));
      const bytes = Math.min(wanted, this.readBytes, waits ? Math.ceil(quota.allowedBytes() / cost) : wanted);
      if (bytes > 0) {
        if (quota.isLimited) quota.record(bytes * cost, false);
        return bytes;
      }
      yield* sleep(context.ports.timers, quota.waitMs());
    }
  }
}
