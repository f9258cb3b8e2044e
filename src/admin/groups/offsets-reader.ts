// This build of csv-parse also runs in a browser tab, as the console's routes do.
import { CsvError, parse } from "csv-parse/browser/esm/sync";
import { nameOf } from "../../core/base/topic-partition.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { isJson } from "../../schemas/json-text.ts";
import { markFormula, unmarkFormula } from "../spreadsheet-text.ts";
import type { SavedOffset } from "./offsets-file.ts";

const COLUMNS = ["group", "topic", "partition", "offset"];
/** Other names for the column of the group. If it were ignored, another group's offsets would apply. */
const GROUP_NAME = /^(consumer[ ._-]?)?group([ ._-]?(id|name))?$/;
/** In order of preference. */
const SEPARATORS = [",", ";", "\t", "|", " "];
/** "1.000" may mean 1 or 1000. */
const WHOLE_NUMBER = /^\d{1,19}(\.00?)?$/;
const SHOWN_NAMES = 5;
const ADVICE = "Use lines of TOPIC,PARTITION,OFFSET, as `holdfast group export` prints them.";

interface Row {
  readonly cells: readonly string[];
  readonly line: number;
}

/**
 * Returns the saved offsets of `group`, and tells `onNote` of those that it leaves out. Throws a usage `Failure` that
 * names `source` if it has none or is invalid.
 */
export function parseOffsets(
  text: string,
  group: string,
  source: string,
  onNote?: (text: string) => void,
): SavedOffset[] {
  const all = parseAllOffsets(text, source, onNote);
  const own = offsetsOf(group, all);
  if (own.length > 0) {
    for (const text of describeLeftOut([group], all)) onNote?.(text);
    return own;
  }
  const advice = all.length === 0 ? ADVICE : "To use another group's offsets, keep only its lines, without its name.";
  throw new Failure(`${source}: ${describeMissingGroup(group, all)}.`, advice, ExitCode.usage);
}

export function offsetsOf(group: string, all: readonly SavedOffset[]): SavedOffset[] {
  return all.flatMap(({ group: owner = group, ...offset }) => (owner === group ? offset : []));
}

export function describeMissingGroup(group: string, all: readonly SavedOffset[]): string {
  return `it has no offsets for group ${group}${all.length === 0 ? "" : `, only for ${listGroups(all)}`}`;
}

/** Returns a note if some offsets belong to none of `groups`, because a name may be misspelled. */
export function describeLeftOut(groups: readonly string[], all: readonly SavedOffset[]): string[] {
  const others = all.filter(({ group }) => group !== undefined && !groups.includes(group));
  return others.length === 0 ? [] : [`Left out the offsets of other groups: ${listGroups(others)}.`];
}

function listGroups(offsets: readonly SavedOffset[]): string {
  return listNames([...new Set(offsets.flatMap(({ group }) => group ?? []))]);
}

function listNames(names: readonly string[]): string {
  const shown = names.slice(0, SHOWN_NAMES).map((name) => JSON.stringify(name));
  return `${shown.join(", ")}${names.length > SHOWN_NAMES ? " and others" : ""}`;
}

/**
 * Parses the offsets of all groups. A header may name the columns, and `onNote` is told of those that are not used.
 * Throws a usage `Failure` with the invalid line.
 */
export function parseAllOffsets(text: string, source: string, onNote?: (text: string) => void): SavedOffset[] {
  const invalid = (why: string): Failure => new Failure(`${source}: ${why}.`, ADVICE, ExitCode.usage);
  const { rows, problem } = /^\s*\[\s*[{\]]/.test(text) ? jsonRows(text) : readRows(text);
  if (problem !== null) throw invalid(problem);
  const firstHeader = rows.findIndex(isHeader);
  const headers = rows.filter(isHeader);
  for (const row of headers) {
    const repeated = COLUMNS.find((name) => namesIn(row).indexOf(name) !== namesIn(row).lastIndexOf(name));
    if (repeated !== undefined) throw invalid(`line ${row.line} has two columns for the ${repeated}`);
  }
  const unused = new Set(headers.flatMap(namesIn).filter((name) => name !== "" && !COLUMNS.includes(name)));
  if (unused.size > 0) onNote?.(`Ignored the columns ${listNames([...unused])}.`);
  const found = new Map<string, SavedOffset>();
  let columns: readonly string[] | undefined;
  for (const [index, row] of rows.entries()) {
    if (isHeader(row)) columns = namesIn(row);
    const isTitle = index < firstHeader && !WHOLE_NUMBER.test(row.cells.at(-2) ?? "");
    if (isHeader(row) || isTitle) continue;
    columns ??= COLUMNS.slice(row.cells.length === COLUMNS.length ? 0 : 1);
    const saved = toOffset(row, columns, invalid);
    const key = `${nameOf(saved)} ${saved.group}`;
    if ((found.get(key) ?? saved).offset !== saved.offset)
      throw invalid(`line ${row.line} has a second offset for ${nameOf(saved)}`);
    found.set(key, saved);
  }
  const all = [...found.values()];
  if (new Set(all.map(({ group }) => group === undefined)).size > 1) throw invalid("only some lines name their group");
  return all;
}

function toOffset({ cells, line }: Row, columns: readonly string[], invalid: (why: string) => Failure): SavedOffset {
  if (cells.length > columns.length)
    throw invalid(`line ${line} has ${cells.length} fields instead of ${columns.length}`);
  const cellOf = (name: string): string => unmarkFormula(cells[columns.indexOf(name)] ?? "");
  const checked = (name: string, pattern: RegExp, what: string): string => {
    const value = cellOf(name).trim();
    if (pattern.test(value)) return value;
    throw invalid(`the ${name} in line ${line} is ${JSON.stringify(value.slice(0, 60))}, but must be ${what}`);
  };
  const topic = checked("topic", /^[\w.-]+$/, "a topic's name");
  const partition = Number(checked("partition", /^\d{1,9}(\.00?)?$/, "at most nine plain digits"));
  const offset = Number(checked("offset", WHOLE_NUMBER, "plain digits"));
  const group = cellOf("group");
  return { ...(group !== "" && { group }), topic, partition, offset };
}

function namesIn({ cells }: Row): string[] {
  return cells.map((cell) => cell.trim().toLowerCase().replace(GROUP_NAME, "group"));
}

function isHeader(row: Row): boolean {
  return COLUMNS.slice(1).every((name) => namesIn(row).includes(name));
}

/** Reads what `group export --json` prints. Each entry counts as a line, with a header of its own. */
function jsonRows(text: string): ReturnType<typeof splitRows> {
  if (!isJson(text)) return { rows: [], problem: "it is not valid JSON" };
  const rows = (JSON.parse(text) as unknown[]).flatMap((entry, index) => {
    const fields = { topic: "", partition: "", offset: "", ...(entry as object) };
    const values = Object.values(fields).map((value) => markFormula(String(value)));
    return [Object.keys(fields), values].map((cells) => ({ cells, line: index + 1 }));
  });
  return { rows, problem: null };
}

/** Splits the text with the first separator that gives the most rows of at least three cells. */
function readRows(text: string): ReturnType<typeof splitRows> {
  const fits = (row: Row): boolean =>
    isHeader(row) || (row.cells.length >= 3 && row.cells.some((cell) => WHOLE_NUMBER.test(cell.trim())));
  const score = ({ rows }: { rows: Row[] }): number =>
    rows.slice(Math.max(0, rows.findIndex(isHeader))).filter(fits).length;
  const all = SEPARATORS.map((separator) => splitRows(text, separator));
  return all.reduce((best, each) => (score(each) > score(best) ? each : best));
}

/** Returns the rows that are not empty, up to the first malformed one. */
function splitRows(text: string, separator: string): { rows: Row[]; problem: string | null } {
  const rows: Row[] = [];
  const isSpaced = separator === " ";
  try {
    parse(text.replace(/^\ufeff?("?sep=."?$)?/m, ""), {
      delimiter: separator,
      record_delimiter: ["\r\n", "\n", "\r"],
      comment: "#",
      comment_no_infix: true,
      trim: !isSpaced,
      relax_column_count: true,
      relax_quotes: true,
      on_record: (record: string[], { lines }) => {
        const cells = isSpaced ? record.filter((cell) => cell !== "") : record;
        while (cells.at(-1) === "") cells.pop();
        if (cells.length > 0) rows.push({ cells, line: lines });
        return null;
      },
    });
    return { rows, problem: null };
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    return {
      rows,
      problem: `a quotation mark in or after line ${(rows.at(-1)?.line ?? 0) + 1} is unclosed or misplaced`,
    };
  }
}
