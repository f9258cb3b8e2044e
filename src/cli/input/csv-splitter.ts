// No library both accepts mixed line endings and reports misplaced quotation marks at an acceptable speed: `csv-parse`
// takes more than twice as long as `papaparse`, which silently repairs such rows.

/** A table row and the line number at which it starts. */
export interface CsvRow {
  readonly cells: readonly string[];
  readonly line: number;
  /** Whether a cell continues after its closing quotation mark. A missing mark may have joined cells or rows. */
  readonly hasTextAfterQuotes: boolean;
  /** Number of characters in the cells. */
  readonly length: number;
}

const LINE_FEED = 10;
const CARRIAGE_RETURN = 13;
const QUOTE = 34;

/**
 * Splits CSV into rows as its text arrives. Lines end with LF, CR LF or CR. As in spreadsheets, a
 * quotation mark inside an unquoted cell is data.
 */
export class CsvSplitter {
  /** Number of the line on which the next row starts. */
  line: number;
  /** Whether the text so far ends within quotation marks. */
  isInQuotes = false;
  private readonly separator: string;
  private readonly skipsSpaces: boolean;
  /** The text after the last line end. */
  private rest = "";
  private isAfterCarriageReturn = false;

  // The incomplete row.
  private cells: string[] = [];
  private cell = "";
  private length = 0;
  private lines = 1;
  private hasTextAfterQuotes = false;

  /** If `skipsSpaces`, whitespace at the beginning of a cell is left out. */
  constructor(separator: string, firstLine: number, skipsSpaces: boolean) {
    this.separator = separator;
    this.line = firstLine;
    this.skipsSpaces = skipsSpaces;
  }

  /** Number of characters that are held for the incomplete row. */
  get pendingLength(): number {
    return this.length + this.cell.length + this.rest.length;
  }

  /** Returns the rows that `chunk` completes, but at most `maxRows`, after which the splitter cannot continue. */
  split(chunk: string, isLastChunk: boolean, maxRows = Number.POSITIVE_INFINITY): CsvRow[] {
    const text = this.takeLines(chunk, isLastChunk);
    const rows: CsvRow[] = [];
    const { separator } = this;
    const next = (what: string, from: number): number => {
      const found = text.indexOf(what, from);
      return found < 0 ? text.length : found;
    };
    let [lineFeed, carriageReturn, separatorAt] = [-1, -1, -1];
    let at = this.isAfterCarriageReturn && text.charCodeAt(0) === LINE_FEED ? 1 : 0;
    if (text !== "") this.isAfterCarriageReturn = false;
    while ((at < text.length || (this.cells.length > 0 && !this.isInQuotes)) && rows.length < maxRows) {
      const wasInQuotes = this.isInQuotes;
      if (wasInQuotes) at = this.readQuoted(text, at);
      if (this.isInQuotes) break;
      if (lineFeed < at) lineFeed = next("\n", at);
      if (carriageReturn < at) carriageReturn = next("\r", at);
      if (separatorAt < at) separatorAt = next(separator, at);
      const lineEnd = Math.min(lineFeed, carriageReturn);
      const end = Math.min(lineEnd, separatorAt);
      if (wasInQuotes) this.endQuotedCell(text.slice(at, end));
      else {
        if (this.skipsSpaces) at = endOfSpaces(text, at, end);
        if (at < end && text.charCodeAt(at) === QUOTE) {
          this.isInQuotes = true;
          at++;
          continue;
        }
        this.addCell(text.slice(at, end));
      }
      if (end < lineEnd) at = end + separator.length;
      else {
        rows.push(this.takeRow());
        at = end === carriageReturn && lineFeed === end + 1 ? end + 2 : end + 1;
        this.isAfterCarriageReturn = end === text.length - 1 && text.charCodeAt(end) === CARRIAGE_RETURN;
      }
    }
    return rows;
  }

  /** Returns the text up to the last line end, so that no separator or pair of quotation marks is cut in two. */
  private takeLines(chunk: string, isLastChunk: boolean): string {
    let end = chunk.length;
    while (!isLastChunk && end > 0 && chunk[end - 1] !== "\n" && chunk[end - 1] !== "\r") end--;
    if (end === 0 && !isLastChunk) {
      this.rest += chunk;
      return "";
    }
    const text = this.rest + chunk.slice(0, end);
    this.rest = chunk.slice(end);
    return text;
  }

  /** Reads up to the closing quotation mark. Returns the position after it, or the end of the text. */
  private readQuoted(text: string, from: number): number {
    for (let at = from; ;) {
      const quote = text.indexOf('"', at);
      const isDoubled = quote >= 0 && text[quote + 1] === '"';
      this.cell += text.slice(at, quote < 0 ? text.length : isDoubled ? quote + 1 : quote);
      if (quote < 0) return text.length;
      at = quote + 2;
      if (isDoubled) continue;
      this.isInQuotes = false;
      return quote + 1;
    }
  }

  private endQuotedCell(following: string): void {
    const { cell } = this;
    this.cell = "";
    if (cell.includes("\n") || cell.includes("\r")) this.lines += cell.split(/\r\n|\r|\n/).length - 1;
    this.hasTextAfterQuotes ||= following !== "";
    this.addCell(following === "" ? cell : `"${cell}"${following}`);
  }

  private addCell(cell: string): void {
    this.cells.push(cell);
    this.length += cell.length;
  }

  private takeRow(): CsvRow {
    const { cells, line, hasTextAfterQuotes, length } = this;
    this.line += this.lines;
    this.cells = [];
    this.length = 0;
    this.lines = 1;
    this.hasTextAfterQuotes = false;
    return { cells, line, hasTextAfterQuotes, length };
  }
}

function endOfSpaces(text: string, from: number, end: number): number {
  return end - text.slice(from, end).trimStart().length;
}
