// Writes tables whose cells a spreadsheet takes as text. An apostrophe marks a cell that it would evaluate or convert.

/** A text that only looks marked gets another apostrophe, so that reading can remove exactly one. */
const FORMULA = /^'*\s*[=+\-@]/;
/** Numbers, amounts, dates, times and booleans, except for the whole numbers that a spreadsheet shows unchanged. */
const CONVERTED =
  /^(?!(0|[1-9]\d{0,10})$)('|\s*([=+\-@]|[.,($€£]?\d|(true|false)\s*$|(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*[ /-]?\d))/i;

/** The header of the console's table of records. */
export const RECORD_COLUMNS: readonly string[] = ["partition", "offset", "time", "key", "value"];

/** Marks only formulas, for files that Apache Kafka's tools read too. */
export function markFormula(text: string): string {
  return FORMULA.test(text) ? `'${text}` : text;
}

export function unmarkFormula(cell: string): string {
  return FORMULA.test(cell) ? cell.replace(/^'/, "") : cell;
}

export function markText(text: string): string {
  return CONVERTED.test(text) ? `'${text}` : text;
}

export function unmarkText(cell: string): string {
  return cell.startsWith("'") && CONVERTED.test(cell.slice(1)) ? cell.slice(1) : cell;
}

/** Quotes a cell with any usual separator, because a spreadsheet may split at another one than ours. */
export function formatRow(cells: readonly (string | number)[], separator: string): string {
  const quote = (cell: string): string => (/[\s",;|#]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell);
  return `${cells.map(String).map(quote).join(separator)}\n`;
}
