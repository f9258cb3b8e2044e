import { ExitCode, Failure } from "../../runtime/failure.ts";
import { indexOfObject } from "../../schemas/json-index.ts";
import { JsonInput } from "../../schemas/json-input.ts";
import { isJson } from "../../schemas/json-text.ts";
import type { Json } from "../../schemas/json-tree.ts";
import type { FieldOutline, Outline } from "../../schemas/outline.ts";
import type { HeaderClues } from "./csv-layout.ts";
import { CsvNumbers, type DecimalMark } from "./csv-numbers.ts";
import { CsvSerials, type DateSystem } from "./csv-serials.ts";
import { CsvTimes, type DateOrder } from "./csv-times.ts";

/** The options that say how a table writes its values. */
export interface CellOptions {
  readonly decimalMark?: DecimalMark;
  readonly dateOrder?: DateOrder;
  readonly dateSystem?: DateSystem;
  readonly timeZone?: string;
}

export interface TableContext extends CellOptions {
  readonly separator: string;
  /** Index of the column with the keys, which need not be a field; −1 if there is none. */
  readonly keyIndex: number;
  /** Line number of the header, if the user gave it. */
  readonly headerLine?: number;
  onNote(text: string): void;
}

/** Spreadsheets write booleans in their user's language. */
const TRUE = /^(true|t|yes|y|1|wahr|vrai|verdadero|vero|verdadeiro|waar)$/i;
const FALSE = /^(false|f|no|n|0|falsch|faux|falso|onwaar)$/i;
const NO_VALUE = /^(|null|\\N|#?N\/A|NA)$/i;
const TIME_KINDS = ["date", "instant", "local", "time"] as const;

/** A number, an array or an object, which stays as it is written. */
interface Written {
  readonly json: string;
}

type CellValue = string | boolean | null | Written;

/** A column that is not left out, with the facts about its field that each cell needs. */
interface Column {
  readonly at: number;
  readonly field: FieldOutline;
  /** The field's symbols by their lower-case form. */
  readonly symbols: ReadonlyMap<string, readonly string[]>;
  readonly timeKinds: readonly (typeof TIME_KINDS)[number][];
  readonly isNumeric: boolean;
}

/** Converts the rows of a table to the JSON that a schema expects. */
export class CsvFields {
  private readonly columns: readonly Column[];
  private readonly fieldNames: readonly string[];
  private readonly quotesNumbers: boolean;
  private readonly numbers: CsvNumbers;
  private readonly times: CsvTimes;
  private readonly serials: CsvSerials;
  private readonly onNote: (text: string) => void;
  private readonly noted = new Set<string>();

  /** Throws a `Failure` if the columns do not fit the fields. A name is null if its column is skipped. */
  constructor(names: readonly (string | null)[], outline: Outline, context: TableContext) {
    this.columns = fieldsOf(names, outline, context).flatMap((field, at) => (field ? columnOf(field, at) : []));
    this.fieldNames = this.columns.map(({ field }) => field.name);
    this.onNote = context.onNote;
    this.quotesNumbers = outline.takesQuotedNumbers;
    // Where the comma is the decimal mark, spreadsheets use another separator.
    this.numbers = new CsvNumbers(context.decimalMark, context.separator === ",");
    this.times = new CsvTimes(context.dateOrder, context.timeZone, (text) => this.noteOnce("year", text));
    this.serials = new CsvSerials(context.dateSystem, (column, text) => this.noteOnce(`count of ${column}`, text));
  }

  /** Throws a `Failure` if a cell is ambiguous. An invalid cell stays a string, which the schema then rejects. */
  toJson(cells: readonly string[]): JsonInput {
    const { fieldNames } = this;
    const values: (CellValue | undefined)[] = [];
    for (const column of this.columns) values.push(this.convert(cells[column.at], column));
    const makeIndex = values.some(isWritten) ? undefined : () => indexOfObject(fieldNames, values as Json[]);
    return new JsonInput(() => printMembers(fieldNames, values), makeIndex);
  }

  private noteOnce(subject: string, text: string): void {
    if (!this.noted.has(subject)) this.onNote(text);
    this.noted.add(subject);
  }

  /** Returns the value of a cell; undefined to omit the field. */
  private convert(cell: string, { field, symbols, timeKinds, isNumeric }: Column): CellValue | undefined {
    if (field.takesText(cell)) return cell;
    const { name, kinds } = field;
    const text = cell.trim();
    if (text !== "" && text !== cell && field.takesText(text)) return text;
    const similar = symbols.size === 0 ? undefined : symbols.get(text.toLowerCase());
    if (similar?.length === 1) return similar[0];
    if (text.length <= 4 && NO_VALUE.test(text)) {
      if (kinds.has("null")) return null;
      if (field.isOptional && (text === "" || /^(null|\\N)$/i.test(text))) return undefined;
    }
    for (const kind of timeKinds) {
      const written = isNumeric ? text : this.serials.read(text, name, kind);
      const time = this.times.read(written, name, kind);
      if (time !== undefined) return time;
      // The number must not reach the schema, which would count it from 1970.
      if (written !== text)
        throw new Failure(`${name} is ${text}, which is ${written}; expected a ${kind}.`, "", ExitCode.usage);
    }
    if (text.length <= 4 && /^-?inf$/i.test(text) && kinds.has("number") && this.quotesNumbers)
      return `${text.slice(0, -3)}Infinity`;
    const number = isNumeric ? this.numbers.read(text, name, !kinds.has("number")) : undefined;
    if (number !== undefined) return this.quotesNumbers ? number : { json: number };
    if (kinds.has("boolean") && (TRUE.test(text) || FALSE.test(text))) return TRUE.test(text);
    const isNested = (kinds.has("list") && text.startsWith("[")) || (kinds.has("object") && text.startsWith("{"));
    return isNested && isJson(text) ? { json: text } : text || cell;
  }
}

function isWritten(value: CellValue | undefined): value is Written {
  return typeof value === "object" && value !== null;
}

function printMembers(names: readonly string[], values: readonly (CellValue | undefined)[]): string {
  let json = "";
  for (const [at, value] of values.entries())
    if (value !== undefined)
      json += `${json === "" ? "" : ","}${JSON.stringify(names[at])}:${isWritten(value) ? value.json : JSON.stringify(value)}`;
  return `{${json}}`;
}

function columnOf(field: FieldOutline, at: number): Column {
  const { kinds, symbols } = field;
  return {
    at,
    field,
    symbols: Map.groupBy(new Set(symbols), (each) => each.toLowerCase()),
    timeKinds: TIME_KINDS.filter((kind) => kinds.has(kind)),
    isNumeric: kinds.has("number") || kinds.has("integer"),
  };
}

/** Returns undefined if the schema has no fields. */
export function headerClues({ fields }: Outline): HeaderClues | undefined {
  if (fields.length === 0) return undefined;
  const byName = new Map(fields.flatMap((each) => [each.name, ...each.aliases].map((name) => [plain(name), each])));
  return {
    // A title or a value may happen to be one field's name.
    minFields: Math.min(2, fields.length),
    countFields: (cells) => new Set(cells.flatMap((cell) => byName.get(plain(cell)) ?? [])).size,
  };
}

function plain(name: string): string {
  return name
    .normalize()
    .toLowerCase()
    .replace(/[\s_-]/g, "");
}

function fieldsOf(
  names: readonly (string | null)[],
  outline: Outline,
  context: TableContext,
): (FieldOutline | undefined)[] {
  const fields = names.map((name) => (name === null ? undefined : fieldFor(name, names, outline)));
  for (const [at, field] of fields.entries())
    if (field !== undefined && fields.indexOf(field) < at)
      throw new Failure(
        `the columns ${names[fields.indexOf(field)]} and ${names[at]} both stand for the field ${field.name}.`,
        "Leave one out with --skip-column.",
        ExitCode.usage,
      );
  const unknown = names.filter((name, at) => name !== null && fields[at] === undefined && at !== context.keyIndex);
  if (unknown.length === 0) {
    checkUndeclared(fields, outline, context);
    return fields;
  }
  const unfilled = outline.fields.filter((each) => !fields.includes(each)).map(({ name }) => name);
  throw new Failure(
    `the schema has no field for the column ${unknown[0]}${unfilled.length > 0 ? `, and the table has no column for ${unfilled.join(", ")}` : ""}.`,
    `Rename the column, or accept the loss with ${unknown.map((name) => `--skip-column ${JSON.stringify(name)}`).join(" ")}.`,
    ExitCode.usage,
  );
}

/** An open JSON Schema takes any column, so a misspelled name or a missing header would go unnoticed. */
function checkUndeclared(
  fields: readonly (FieldOutline | undefined)[],
  outline: Outline,
  { headerLine, onNote }: TableContext,
): void {
  const others = fields.flatMap((each) => (each === undefined || outline.fields.includes(each) ? [] : each.name));
  const unfilled = outline.fields.filter((each) => !fields.includes(each)).map(({ name }) => name);
  if (others.length === 0 || unfilled.length === 0) return;
  if (unfilled.length === outline.fields.length && headerLine === undefined)
    throw new Failure(
      `this should be the header, but it names none of the fields ${unfilled.join(", ")}. If it is data, it would be lost.`,
      "Add a line with the column names, or confirm this one with --header-line.",
      ExitCode.usage,
    );
  onNote(`The schema does not declare ${others.join(", ")}, and the table has no column for ${unfilled.join(", ")}.`);
}

/** Finds a field by its name or an alias. Failing that, letter case, spaces, hyphens and underscores do not count. */
function fieldFor(name: string, names: readonly (string | null)[], outline: Outline): FieldOutline | undefined {
  const exact = outline.fields.find((each) => each.name === name);
  if (exact !== undefined) return exact;
  const form = outline.otherField(name);
  const similar = outline.fields.filter(
    (each) => !names.includes(each.name) && [each.name, ...each.aliases].some((known) => plain(known) === plain(name)),
  );
  if (similar.length > 1)
    throw new Failure(
      `the column ${name} may stand for the field ${similar.map((each) => each.name).join(" or ")}.`,
      "Rename the column.",
      ExitCode.usage,
    );
  return similar[0] ?? (form && { ...form, name, aliases: [], isOptional: true });
}
