import type { Ports } from "../ports/index.ts";

/** Reports the members that a broker removes from groups of any type, because they have not responded in time. */
export class MemberTimeouts {
  /** Monotonic time of the last removal, in ms. */
  lastMs: number = Number.NEGATIVE_INFINITY;
  /** Called before each removal, and before that of a member that has missed a rebalance. */
  onRemoval: (groupId: string) => void = () => {};
  private readonly ports: Pick<Ports, "clock" | "logger">;

  constructor(ports: Pick<Ports, "clock" | "logger">) {
    this.ports = ports;
  }

  report(group: string, member: string, reason = "its session expired"): void {
    this.lastMs = this.ports.clock.monotonicMs();
    this.onRemoval(group);
    this.ports.logger.info("A group member timed out.", { group, member, reason });
  }
}
