import { useWindowVirtualizer } from "@tanstack/react-virtual";
import { type KeyboardEvent, useEffect, useLayoutEffect, useRef, useState } from "react";
import { formatTimestamp, zoneName } from "../../moment";
import type { Message } from "../../shapes";
import { backend } from "../ui/backend";
import { formatBytes } from "../ui/parts";
import { Spacer } from "../ui/table";
import { previewText, recordId } from "./field-text";

const ROW_PX = 34;
const COLUMNS = 6;
const PREVIEW_CHARS = 240;
/** Number of rows by which each key moves the focus. */
const MOVES: Readonly<Record<string, number>> = {
  ArrowDown: 1,
  ArrowUp: -1,
  PageDown: 10,
  PageUp: -10,
  End: Number.POSITIVE_INFINITY,
  Home: Number.NEGATIVE_INFINITY,
};

interface RecordListProps {
  readonly records: readonly Message[];
  /** Id of the record that the panel shows. */
  readonly openId: string | undefined;
  readonly hasRegistry: boolean;
  onOpen(record: Message): void;
  /** Null if the console is read-only. */
  readonly onResend: ((record: Message) => void) | null;
}

/**
 * Renders a table of records that scrolls with the page. Only the visible records are in the DOM.
 * The table is one tab stop, and the arrow keys move between its rows.
 */
export function RecordList({ records, openId, hasRegistry, onOpen, onResend }: RecordListProps) {
  const body = useRef<HTMLTableSectionElement>(null);
  const [top, setTop] = useState(0);
  const [currentId, setCurrentId] = useState(openId);
  /** Id of a record that gets the focus as soon as its row is rendered. */
  const toFocus = useRef<string | null>(null);
  const rows = useWindowVirtualizer({
    count: records.length,
    estimateSize: () => ROW_PX,
    getItemKey: (index) => recordId(records[index]),
    overscan: 12,
    scrollMargin: top,
  });
  useLayoutEffect(() => setTop(Math.round((body.current?.getBoundingClientRect().top ?? 0) + scrollY)));
  const lastOpenId = useRef(openId);
  useEffect(() => {
    // When the panel closes, the focus returns to the record that it showed last.
    if (openId === undefined && document.activeElement === document.body)
      toFocus.current ??= lastOpenId.current ?? null;
    lastOpenId.current = openId;
    const button = body.current?.querySelector<HTMLElement>(`[data-id="${CSS.escape(toFocus.current ?? "")}"] button`);
    button?.focus();
    if (button || !records.some((each) => recordId(each) === toFocus.current)) toFocus.current = null;
  });
  const move = (event: KeyboardEvent, index: number): void => {
    if (!Object.hasOwn(MOVES, event.key)) return;
    event.preventDefault();
    const next = Math.max(0, Math.min(records.length - 1, index + MOVES[event.key]));
    if (next === index) return;
    toFocus.current = recordId(records[next]);
    setCurrentId(toFocus.current);
    if (Math.abs(next - index) > 1) rows.scrollToIndex(next, { align: "center" });
    if (openId !== undefined) onOpen(records[next]);
  };
  const items = rows.getVirtualItems();
  const tabStop = items.find(({ key }) => key === currentId) ?? items[0];
  const before = (items[0]?.start ?? top) - top;
  const after = rows.getTotalSize() - ((items.at(-1)?.end ?? top) - top);
  const year = `${formatTimestamp(backend.now()).slice(0, 4)}-`;
  return (
    <div className="records">
      <table aria-label="Records" aria-rowcount={records.length + 1}>
        <thead>
          <tr>
            <th scope="col" className="partition">
              Partition
            </th>
            <th scope="col" className="offset">
              Offset
            </th>
            <th scope="col" className="time">
              Time ({zoneName()})
            </th>
            <th scope="col" className="key">
              Key
            </th>
            <th scope="col" className="value">
              Value
            </th>
            <th scope="col" className="size">
              Size
            </th>
          </tr>
        </thead>
        <tbody ref={body}>
          {before > 0 ? <Spacer height={before} columns={COLUMNS} /> : null}
          {items.map((item) => {
            const record = records[item.index];
            const { key, value, partition, offset } = record;
            const id = recordId(record);
            const isUndecoded = hasRegistry && (value?.decoded?.problem ?? key?.decoded?.problem ?? null) !== null;
            return (
              <tr
                key={item.key}
                ref={rows.measureElement}
                className={id === openId ? "record is-open" : "record"}
                aria-rowindex={item.index + 2}
                data-index={item.index}
                data-id={id}
                data-offset={offset}
                data-partition={partition}
                onClick={() => onOpen(record)}
                onKeyDown={(event) => move(event, item.index)}
              >
                <td className="partition">{partition}</td>
                <td className="offset">
                  <button
                    type="button"
                    tabIndex={item === tabStop ? 0 : -1}
                    aria-label={`Open offset ${offset} of partition ${partition}`}
                    aria-expanded={id === openId}
                    onFocus={() => setCurrentId(id)}
                  >
                    {offset}
                  </button>
                </td>
                <td className="time">
                  <RecordTime record={record} year={year} />
                </td>
                <td className="key">{key === null ? <span className="muted">no key</span> : previewText(key)}</td>
                <td className="value">
                  {isUndecoded ? <span className="warn">! not decoded </span> : null}
                  {value === null ? (
                    <span className="muted">null (a tombstone)</span>
                  ) : (
                    previewText(value, PREVIEW_CHARS)
                  )}
                </td>
                <td className="size">
                  {formatBytes(value?.bytes ?? 0)}
                  {/* A shortcut for the mouse. Keyboard users have the same button in the panel. */}
                  {onResend === null ? null : (
                    <button
                      type="button"
                      className="resend"
                      tabIndex={-1}
                      onClick={(event) => {
                        event.stopPropagation();
                        onResend(record);
                      }}
                    >
                      Resend …
                    </button>
                  )}
                </td>
              </tr>
            );
          })}
          {after > 0 ? <Spacer height={after} columns={COLUMNS} /> : null}
        </tbody>
      </table>
    </div>
  );
}

/** Shows a record's time. A narrow list omits the milliseconds, and the year if it is `year`. */
function RecordTime({ record: { timestamp, exactTimestamp }, year }: { record: Message; year: string }) {
  const text = exactTimestamp ?? formatTimestamp(timestamp);
  const [main, ms] = text.split(".");
  if (ms === undefined) return <time>{text}</time>;
  const prefix = main.startsWith(year) ? year : "";
  return (
    <time>
      <span className="optional">{prefix}</span>
      {main.slice(prefix.length)}
      <span className="optional">.{ms}</span>
    </time>
  );
}
