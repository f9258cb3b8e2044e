// What commands and pages learn about dead letters.

import { counted } from "../../core/base/text.ts";
import { addReasons, type ReasonCount, undecidedLines } from "../search/verdict.ts";

/** Where the user wants the bytes of resent records to come from. */
export const CONTENT_SOURCES = ["origin", "dead-letter"] as const;
export type ContentSource = (typeof CONTENT_SOURCES)[number];

/** Part of each reason for holding back a record that would get new readers. */
export const NEW_READERS_ADVICE = "add --allow-new-readers";
/** The end of each reason for holding back a record whose key has changed. */
export const OVERWRITE_ADVICE = "--overwrite sends it anyway.";

export interface LetterPlace {
  readonly partition: number;
  readonly offset: number;
}

/**
 * "unconfirmed": a run began to send it, and is still running or was interrupted. "failedAgain": it is the new dead
 * letter of a record that was resent.
 */
export type LetterState = "waiting" | "sent" | "unconfirmed" | "failedAgain";

export const STATE_NAMES: Readonly<Record<LetterState, string>> = {
  waiting: "waiting",
  sent: "sent",
  unconfirmed: "unconfirmed",
  failedAgain: "failed again",
};

/** Name of the group that counts the remaining errors if there are too many groups. */
export const OTHER_ERRORS = "(other errors)";

export interface ErrorGroup extends Record<LetterState, number> {
  readonly error: string;
  /** The first few topics that these dead letters came from. */
  readonly origins: string[];
  /** Lowest and highest timestamp of these dead letters, in ms since 1970. */
  firstTimestamp: number;
  lastTimestamp: number;
}

export interface ResendReport {
  /** Number of records that were sent, or that a dry run would send. */
  sent: number;
  readonly targets: { readonly topic: string; count: number }[];
  /** The same records by error group. */
  readonly errors: { readonly error: string; count: number }[];
  /** The same records by where their bytes come from. */
  readonly sources: ReasonCount[];
  /** Number of selected dead letters that another run has sent. */
  alreadySent: number;
  /** Number of selected dead letters that were held back because they failed again. */
  failedAgain: number;
  /** Why dead letters cannot be sent. */
  readonly problems: ReasonCount[];
  /** The unsent dead letters for which the filter cannot tell. */
  readonly undecided: ReasonCount[];
  /** Sentences about the dead letters that open transactions hide. */
  readonly hidden: string[];
  /** Sentences about risks that could not be ruled out. */
  readonly warnings: string[];
}

const MAX_ERRORS = 20;

export function emptyReport(): ResendReport {
  return {
    sent: 0,
    targets: [],
    errors: [],
    sources: [],
    alreadySent: 0,
    failedAgain: 0,
    problems: [],
    undecided: [],
    hidden: [],
    warnings: [],
  };
}

export function addReport(total: ResendReport, more: Partial<ResendReport>): void {
  const { targets, errors } = total;
  total.alreadySent += more.alreadySent ?? 0;
  total.failedAgain += more.failedAgain ?? 0;
  for (const { topic, count } of more.targets ?? []) {
    total.sent += count;
    const known = targets.find((each) => each.topic === topic);
    if (known === undefined) targets.push({ topic, count });
    else known.count += count;
  }
  for (const { error, count } of more.errors ?? []) {
    const known = errors.find((each) => each.error === error) ?? errors.at(MAX_ERRORS);
    if (known !== undefined) known.count += count;
    else errors.push({ error: errors.length < MAX_ERRORS ? error : OTHER_ERRORS, count });
  }
  for (const list of ["sources", "problems", "undecided"] as const) addReasons(total[list], more[list]);
  for (const list of ["hidden", "warnings"] as const)
    for (const each of more[list] ?? []) if (!total[list].includes(each)) total[list].push(each);
}

export function placeText({ partition, offset }: LetterPlace): string {
  return `${partition}@${offset}`;
}

/** Parses PARTITION@OFFSET. Returns null if `text` has another form. */
export function parsePlace(text: string): LetterPlace | null {
  const match = /^(\d{1,9})@(\d{1,15})$/.exec(text);
  return match === null ? null : { partition: Number(match[1]), offset: Number(match[2]) };
}

export function reportLines(
  { targets, errors, sources, alreadySent, failedAgain, problems, undecided, hidden, warnings }: ResendReport,
  isDryRun: boolean,
): string[] {
  const letters = (count: number): string => counted(count, "dead letter");
  const lines = [
    ...targets.map(({ topic, count }) => `${isDryRun ? "Would send" : "Sent"} ${letters(count)} to ${topic}.`),
    ...(isDryRun ? errors.map(({ error, count }) => `  ${count} with ${error}`) : []),
    ...(isDryRun ? sourceLines(sources) : []),
    ...(alreadySent > 0 ? [`Already sent: ${letters(alreadySent)}.`] : []),
    ...(failedAgain > 0 ? [`Held back: ${letters(failedAgain)} that failed again after a resend.`] : []),
    ...problems.map(
      ({ reason, first, count }) => `Cannot send ${first}${count > 1 ? ` and ${count - 1} more` : ""}: ${reason}`,
    ),
    ...undecidedLines(undecided),
    ...hidden,
  ];
  return [...(lines.length > 0 ? lines : ["No dead letter matches."]), ...warnings];
}

export function sourceLines(sources: readonly ReasonCount[]): string[] {
  return sources.map(({ reason, count }) => `The bytes of ${counted(count)} come ${reason}.`);
}
