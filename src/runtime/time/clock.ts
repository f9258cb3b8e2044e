import type { Clock } from "../../core/ports/index.ts";
import { performance, wallMs } from "./real-time.ts";

export class NodeClock implements Clock {
  monotonicMs(): number {
    return performance.now();
  }

  wallMs(): number {
    return wallMs();
  }

  skippedMs(): number {
    return 0;
  }

  clusterTimeOf(timestamp: number): number {
    return timestamp;
  }
}
