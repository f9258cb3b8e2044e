import type { JsonRecord } from "../../admin/registry/record-encoder.ts";
import { RECORD_COLUMNS, unmarkText } from "../../admin/spreadsheet-text.ts";
import { concatBytes, EMPTY_BYTES } from "../../core/base/bytes.ts";
import { counted } from "../../core/base/text.ts";
import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Outline } from "../../schemas/outline.ts";
import { type CellOptions, CsvFields, headerClues } from "./csv-fields.ts";
import { type CsvLayout, detectLayout, separatorName } from "./csv-layout.ts";
import type { CsvRow } from "./csv-splitter.ts";
import { CsvTable } from "./csv-table.ts";
import { withEnd } from "./input-encoding.ts";
import { type KeyFormat, keyBytes } from "./number-keys.ts";
import { type Encode, inLine, RecordConverter } from "./record-converter.ts";

/** How cells become records. Other formats of input use only `outline`, `encode` and `onNote`. */
export interface CsvOptions extends CellOptions {
  /** Names of the columns to leave out of the values. */
  readonly skippedColumns?: readonly string[];
  /** Line number of the header; undefined to detect it. */
  readonly headerLine?: number;
  /** Outline of the values' schema, if they have one. */
  readonly outline?: Outline;
  /** Returns whether the keys have a schema that takes this JSON. */
  readonly takesKey?: (json: string) => boolean;
  readonly encode?: Encode;
  onNote(text: string): void;
}

export interface CsvFormat extends CsvOptions {
  /** Cell separator; null to detect it. */
  readonly separator: string | null;
  /** Name of the column that contains the keys; null for records without keys. */
  readonly keyColumn: string | null;
  readonly keyFormat: KeyFormat;
  readonly headers: NonNullable<RecordInput["headers"]>;
  /** Maximum length of a row, in bytes. */
  readonly maxBytes: number;
}

/**
 * Yields a record for each row of a table. The record's value is a JSON object that maps column
 * names to the unchanged text of the cells or, with a schema, fields to values of their types. `input` must be UTF-8. If a row is invalid, yields the
 * records before it and then throws a `Failure` that names the line.
 */
export async function* recordsOfCsv(
  input: AsyncIterable<Uint8Array>,
  format: CsvFormat,
): AsyncGenerator<RecordInput[]> {
  let start: Uint8Array = EMPTY_BYTES;
  let table: CsvTable | null = null;
  let columns: Columns | null = null;
  const clues = format.outline && headerClues(format.outline);
  for await (const chunk of withEnd(input)) {
    const isLastChunk = chunk === null;
    let bytes = chunk ?? EMPTY_BYTES;
    if (table === null) {
      start = concatBytes([start, bytes]);
      const layout = detectLayout(
        Buffer.from(start.buffer, start.byteOffset, start.length),
        isLastChunk,
        format.separator,
        clues,
        format.headerLine,
      );
      if (layout === null) {
        if (start.length > format.maxBytes)
          throw new Failure(`No header row was found in the first ${start.length} bytes.`);
        continue;
      }
      table = new CsvTable(layout, format.maxBytes);
      columns = new Columns(layout, format);
      bytes = start.subarray(layout.headerOffset);
    }
    const { rows, problem } = table.read(bytes, isLastChunk);
    yield* (columns as Columns).convert(rows);
    if (problem !== null) throw problem;
  }
}

/** Converts rows to records. The first row contains the names of the columns. */
class Columns {
  private readonly layout: CsvLayout;
  private readonly format: CsvFormat;
  private readonly converter: RecordConverter<CsvRow>;
  private names: readonly string[] | null = null;
  /** Converts the cells of a row to the record's value. */
  private toValue: (cells: readonly string[]) => JsonRecord["value"] = () => null;
  private keyIndex = -1;
  /** Whether this is the console's table of records, whose cells may be marked as text. */
  private isCopiedTable = false;
  /** Indexes of the columns that have no name, and must therefore be empty. */
  private unnamed: readonly number[] = [];

  constructor(layout: CsvLayout, format: CsvFormat) {
    this.layout = layout;
    this.format = format;
    this.converter = new RecordConverter(({ cells }) => {
      if (cells.every((cell) => cell.trim() === "")) return null;
      return this.toRecord(this.isCopiedTable ? cells.map(unmarkText) : cells, this.names as string[]);
    }, format.encode);
  }

  /** Like `RecordConverter.convert`. */
  convert(rows: readonly CsvRow[]): Iterable<RecordInput[]> {
    if (this.names !== null || rows.length === 0) return this.converter.convert(rows);
    try {
      this.readHeader(rows[0].cells);
    } catch (error) {
      throw error instanceof Failure ? inLine(rows[0].line, error) : error;
    }
    return this.converter.convert(rows.slice(1));
  }

  private readHeader(cells: readonly string[]): void {
    const { layout, format } = this;
    const names = cells.map((name) => name.trim());
    // Spreadsheets may write additional empty columns at the end.
    while (names.at(-1) === "") names.pop();
    const skipped = (format.skippedColumns ?? []).map((column) =>
      isColumnNumber(column, names) ? Number(column) - 1 : columnIndex("--skip-column", column, names),
    );
    this.unnamed = names.flatMap((name, at) => (name === "" && !skipped.includes(at) ? at : []));
    if (this.unnamed.length > 0 && format.outline === undefined)
      throw new Failure(
        `column ${this.unnamed[0] + 1} has no name in the header: ${names.join(layout.separator)}.`,
        unnamedAdvice(this.unnamed[0]),
      );
    const repeated = names.find((name, at) => name !== "" && names.indexOf(name) !== at);
    if (repeated !== undefined)
      throw new Failure(`two columns are named ${JSON.stringify(repeated)}.`, "Rename one of them.");
    if (!names.some((name) => /\p{L}/u.test(name)))
      throw new Failure(
        `this line should be the header, but no name in it contains a letter: ${names.join(layout.separator)}.`,
        "Add a line with the column names above the rows.",
      );
    const { keyColumn } = format;
    this.keyIndex = keyColumn === null ? -1 : columnIndex("--key", keyColumn, names);
    this.names = names;
    this.isCopiedTable = names.join() === RECORD_COLUMNS.join();
    const split = names.length === 1 ? "" : `, separated by ${separatorName(layout.separator)}`;
    format.onNote(`Columns from line ${layout.headerLine}${split}: ${names.filter(Boolean).join(", ")}.`);
    if (layout.wideTitles > 0)
      throw new Failure(
        `this seems to be the header, but ${counted(layout.wideTitles, "row")} with several cells above it would be lost.`,
        `To leave out the lines above it, use --header-line ${layout.headerLine}.`,
      );
    const kept = names.map((name, at) => (name === "" || skipped.includes(at) ? null : name));
    if (format.outline === undefined) this.toValue = textObjects(kept);
    else {
      const fields = new CsvFields(kept, format.outline, {
        ...format,
        separator: layout.separator,
        keyIndex: this.keyIndex,
      });
      this.toValue = (row) => {
        this.checkUnnamed(row);
        return fields.toJson(row);
      };
    }
  }

  /** A table may have empty columns as margins. */
  private checkUnnamed(cells: readonly string[]): void {
    const at = this.unnamed.find((each) => cells[each].trim() !== "");
    if (at !== undefined)
      throw new Failure(
        `column ${at + 1} has the value ${JSON.stringify(abbreviate(cells[at]))}, but no name in the header.`,
        unnamedAdvice(at),
      );
  }

  private toRecord(cells: readonly string[], names: readonly string[]): JsonRecord {
    const { keyIndex, format } = this;
    const hasMore = cells.length > names.length && cells.slice(names.length).some((cell) => cell.trim() !== "");
    if (cells.length < names.length || hasMore) {
      const separator = separatorName(this.layout.separator);
      throw new Failure(
        `this row has ${cells.length === 1 ? "1 cell" : `${cells.length} cells`}, but the header in line ${this.layout.headerLine} has ${names.length}: ${abbreviate(cells.join(this.layout.separator))}`,
        `Put values that contain ${separator} in quotation marks, or choose another --separator.`,
      );
    }
    let key: Uint8Array | null = null;
    if (keyIndex >= 0) {
      if (cells[keyIndex] === "") throw new Failure(`the key is missing, because column ${names[keyIndex]} is empty.`);
      const [cell, quoted] = [cells[keyIndex], JSON.stringify(cells[keyIndex])];
      const isString = format.takesKey?.(cell) === false && format.takesKey(quoted);
      key = keyBytes(Buffer.from(isString ? quoted : cell), format.keyFormat);
    }
    return { key, value: this.toValue(cells), headers: format.headers };
  }
}

function unnamedAdvice(index: number): string {
  return `Add a name, or leave the column out with --skip-column ${index + 1}.`;
}

function isColumnNumber(column: string, names: readonly string[]): boolean {
  return !names.includes(column) && /^[1-9]\d*$/.test(column) && Number(column) <= names.length;
}

/** Returns a function that converts a row to an object of strings. It omits the columns whose name is null. */
function textObjects(names: readonly (string | null)[]): (cells: readonly string[]) => Uint8Array {
  const members = names.flatMap((name, at) => (name === null ? [] : { prefix: `${JSON.stringify(name)}:`, at }));
  return (cells) => {
    let json = "";
    for (const { prefix, at } of members) json += (json === "" ? "" : ",") + prefix + JSON.stringify(cells[at]);
    return Buffer.from(`{${json}}`);
  };
}

/**
 * Returns the index of a column by its name. Falls back to a case-insensitive match if that match
 * is unique.
 */
function columnIndex(option: string, column: string, names: readonly string[]): number {
  const exact = names.indexOf(column);
  if (exact >= 0) return exact;
  const matches = names.filter((name) => name.toLowerCase() === column.trim().toLowerCase());
  if (matches.length === 1) return names.indexOf(matches[0]);
  throw new Failure(`${option} ${column}: no such column.`, `The columns are ${names.join(", ")}.`);
}

const SHOWN_CHARACTERS = 200;

function abbreviate(text: string): string {
  return text.length <= SHOWN_CHARACTERS ? text : `${text.slice(0, SHOWN_CHARACTERS)}…`;
}
