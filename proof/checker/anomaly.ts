import type { LogAnomaly } from "../../src/sim/judge/final-log.ts";

export type AnomalyKind =
  | LogAnomaly["kind"]
  | "diverged-replica"
  | "premature-read"
  | "inconsistent-read"
  | "rewound-read"
  | "skipped-record"
  | "unseen-record"
  | "wrong-offset";

/** A violation of a guarantee. */
export interface Anomaly {
  readonly kind: AnomalyKind;
  readonly text: string;
}
