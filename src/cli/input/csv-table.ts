import { CsvError, type Parser, parse } from "csv-parse";
import { Failure } from "../../runtime/failure.ts";
import { type CsvLayout, countLines, LINE_ENDS, separatorName } from "./csv-layout.ts";

/** A table row and the line number at which it starts. */
export interface CsvRow {
  readonly cells: readonly string[];
  readonly line: number;
}

/** Splits a table into rows as its bytes arrive. The first row is the header. */
export class CsvTable {
  private readonly layout: CsvLayout;
  private readonly maxBytes: number;
  private readonly parser: Parser;
  private line: number;
  private rows: CsvRow[] = [];

  constructor(layout: CsvLayout, maxBytes: number) {
    this.layout = layout;
    this.maxBytes = maxBytes;
    this.line = layout.headerLine;
    this.parser = parse({
      delimiter: layout.separator,
      record_delimiter: LINE_ENDS,
      ltrim: layout.isSpaced,
      max_record_size: maxBytes,
      relax_column_count: true,
      // As in spreadsheets, a quotation mark inside an unquoted cell is data.
      relax_quotes: true,
      raw: true,
      on_record: (row: unknown) => {
        const { record: cells, raw } = row as { record: string[]; raw: string };
        if (cells.some((cell) => hasTextAfterQuotes(cell, raw))) throw new CsvError("CSV_INVALID_CLOSING_QUOTE", "");
        this.rows.push({ cells, line: this.line });
        this.line += countLines(cells);
        // Do not pass the row to the stream, because the stream drops pending rows if an error
        // follows.
        return null;
      },
    });
    // Errors are handled in the callbacks of `write` and `end`, which also receive them.
    this.parser.on("error", () => undefined);
    this.parser.resume();
  }

  /** Returns the rows completed by `bytes`, and the error that follows those rows, if any. */
  async read(bytes: Uint8Array, isLastChunk: boolean): Promise<{ rows: CsvRow[]; problem: Failure | null }> {
    const error = (await this.write(bytes)) ?? (isLastChunk ? await this.end() : null);
    const { rows } = this;
    this.rows = [];
    return { rows, problem: error === null ? null : this.toFailure(error as CsvError) };
  }

  private write(bytes: Uint8Array): Promise<Error | null> {
    return new Promise((resolve) => this.parser.write(bytes, (error) => resolve(error ?? null)));
  }

  private end(): Promise<Error | null> {
    return new Promise((resolve) => {
      this.parser.once("error", resolve).once("end", () => resolve(null));
      this.parser.end();
    });
  }

  private toFailure(error: CsvError): Failure {
    const { line, layout, maxBytes } = this;
    const advice = 'Put the value in quotation marks, and double the marks inside it: "5"" pipe".';
    switch (error.code) {
      case "CSV_QUOTE_NOT_CLOSED":
        return new Failure(`line ${line}: a quotation mark in this row is never closed.`, advice);
      case "CSV_MAX_RECORD_SIZE":
        return new Failure(
          `line ${line}: the row that starts here has more than ${maxBytes} bytes.`,
          "Is a closing quotation mark missing?",
        );
      case "CSV_INVALID_CLOSING_QUOTE":
        return new Failure(
          `line ${line}: a closing quotation mark must be followed by ${separatorName(layout.separator)} or the end of the row.`,
          advice,
        );
      default:
        throw error;
    }
  }
}

/**
 * Returns whether a cell continues after its closing quotation mark. `relax_quotes` accepts such a
 * cell and keeps its opening mark, although a missing mark may have joined several cells or rows.
 */
function hasTextAfterQuotes(cell: string, rawRow: string): boolean {
  return cell.startsWith('"') && !rawRow.includes(`"${cell.replaceAll('"', '""')}"`);
}
