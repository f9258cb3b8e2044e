import { useRef, useState } from "react";

const LINE_PX = 20;
const LINE_CHARS = 160;
const DUMP_BYTES = 16;
const VIEW_LINES = 20;
const VIEW_PX = VIEW_LINES * LINE_PX;
/**
 * Maximum height of the text, in pixels. Browsers limit the height of an element to about thirty
 * million pixels.
 */
const HEIGHT_MAX_PX = 15_000_000;

/**
 * The lines of a long text. Only the visible lines are created, so twenty megabytes of text open as
 * fast as a few lines.
 */
export interface Lines {
  readonly count: number;
  at(index: number): string;
}

/** Returns the lines of a text. Lines that are too long are split. */
export function textLines(text: string): Lines {
  const starts = [0];
  // Search for the next line break only after passing the previous one, because a text may run for
  // megabytes without a line break.
  let newline = text.indexOf("\n");
  for (let at = 0; ;) {
    if (newline >= 0 && newline < at) newline = text.indexOf("\n", at);
    at = newline >= 0 && newline - at < LINE_CHARS ? newline + 1 : at + LINE_CHARS;
    if (at >= text.length) break;
    starts.push(at);
  }
  return {
    count: starts.length,
    at: (index) => text.slice(starts[index], starts[index + 1] ?? text.length).replace(/\n$/, ""),
  };
}

/**
 * Returns the lines of a hex dump. Each line shows a position and sixteen bytes, both in hex and as
 * text.
 */
export function dumpLines(bytes: Uint8Array): Lines {
  return {
    count: Math.max(1, Math.ceil(bytes.length / DUMP_BYTES)),
    at: (index) => {
      const part = [...bytes.subarray(index * DUMP_BYTES, (index + 1) * DUMP_BYTES)];
      const hex = part.map((byte) => byte.toString(16).padStart(2, "0")).join(" ");
      const text = part.map((byte) => (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : "·")).join("");
      return `${(index * DUMP_BYTES).toString(16).padStart(8, "0")}  ${hex.padEnd(DUMP_BYTES * 3)} ${text}`;
    },
  };
}

export function LongText({ lines, label }: { lines: Lines; label: string }) {
  const scroller = useRef<HTMLElement>(null);
  const [top, setTop] = useState(0);
  // The extra line makes room for the horizontal scroll bar.
  const view = Math.min(VIEW_PX, (lines.count + 1) * LINE_PX);
  const height = Math.min(HEIGHT_MAX_PX, lines.count * LINE_PX);
  const last = Math.max(0, lines.count - VIEW_LINES);
  // Scale the scroll position, because a very long text exceeds the element's maximum height.
  const first = Math.min(last, Math.round((top / Math.max(1, height - VIEW_PX)) * last));
  const shown: string[] = [];
  for (let index = first; index < Math.min(lines.count, first + VIEW_LINES + 1); index++) shown.push(lines.at(index));
  return (
    <section
      ref={scroller}
      className="long-text mono"
      aria-label={label}
      // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users scroll it with the arrow keys
      tabIndex={0}
      style={{ height: view }}
      onScroll={() => setTop(scroller.current?.scrollTop ?? 0)}
    >
      <div style={{ height }}>
        <pre>{shown.join("\n")}</pre>
      </div>
    </section>
  );
}
