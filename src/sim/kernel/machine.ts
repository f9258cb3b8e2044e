import type { SkippedTime } from "../../core/base/skipped-time.ts";

/** A simulated computer. Its address, clocks and disk outlive its processes. */
export class Machine {
  readonly name: string;
  readonly address: string;
  /** Index of the machine in the network's tables. */
  readonly index: number;
  /**
   * Whether the machine is powered on. A machine without power does not even refuse connections.
   */
  powered = true;
  /** Number of the current boot. Each reboot clears the page cache. */
  boot = 1;
  /** Relative speed of the machine's clocks. At 1.0001, they gain 100 µs per second. */
  readonly clockRate: number;
  /** Offset of the wall clock in ms, changed by clock jumps. */
  wallOffsetMs: number;
  /** Time that was skipped on the brokers' clocks; null for a client machine. */
  skipped: SkippedTime | null = null;

  constructor(name: string, address: string, index: number, clockRate: number, wallOffsetMs: number) {
    this.name = name;
    this.address = address;
    this.index = index;
    this.clockRate = clockRate;
    this.wallOffsetMs = wallOffsetMs;
  }
}
