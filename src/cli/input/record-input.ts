import { isUtf8 } from "node:buffer";
import { isPrintedRecord, resemblesJsonRecord } from "../../admin/records/json-record.ts";
import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { Failure } from "../../runtime/failure.ts";
import type { CsvOptions } from "./csv-records.ts";
import { type ImportOptions, importedRecord } from "./imported-record.ts";
import { ENCODING_ADVICE, type InputFormat, toUtf8 } from "./input-encoding.ts";
import { type LineLimits, linesOf } from "./input-lines.ts";
import { type JsonValue, jsonValuesOf } from "./json-values.ts";
import { invalidJson, onOneLine, plainValuesOf } from "./plain-json.ts";
import { RecordConverter } from "./record-converter.ts";
import { type LineFormat, parseLineRecord } from "./record-lines.ts";

export interface RecordInputOptions extends CsvOptions, ImportOptions {
  readonly form: InputFormat;
  /** Whether the user chose `form`, so that text is split into lines whatever it looks like. */
  readonly isFormChosen?: boolean;
  /** Encoding that the user chose; null if none. */
  readonly encoding: string | null;
  /** Keys and headers to add to lines of text, and headers to add to rows of a table. */
  readonly format: LineFormat;
  readonly limits: LineLimits;
  readonly separator: string | null;
  readonly keyColumn: string | null;
}

/**
 * Yields the records of an input in batches, as they arrive. If the input is invalid, yields the
 * records before the error and then throws a `Failure` that names the line.
 */
export async function* recordsOf(
  input: AsyncIterable<Uint8Array>,
  options: RecordInputOptions,
): AsyncGenerator<RecordInput[]> {
  const { format, limits, outline, onNote } = options;
  // With a schema, values are JSON, which need not be on one line.
  const isJsonText = options.form === "text" && outline !== undefined && format.keySeparator === null;
  const form = isJsonText ? "json-values" : options.form;
  const text = toUtf8(input, { ...options, form });
  if (form === "text") yield* recordsOfLines(text, options);
  else if (form === "json") yield* recordsOfJson(text, options);
  else if (form === "json-values") {
    const takesLists = outline?.takesLists === "yes" || isJsonText ? outline?.takesLists : undefined;
    const values = plainValuesOf(text, limits.maxBytes, takesLists ?? "no", onNote);
    yield* recordsOfParts(values, options, (value) => plainRecord(value, options), invalidJson);
  } else {
    const { recordsOfCsv } = await import("./csv-records.ts");
    yield* recordsOfCsv(text, { ...options, ...format, maxBytes: limits.maxBytes });
  }
}

/** A line of text or a JSON value. */
interface Part {
  readonly bytes: Uint8Array;
  /** Line number at which this part begins (1-based). */
  readonly line: number;
}

/** `diagnose` returns the deeper cause of a part's failure, or null if it finds none. */
async function* recordsOfParts<P extends Part>(
  parts: AsyncIterable<readonly P[]>,
  { encode }: RecordInputOptions,
  recordOf: (part: P) => RecordInput | null,
  diagnose?: (part: P) => Failure | null,
): AsyncGenerator<RecordInput[]> {
  const converter = new RecordConverter(recordOf, encode, (part, failure) => {
    const { message, advice, exitCode } = diagnose?.(part) ?? failure;
    // Lines are not decoded, but a schema needs text.
    return new Failure(message, advice || (isUtf8(part.bytes) ? "" : ENCODING_ADVICE), exitCode);
  });
  for await (const batch of parts) yield* converter.convert(batch);
}

function plainRecord(value: JsonValue, { outline, format }: RecordInputOptions): RecordInput {
  return parseLineRecord(onOneLine(value, outline !== undefined), format);
}

function recordsOfLines(text: AsyncIterable<Uint8Array>, options: RecordInputOptions): AsyncGenerator<RecordInput[]> {
  const { format, limits, outline, isFormChosen } = options;
  const lines = withoutLastBlanks(linesOf(text, limits), format);
  return recordsOfParts(lines, options, ({ bytes, line }) => {
    if (outline !== undefined && format.keySeparator !== null && isBlank(bytes, format.keySeparator)) return null;
    if (line === 1 && !isFormChosen) requireLineOfText(bytes);
    return parseLineRecord(bytes, format);
  });
}

/** Throws a `Failure` if the first line shows that the input's lines are not its records. */
function requireLineOfText(line: Uint8Array): void {
  if (/^(\[|\[? ?\{) *$/.test(String.fromCharCode(...line.subarray(0, 8))))
    throw new Failure(
      "this looks like indented JSON, which would be split into lines.",
      "Use --input json-values, or --input text to send each line as a record.",
    );
  if (isPrintedRecord(line))
    throw new Failure(
      "this looks like a record from `consume --json`, which would be sent as a value, without its key and headers.",
      "Use --input json, or --input text to send each line as it is.",
    );
  const isBinary = (byte: number): boolean => byte < SPACE && byte !== TAB && byte !== CARRIAGE_RETURN;
  if (line.includes(CARRIAGE_RETURN) && !line.some(isBinary))
    throw new Failure(
      "this line contains a CR, but only LF and CR LF end a line.",
      "Convert the line ends, for example with `tr '\\r' '\\n'`, or use --input text to keep each CR in its record.",
    );
}

/** Yields the lines with their line numbers, omitting blank lines at the end of the input. */
async function* withoutLastBlanks(
  lines: AsyncIterable<readonly Uint8Array[]>,
  { keySeparator }: LineFormat,
): AsyncGenerator<Part[]> {
  let line = 0;
  let blanks: Part[] = [];
  for await (const batch of lines) {
    const parts: Part[] = [];
    for (const bytes of batch) {
      const part = { bytes, line: ++line };
      if (bytes.length === 0 || (keySeparator !== null && isBlank(bytes, keySeparator))) blanks.push(part);
      else {
        for (const blank of blanks) parts.push(blank);
        parts.push(part);
        if (blanks.length > 0) blanks = [];
      }
    }
    if (parts.length > 0) yield parts;
  }
}

/** Returns whether a line contains only spaces and tabs, and no key separator. */
function isBlank(line: Uint8Array, keySeparator: Uint8Array): boolean {
  return line.every((byte) => byte === SPACE || byte === TAB) && Buffer.from(line).indexOf(keySeparator) < 0;
}

const TAB = 9;
const CARRIAGE_RETURN = 13;
const SPACE = 32;

async function* recordsOfJson(
  text: AsyncIterable<Uint8Array>,
  options: RecordInputOptions,
): AsyncGenerator<RecordInput[]> {
  const { limits, keepsPartitions, onNote } = options;
  let hasRecords: boolean | undefined;
  const recordOf = (part: JsonValue): RecordInput => {
    if (hasRecords === undefined) {
      hasRecords = keepsPartitions === true || resemblesJsonRecord(part.bytes);
      if (!hasRecords) onNote('The first JSON value has no "value", so each is sent as a whole.');
    }
    return hasRecords ? importedRecord(part.bytes, options) : plainRecord(part, options);
  };
  const diagnose = (part: JsonValue): Failure | null => (hasRecords === false ? invalidJson(part) : null);
  yield* recordsOfParts(jsonValuesOf(text, limits.maxBytes), options, recordOf, diagnose);
}
