import { StringDecoder } from "node:string_decoder";
import { Failure } from "../../runtime/failure.ts";
import { type CsvLayout, separatorName } from "./csv-layout.ts";
import { type CsvRow, CsvSplitter } from "./csv-splitter.ts";

const QUOTING_ADVICE = 'Put the value in quotation marks, and double the marks inside it: "5"" pipe".';

/** Reads the rows of a table as its bytes arrive, up to the first malformed row. The first row is the header. */
export class CsvTable {
  private readonly separator: string;
  private readonly maxBytes: number;
  private readonly decoder = new StringDecoder();
  private readonly splitter: CsvSplitter;

  constructor({ separator, headerLine, isSpaced }: CsvLayout, maxBytes: number) {
    this.separator = separator;
    this.maxBytes = maxBytes;
    this.splitter = new CsvSplitter(separator, headerLine, isSpaced);
  }

  /** Returns the rows completed by `bytes`, and the error that follows those rows, if any. */
  read(bytes: Uint8Array, isLastChunk: boolean): { rows: CsvRow[]; problem: Failure | null } {
    const { splitter, maxBytes } = this;
    const rows = splitter.split(isLastChunk ? this.decoder.end(bytes) : this.decoder.write(bytes), isLastChunk);
    const at = rows.findIndex((row) => row.hasTextAfterQuotes || row.length > maxBytes);
    if (at >= 0) {
      const { line, length } = rows[at];
      return { rows: rows.slice(0, at), problem: length > maxBytes ? this.tooLong(line) : this.textAfterQuotes(line) };
    }
    if (splitter.pendingLength > maxBytes) return { rows, problem: this.tooLong(splitter.line) };
    if (!isLastChunk || !splitter.isInQuotes) return { rows, problem: null };
    const problem = new Failure(`line ${splitter.line}: a quotation mark in this row is never closed.`, QUOTING_ADVICE);
    return { rows, problem };
  }

  private tooLong(line: number): Failure {
    return new Failure(
      `line ${line}: the row that starts here has more than ${this.maxBytes} bytes.`,
      "Is a closing quotation mark missing?",
    );
  }

  private textAfterQuotes(line: number): Failure {
    return new Failure(
      `line ${line}: a closing quotation mark must be followed by ${separatorName(this.separator)} or the end of the row.`,
      QUOTING_ADVICE,
    );
  }
}
