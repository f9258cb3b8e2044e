import { formatBytes } from "../../base/text.js";
import type { Logger, MonotonicClock } from "../../ports/index.js";
import { type Finding, finding } from "./findings.js";
import type { Usage } from "./resource-findings.js";

/** Measures JavaScript's heap, in bytes. */
export interface HeapMeter {
  /** Returns the size of the long-lived objects, including garbage, and the size that they may reach. */
  measure(): Usage;
  /** Returns the size of all objects, including garbage. */
  totalBytes(): number;
  /** Calls `listener` after each full garbage collection. */
  onCollected(listener: () => void): void;
}

type Level = "enough" | "low" | "full";

const LOW_SHARE = 0.6;
/** From 80% on, V8 aborts if its collections take most of the time. */
const FULL_SHARE = 0.75;
/** Share by which the heap must fall below a level's threshold to leave that level. */
const HYSTERESIS = 0.02;
/** Heap for the state of one producer in one partition. */
const PRODUCER_BYTES = 450;
const PRODUCERS_PER_UPDATE = 1000;
const FULL_UPDATE_MS = 1000;

/**
 * Warns before the heap runs out, and then keeps new producers from filling it. Only a full garbage
 * collection shows how much is in use, and hours may pass without one. In between, the guard therefore
 * accounts for the producers that have come and gone.
 */
export class HeapGuard {
  /** Number of batches and InitProducerId requests that were rejected. */
  rejections = 0;
  private readonly ports: { readonly clock: MonotonicClock; readonly logger: Logger };
  private readonly meter: HeapMeter;
  private readonly countProducers: () => number;
  private measured: (Usage & { readonly producers: number }) | null = null;
  private level: Level = "enough";
  private admitted = 0;
  private updatedMs = 0;

  /** `countProducers` returns the sum of the producers of all logs. */
  constructor(ports: HeapGuard["ports"], meter: HeapMeter, countProducers: () => number) {
    this.ports = ports;
    this.meter = meter;
    this.countProducers = countProducers;
    meter.onCollected(() => {
      this.measured = null;
      this.update();
    });
  }

  /** Returns whether there is room for the state of another producer. */
  admitProducer(): boolean {
    const isDue =
      this.level === "full"
        ? this.ports.clock.monotonicMs() - this.updatedMs >= FULL_UPDATE_MS
        : ++this.admitted % PRODUCERS_PER_UPDATE === 0;
    if (isDue) this.update();
    if (this.level === "full") this.rejections++;
    return this.level !== "full";
  }

  *findings(id: number): Iterable<Finding> {
    const { used, limit } = this.update();
    const uses = `Node ${id} uses ${formatBytes(used)} of its ${formatBytes(limit)} of heap`;
    if (this.level === "low") yield finding("memory-low", id, `${uses}.`);
    if (this.level === "full") yield finding("heap-full", id, `${uses}, so it rejects new producers.`);
  }

  /** Estimates the heap in use, logs a change of its level, and returns the estimate. */
  update(): Usage {
    const { clock, logger } = this.ports;
    const producers = this.countProducers();
    this.measured ??= { ...this.meter.measure(), producers };
    const { limit } = this.measured;
    const estimate = this.measured.used + (producers - this.measured.producers) * PRODUCER_BYTES;
    const used = Math.max(0, Math.min(estimate, this.meter.totalBytes()));
    const previous = this.level;
    if (used / limit >= FULL_SHARE - (previous === "full" ? HYSTERESIS : 0)) this.level = "full";
    else this.level = used / limit >= LOW_SHARE - (previous === "enough" ? 0 : HYSTERESIS) ? "low" : "enough";
    this.updatedMs = clock.monotonicMs();
    if (this.level !== previous) {
      const fields = { usedBytes: used, limitBytes: limit, producers };
      if (this.level === "full") logger.warn("The heap is nearly full, so new producers are rejected.", fields);
      else if (previous === "full") logger.info("The heap has room for new producers again.", fields);
      else if (this.level === "low")
        logger.warn(
          "The heap is filling up. Raise the memory limit, or set NODE_OPTIONS=--max-old-space-size=MB.",
          fields,
        );
    }
    return { used, limit };
  }
}
