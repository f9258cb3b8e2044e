// Selects the dead letters of a topic, and groups them by error.

import { Failure } from "../../runtime/failure.ts";
import { DeniedFailure } from "../access/rights.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import type { ReadRecord } from "../records/record-reader.ts";
import type { RecordDecoder } from "../registry/record-decoder.ts";
import { LimitedMatcher } from "../search/limited-matcher.ts";
import { hasFilter, type Matcher, type RecordFilter } from "../search/record-filter.ts";
import type { SearchedRecord } from "../search/record-view.ts";
import { openTransactionNotes, type SearchBounds, searchBounds, searchRecords } from "../search/search-records.ts";
import { copyRecord } from "../search/search-step.ts";
import { countReason, every, isDoubt, type Verdict } from "../search/verdict.ts";
import { deadLetterContext, errorGroup, type Header, mentionsError, textHeaders } from "./context.ts";
import type { HeaderNames } from "./formats.ts";
import { Ledger } from "./ledger.ts";
import { type DeadLetter, Originals } from "./originals.ts";
import {
  type ContentSource,
  type ErrorGroup,
  type LetterPlace,
  type LetterState,
  OTHER_ERRORS,
  placeText,
} from "./reports.ts";

/** Dead letters of a topic. Each must match every part that is set. */
export interface Selection {
  readonly topic: string;
  /** Tests the content of the record that failed, and the place, time and headers of its dead letter. */
  readonly filter: RecordFilter;
  readonly decoder?: RecordDecoder | null;
  readonly headerNames?: HeaderNames | undefined;
  /** Default: the origin if it has the very record, and otherwise the dead letter. */
  readonly content?: ContentSource | undefined;
  /** Returns whether to stop reading. */
  readonly stop?: () => boolean;
  /** Text in the exception, its causes or its group's name, ignoring case. */
  readonly error?: string | undefined;
  /** Exact name of an error group. */
  readonly errorGroup?: string | undefined;
  readonly records?: readonly LetterPlace[] | undefined;
}

export interface Survey {
  readonly groups: ErrorGroup[];
  /** Why it is not known which dead letters were sent; null if it is known. */
  readonly ledgerProblem: string | null;
  /** Sentences about the dead letters that are hidden, or for which the selection cannot tell. */
  readonly notes: readonly string[];
  readonly rest: SearchBounds;
}

const MAX_GROUPS = 500;
const MAX_ORIGINS = 5;
const UTF8 = new TextDecoder();
const isolation = "read_committed";

/** Returns the offsets that hold the selection now. Throws a `Failure` if a named record is outside the log. */
export async function selectionBounds(admin: Admin, { topic, records }: Selection): Promise<SearchBounds> {
  const all = await searchBounds(admin, topic, { isolation });
  for (const place of records ?? []) {
    const [start, end] = [all.next, all.ends].map((offsets) => offsets.get(place.partition) ?? 0);
    if (place.offset >= start && place.offset < end) continue;
    const [advice = `\`holdfast dlq show ${topic}\` lists them.`] = await openTransactionNotes(admin, topic);
    throw new Failure(`${topic} has no record ${placeText(place)}.`, advice);
  }
  return records === undefined ? all : boundsAround(records);
}

export function boundsAround(places: readonly LetterPlace[]): SearchBounds {
  const [next, ends] = [new Map<number, number>(), new Map<number, number>()];
  for (const { partition, offset } of places) {
    next.set(partition, Math.min(offset, next.get(partition) ?? offset));
    ends.set(partition, Math.max(offset + 1, ends.get(partition) ?? 0));
  }
  return { next, ends };
}

/** Returns the number of offsets within `bounds`. */
export function remaining({ next, ends }: SearchBounds): number {
  return [...next].reduce((sum, [partition, offset]) => sum + Math.max(0, (ends.get(partition) ?? 0) - offset), 0);
}

/** Reads the dead letters of a selection. */
export class LetterReader {
  readonly originals: Originals;
  readonly matcher: Matcher<ReadRecord & SearchedRecord>;
  private readonly admin: Admin;
  private readonly ports: RecordPorts;
  private readonly selection: Selection;

  constructor(admin: Admin, ports: RecordPorts, selection: Selection) {
    this.admin = admin;
    this.ports = ports;
    this.selection = selection;
    this.originals = new Originals(admin, ports, selection.content);
    this.matcher = new LimitedMatcher(selection.filter, selection.decoder?.decodeForFilter);
  }

  /** Calls `onLetter` for each selected dead letter within `bounds`, until it returns false. Returns the rest. */
  async read(
    bounds: SearchBounds,
    onLetter: (letter: DeadLetter) => boolean | Promise<boolean>,
    onDoubt = ({ record }: DeadLetter, reason: string): void => countReason(this.matcher.undecided, record, reason),
  ): Promise<SearchBounds> {
    if (remaining(bounds) === 0) return bounds;
    const { topic, records, headerNames, filter, stop } = this.selection;
    const places = records && new Set(records.map(placeText));
    const range = { partitions: [...bounds.next.keys()], from: bounds.next, to: bounds.ends, since: filter.since };
    const matches = (record: ReadRecord): boolean => places?.has(placeText(record)) ?? true;
    const testsContent = hasFilter({ ...filter, since: undefined, until: undefined });
    return searchRecords(this.admin, topic, this.ports, { ...range, matches, isolation }, async (record) => {
      const letter = { record, context: deadLetterContext(textHeaders(record.headers, headerNames), headerNames) };
      const byError = this.hasError(letter);
      const byFilter = byError && (testsContent ? await this.passesFilter(letter) : this.matcher.verdictOn(record));
      const verdict = byFilter && every([byError, byFilter], (each) => each);
      if (isDoubt(verdict)) onDoubt(letter, verdict.reason);
      return (verdict !== true || (await onLetter(letter))) && stop?.() !== true;
    });
  }

  private hasError({ context }: DeadLetter): Verdict {
    const { error, errorGroup: group } = this.selection;
    if (group !== undefined && errorGroup(context) !== group) return false;
    if (error === undefined || mentionsError(context, error)) return true;
    return !context?.cause && { reason: "No known header has the error. Name it with --dlq-header message=NAME." };
  }

  private async passesFilter(letter: DeadLetter): Promise<Verdict> {
    const { decoder } = this.selection;
    const { record } = letter;
    const content = await this.originals.contentOf(letter);
    if (typeof content === "string")
      return this.matcher.verdictOn({ ...record, key: null, value: null, unknown: { reason: content } });
    const [failed, ...others] = headerReadings(letter, content.record.headers).map((headers) => ({
      ...content.record,
      headers,
      unknownHeaders: content.unknownHeaders,
    }));
    await decoder?.prepare(failed);
    const verdict = this.matcher.verdictOn(failed);
    if (isDoubt(verdict) || others.every((each) => this.matcher.verdictOn(each) === verdict)) return verdict;
    return {
      reason:
        "A header is repeated, or has another value in the original, and only some of its values fit. Select these with --record.",
    };
  }
}

/**
 * Returns the dead letter's headers, plus those that only the original has. An application may add a counter's new
 * value at either end, so if it has repeated a name, readings with only the first and only the last value follow. In
 * the last reading, the original's values count, because a framework may also replace a header.
 */
function headerReadings({ record, context }: DeadLetter, original: readonly Header[]): Header[][] {
  const names = record.headers.map(({ key }) => UTF8.decode(key));
  const present = new Set(names);
  const rest = original.filter(({ key }) => !present.has(UTF8.decode(key)));
  const all = [...record.headers, ...rest];
  const ofOriginal = new Set(original.map(({ key }) => UTF8.decode(key)));
  const asSent = [...original, ...record.headers.filter((_, at) => !ofOriginal.has(names[at]))];
  if (present.size === names.length) return rest.length === original.length ? [all] : [all, asSent];
  const places = names.map((name, at) => [name, at] as const);
  const readings = [new Map(places), new Map(places.toReversed())].map((chosen) =>
    record.headers.filter((_, at) => chosen.get(names[at]) === at || context?.addedHeaders.includes(names[at])),
  );
  return [all, ...readings.map((headers) => [...headers, ...rest]), asSent];
}

/** Copies a dead letter's bytes, which would otherwise keep their whole fetch in memory. */
export function detached({ record, context }: DeadLetter): DeadLetter {
  return { record: copyRecord(record), context };
}

/** Counts the selected dead letters by error and state, until `onLetter` returns false. The largest group is first. */
export async function surveyLetters(
  admin: Admin,
  ports: RecordPorts,
  selection: Selection,
  onLetter: (
    letter: DeadLetter,
    state: LetterState,
    error: string,
    originals: Originals,
  ) => boolean | Promise<boolean> = () => true,
): Promise<Survey> {
  const hidden = selection.records ? [] : await openTransactionNotes(admin, selection.topic);
  const bounds = await selectionBounds(admin, selection);
  const ledger = new Ledger(admin, ports, selection.topic);
  let doubt: string | null;
  try {
    await ledger.load();
    doubt = ledger.doubt;
  } catch (error) {
    if (!(error instanceof DeniedFailure)) throw error;
    doubt = error.message;
  }
  const ledgerProblem = doubt && `Dead letters that were sent may count as waiting here. ${doubt}`;
  const reader = new LetterReader(admin, ports, selection);
  const groups = new Map<string, ErrorGroup>();
  const rest = await reader.read(bounds, (letter) => {
    const own = errorGroup(letter.context);
    const error = groups.has(own) || groups.size < MAX_GROUPS ? own : OTHER_ERRORS;
    const group = groups.get(error) ?? emptyGroup(error);
    groups.set(error, group);
    const state = ledger.stateOf(letter.record, letter.context);
    group[state]++;
    group.firstTimestamp = Math.min(group.firstTimestamp, letter.record.timestamp);
    group.lastTimestamp = Math.max(group.lastTimestamp, letter.record.timestamp);
    const origin = letter.context?.origin.topic;
    if (origin && group.origins.length < MAX_ORIGINS && !group.origins.includes(origin)) group.origins.push(origin);
    return onLetter(letter, state, own, reader.originals);
  });
  const size = (group: ErrorGroup): number => group.waiting + group.sent + group.unconfirmed + group.failedAgain;
  return {
    groups: [...groups.values()].sort((a, b) => size(b) - size(a)),
    ledgerProblem,
    notes: [...hidden, ...reader.matcher.notes()],
    rest,
  };
}

function emptyGroup(error: string): ErrorGroup {
  const counts = { waiting: 0, sent: 0, unconfirmed: 0, failedAgain: 0 };
  return { error, origins: [], ...counts, firstTimestamp: Infinity, lastTimestamp: -Infinity };
}
