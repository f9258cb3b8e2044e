import type { Logger } from "../../ports/index.ts";
import type { Usage } from "../health/resource-findings.ts";

/** Measures JavaScript's heap, in bytes. */
export interface HeapMeter {
  /** Returns the size of the long-lived objects, including garbage, and the size that they may reach. */
  measure(): Usage;
  /** Returns the heap's share, or V8's limit if that is lower. */
  limitBytes(): number;
  /** Returns the size of all objects, including garbage. */
  totalBytes(): number;
  /** Calls `listener` after each full garbage collection. */
  onCollected(listener: () => void): void;
}

export type Level = "enough" | "low" | "full";

const LOW_SHARE = 0.6;
/** From 80% on, V8 aborts if its collections take most of the time. */
const FULL_SHARE = 0.75;
/** Share by which the heap must fall below a level's threshold to leave that level. */
const HYSTERESIS = 0.02;

/**
 * Follows how full the heap is. Only a full garbage collection shows how much is in use, and hours may pass without
 * one. In between, the gauge therefore accounts for the state that has come and gone.
 */
export class HeapGauge {
  level: Level = "enough";
  usage: Usage = { used: 0, limit: 0 };
  private readonly logger: Logger;
  private readonly meter: HeapMeter;
  private measured: (Usage & { readonly stateBytes: number }) | null = null;
  /** The heap after a collection whose state has not been counted yet. */
  private collected: Usage | null = null;

  constructor(logger: Logger, meter: HeapMeter) {
    this.logger = logger;
    this.meter = meter;
  }

  onCollected(): void {
    this.collected = this.meter.measure();
  }

  /** Estimates the heap in use from the size of the node's state, and logs a change of its level. */
  update(stateBytes: number): void {
    const { logger } = this;
    if (this.collected !== null) this.measured = { ...this.collected, stateBytes };
    this.measured ??= { ...this.meter.measure(), stateBytes };
    this.collected = null;
    const { limit } = this.measured;
    const estimate = this.measured.used + stateBytes - this.measured.stateBytes;
    const used = Math.max(0, Math.min(Math.round(estimate), this.meter.totalBytes()));
    this.usage = { used, limit };
    const previous = this.level;
    if (used / limit >= FULL_SHARE - (previous === "full" ? HYSTERESIS : 0)) this.level = "full";
    else this.level = used / limit >= LOW_SHARE - (previous === "enough" ? 0 : HYSTERESIS) ? "low" : "enough";
    if (this.level === previous) return;
    const fields = { usedBytes: used, limitBytes: limit, stateBytes };
    if (this.level === "full") logger.warn("The heap is nearly full, so its largest state may not grow.", fields);
    else if (previous === "full") logger.info("The heap has room again.", fields);
    else if (this.level === "low")
      logger.warn(
        "The heap is filling up. Raise the memory limit, or set NODE_OPTIONS=--max-old-space-size=MB.",
        fields,
      );
  }
}
