import { Failure } from "../../runtime/failure.ts";
import { CsvSplitter, type CsvRow as Row } from "./csv-splitter.ts";

/** Position and format of the table in a CSV file. */
export interface CsvLayout {
  readonly separator: string;
  /** Byte position and line number of the header row. */
  readonly headerOffset: number;
  readonly headerLine: number;
  /** Number of rows above the header that have several non-empty cells, and so might be data. */
  readonly wideTitles: number;
  /** Whether each separator is followed by a space, as in lists that are typed by hand. */
  readonly isSpaced: boolean;
}

/** Recognizes a header by the names of a schema's fields. */
export interface HeaderClues {
  /** Number of fields that a row must name to be the header. */
  readonly minFields: number;
  /** Returns the number of fields that the cells name. */
  countFields(cells: readonly string[]): number;
}

const SEPARATORS = [",", ";", "\t", "|"];
/**
 * Number of rows to search for a table. If none is found, the file is treated as a single column.
 */
const MAX_ROWS = 100;
/** Number of rows to await from a pipe while none names a field. */
const MAX_TITLE_ROWS = 20;
const LINE_FEED = 10;
const CARRIAGE_RETURN = 13;

/**
 * Finds the table at the beginning of a file. With `clues`, the header is the row that names the most
 * fields. Failing that, rows with only one non-empty cell are titles, and the
 * first row with several non-empty cells is the header, provided that the next row has the same
 * number of cells. Returns null if more bytes are needed or the file has no rows. Throws a
 * `Failure` if the separator is ambiguous, or if the title may be the name of a single column. `givenLine`
 * is the header's line number, if the user has chosen it.
 */
export function detectLayout(
  bytes: Buffer,
  isLastChunk: boolean,
  separator: string | null,
  clues?: HeaderClues,
  givenLine?: number,
): CsvLayout | null {
  const end = isLastChunk
    ? bytes.length
    : Math.max(bytes.lastIndexOf(LINE_FEED), bytes.lastIndexOf(CARRIAGE_RETURN)) + 1;
  const lines = bytes.subarray(0, end);
  // The first line may be `sep=` and a separator, which tells Excel how to read the file.
  const [named = "", fileSeparator = null] =
    /^"?sep=(.)"?(?:\r\n|\n|\r)/i.exec(lines.subarray(0, 16).toString("latin1")) ?? [];
  const givenSeparator = separator ?? fileSeparator;
  const firstLine = givenLine ?? (named === "" ? 1 : 2);
  const text = lines.toString("utf8", startOfLine(lines, firstLine));
  // Text after closing quotation marks is reported when the table is read.
  const splits = (givenSeparator === null ? SEPARATORS : [givenSeparator]).map((each) => ({
    separator: each,
    rows: new CsvSplitter(each, 1, false).split(text, true, MAX_ROWS),
  }));
  const byFields = clues && givenLine === undefined ? tableByFields(splits, clues, isLastChunk) : undefined;
  const found: (Pick<Table, "separator"> & Partial<Table> & { readonly header: Row }) | null =
    byFields === undefined
      ? chooseTable(splits.map((each) => tableFor(each.separator, each.rows, isLastChunk, givenLine !== undefined)))
      : byFields;
  if (givenLine !== undefined && (found === null ? isLastChunk : found.header.line > 1))
    throw new Failure(`--header-line ${givenLine}: the input has no header in that line.`);
  if (found === null) return null;
  const { header } = found;
  const headerLine = header.line + firstLine - 1;
  const isSpaced = header.cells.length > 1 && header.cells.slice(1).every((name) => name.startsWith(" "));
  // In prose, a space follows commas and semicolons. A header without rows is just as unlikely.
  if (givenSeparator === null && found.followsTitle && (isSpaced || !found.hasRows))
    throw new Failure(
      `line ${headerLine} is either a header below a title, or a value that contains ${separatorName(found.separator)} in a single column.`,
      `For a header, use --separator '${found.separator === "\t" ? "\\t" : found.separator}'. For a single column, use a --separator that the file does not contain.`,
    );
  return {
    separator: found.separator,
    headerOffset: startOfLine(lines, headerLine),
    headerLine,
    wideTitles: splits
      .flatMap((each) => (each.separator === found.separator ? each.rows : []))
      .filter(({ line, cells }) => line < header.line && countFilled(cells) > 1).length,
    isSpaced,
  };
}

/** Returns the position at which a line begins; the end of `bytes` if they have fewer lines. */
function startOfLine(bytes: Buffer, line: number): number {
  let at = 0;
  for (let current = 1; current < line && at < bytes.length; at++)
    if (bytes[at] === LINE_FEED || (bytes[at] === CARRIAGE_RETURN && bytes[at + 1] !== LINE_FEED)) current++;
  return at;
}

/** The first rows, split with one candidate separator. */
interface Split {
  readonly separator: string;
  readonly rows: readonly Row[];
}

/** Returns null if more bytes are needed, and undefined if no row names enough fields. */
function tableByFields(
  splits: readonly Split[],
  clues: HeaderClues,
  isLastChunk: boolean,
): { readonly separator: string; readonly header: Row } | null | undefined {
  const candidates = splits.flatMap(({ separator, rows }) =>
    rows.map((header, at) => {
      const below = rows.slice(at + 1).filter(({ cells }) => countFilled(cells) > 0);
      const misfits = below.filter(({ cells }) => cells.length !== header.cells.length).length;
      return { separator, header, fields: clues.countFields(header.cells), misfits, hasRows: below.length > 0 };
    }),
  );
  const [best] = candidates.sort(
    (a, b) => b.fields - a.fields || a.header.line - b.header.line || a.misfits - b.misfits,
  );
  if (best !== undefined && best.fields >= clues.minFields)
    return best.hasRows || isLastChunk ? { separator: best.separator, header: best.header } : null;
  // A header that names only one field is accepted as soon as it has a row that fits.
  const isPlausible = best !== undefined && best.fields > 0 && best.hasRows && best.misfits === 0;
  const mayFollow = !isLastChunk && !isPlausible && splits.every(({ rows }) => rows.length < MAX_TITLE_ROWS);
  return mayFollow ? null : undefined;
}

/** The table that results from splitting the first rows with one candidate separator. */
interface Table {
  readonly separator: string;
  /** Header row; null if no row has two non-empty cells. */
  readonly header: Row | null;
  /** First row that is not empty. */
  readonly first: Row | null;
  /** Whether the row after the header has the same number of cells. */
  readonly fits: boolean;
  readonly hasRows: boolean;
  /** Whether the row directly above the header consists of one cell, which is not empty. */
  readonly followsTitle: boolean;
  /** Whether more rows could change this result. */
  readonly isOpen: boolean;
  /** Number of the last line that was read. */
  readonly lastLine: number;
}

function tableFor(separator: string, rows: readonly Row[], isLastChunk: boolean, isHeaderFirst: boolean): Table {
  const filled = rows.filter(({ cells }) => countFilled(cells) > 0);
  const at = filled.findIndex(({ cells }, index) =>
    isHeaderFirst ? index === 0 && cells.length > 1 : countFilled(cells) > 1,
  );
  const [header = null, nextRow] = at < 0 ? [] : filled.slice(at);
  const above = header === null ? [] : (rows[rows.indexOf(header) - 1]?.cells ?? []);
  return {
    separator,
    header,
    hasRows: nextRow !== undefined,
    followsTitle: above.length === 1 && countFilled(above) === 1,
    first: filled[0] ?? null,
    fits: header !== null && (nextRow === undefined || nextRow.cells.length === header.cells.length),
    isOpen: nextRow === undefined && !isLastChunk && rows.length < MAX_ROWS,
    lastLine: rows.at(-1)?.line ?? 0,
  };
}

function chooseTable(tables: readonly Table[]): (Table & { readonly header: Row }) | null {
  const lineOf = ({ header }: Table): number => header?.line ?? Number.POSITIVE_INFINITY;
  const fitting = tables.filter(({ fits }) => fits);
  // If no separator fits, the row after the header has the wrong number of cells. The error is
  // reported when that row is read.
  const [best, second] = (fitting.length > 0 ? fitting : tables).toSorted((a, b) => lineOf(a) - lineOf(b));
  if (best.isOpen || tables.some(({ isOpen, lastLine }) => isOpen && lastLine <= lineOf(best))) return null;
  const { separator, header, first } = best;
  if (header === null) return first === null ? null : { ...best, header: first };
  if (second !== undefined && lineOf(second) === header.line)
    throw new Failure(
      `line ${header.line} can be split at ${separatorName(separator)} or at ${separatorName(second.separator)}.`,
      "Use --separator to choose one.",
    );
  return { ...best, header };
}

/** Returns a printable name for the separator, for messages. */
export function separatorName(separator: string): string {
  return separator === "\t" ? "tabs" : JSON.stringify(separator);
}

function countFilled(cells: readonly string[]): number {
  return cells.filter((cell) => cell.trim() !== "").length;
}
