// The requests and responses of the routes for dead letters.

import type { DeadLetterContext } from "../admin/dead-letters/context.ts";
import type { ContentSource, ErrorGroup, LetterState, ResendReport } from "../admin/dead-letters/reports.ts";
import type { Message } from "./shapes.ts";

export interface LetterSelection {
  readonly topic: string;
  readonly filter: { readonly contains?: string; readonly where?: readonly string[] };
  readonly errorGroup?: string | undefined;
  /** The user's own header names, each as ROLE=NAME. */
  readonly headerNames?: readonly string[] | undefined;
  readonly content?: ContentSource | undefined;
  /** Single dead letters, each as PARTITION@OFFSET. */
  readonly records?: readonly string[] | undefined;
}

export interface ShownLetter {
  readonly record: Message;
  readonly context: DeadLetterContext | null;
  readonly state: LetterState;
  /** The record that failed; absent unless it was read from the origin, which only single dead letters are. */
  readonly original?: Message;
}

export interface LetterList {
  /** The errors that match the filter, whichever of them is selected. */
  readonly groups: readonly ErrorGroup[];
  /** The first of the `total` selected dead letters. Those that were sent come last. */
  readonly letters: readonly ShownLetter[];
  readonly total: number;
  /** Number of offsets that were not read in the time allowed. */
  readonly unread: number;
  readonly ledgerProblem: string | null;
  /** Sentences about the dead letters for which the filter cannot tell. */
  readonly notes: readonly string[];
}

export type OffsetRanges = readonly (readonly [partition: number, from: number, to: number])[];

export interface ResendRequest extends LetterSelection {
  readonly to?: string | undefined;
  /** Corrected value. It is encoded with the latest schema of `subject`, or else with the record's own. */
  readonly value?: string | undefined;
  readonly subject?: string | undefined;
  /** Whether to send `value` without a schema. */
  readonly raw?: boolean | undefined;
  readonly overwrite?: boolean;
  readonly allowNewReaders?: boolean;
  readonly failedAgain?: boolean;
  readonly force?: boolean;
  /** Default: true. */
  readonly dryRun?: boolean;
  /** Default: all records that exist now. */
  readonly ranges?: OffsetRanges | undefined;
}

/** The result of working on `ranges` for a short time. Another request continues with `rest`. */
export interface ResendStep {
  readonly report: ResendReport;
  readonly ranges: OffsetRanges;
  readonly rest: OffsetRanges;
}
