import { escapeControls } from "../../core/base/control-characters.ts";
import { withCommandPrefix } from "../invocation.ts";

export { counted } from "../../core/base/text.ts";

/** Prints a line of data to standard output. Everything else goes to standard error. */
export function print(line: string): void {
  flushRecords();
  process.stdout.write(forStream(process.stdout, `${line}\n`));
}

/** Prints records. Returns false if the caller should wait for standard output to drain. */
export function printBytes(bytes: Uint8Array): boolean {
  const { stdout } = process;
  return stdout.write(stdout.isTTY === true ? escapeControls(Buffer.from(bytes).toString()) : bytes);
}

/** Prints the output that a command still holds; null if there is none. */
let printHeld: (() => void) | null = null;

/** Calls `action` before the program waits for anything, or prints a line or a note. */
export function printSoon(action: () => void): void {
  if (printHeld === null) queueMicrotask(flushRecords);
  printHeld = action;
}

function flushRecords(): void {
  const action = printHeld;
  printHeld = null;
  action?.();
}

/** The codes of `bold` and `dim`, after `escapeControls`. */
const ESCAPED_STYLE = /\\u001b(\[(?:1|2|22)m)/g;

/** Clients choose names, which must not control a terminal. Pipes and files get the text unchanged. */
export function forStream({ isTTY }: { readonly isTTY?: boolean }, text: string): string {
  if (isTTY !== true) return text;
  const escaped = escapeControls(text);
  return useColor && text.includes("\u001b[22m") ? escaped.replace(ESCAPED_STYLE, "\u001b$1") : escaped;
}

export function printJson(value: unknown): void {
  print(JSON.stringify(value));
}

export function note(line: string): void {
  flushRecords();
  process.stderr.write(forStream(process.stderr, withCommandPrefix(`${line}\n`)));
}

/** Formats a table. Each column is as wide as its widest cell, and numbers are right-aligned. */
export function table(header: readonly string[], rows: readonly (readonly (string | number)[])[]): string {
  const cells = [header, ...rows.map((row) => row.map(cellText))];
  const widths = header.map((_, column) => cells.reduce((width, row) => Math.max(width, row[column].length), 0));
  const isNumber = header.map((_, column) => rows.length > 0 && rows.every((row) => typeof row[column] === "number"));
  return cells
    .map((row) =>
      row
        .map((cell, column) => (isNumber[column] ? cell.padStart(widths[column]) : cell.padEnd(widths[column])))
        .join("  ")
        .trimEnd(),
    )
    .join("\n");
}

/** On a terminal, a line break in a name could forge another row. */
function cellText(cell: string | number): string {
  if (process.stdout.isTTY !== true) return String(cell);
  return forStream(process.stdout, String(cell))
    .replaceAll("\n", "\\n")
    .replaceAll("\r", "\\r")
    .replaceAll("\t", "\\t");
}

const useColor = process.stdout.isTTY === true && !process.env.NO_COLOR && process.env.TERM !== "dumb";

export function bold(text: string): string {
  return useColor ? `\u001b[1m${text}\u001b[22m` : text;
}

export function dim(text: string): string {
  return useColor ? `\u001b[2m${text}\u001b[22m` : text;
}
