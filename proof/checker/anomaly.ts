export type AnomalyKind =
  | "lost-record"
  | "moved-record"
  | "duplicate"
  | "phantom-record"
  | "reordered"
  | "diverged-replica"
  | "aborted-read"
  | "premature-read"
  | "torn-transaction"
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
