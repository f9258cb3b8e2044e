/** The ways in which a log can fail to continue with its next batch. */
export type FlawKind =
  | "unreadable"
  | "bad-crc"
  | "foreign-file"
  | "rejected-before"
  | "after-clean-end"
  | "overlap"
  | "out-of-range"
  | "wrong-offset"
  | "decreasing-epoch"
  | "wrong-epoch"
  | "unannounced"
  | "missing-segment";

/** Decisions depend on `kind` only. `text` is for people. */
export interface Flaw {
  readonly kind: FlawKind;
  readonly text: string;
}

export const BAD_CRC: Flaw = { kind: "bad-crc", text: "a batch does not match its CRC" };
export const FOREIGN_FILE: Flaw = { kind: "foreign-file", text: "the file belongs to another log" };

export function wrongOffset(offset: number): Flaw {
  return { kind: "wrong-offset", text: `a batch has the wrong offset ${offset}` };
}

export function wrongEpoch(epoch: number): Flaw {
  return { kind: "wrong-epoch", text: `a batch has the wrong leader epoch ${epoch}` };
}
