import { useWindowVirtualizer } from "@tanstack/react-virtual";
import {
  type CSSProperties,
  type KeyboardEvent,
  type ReactNode,
  useEffect,
  useLayoutEffect,
  useRef,
  useState,
} from "react";
import { formatTimestamp, zoneName } from "../../moment";
import { excerpt, fieldText } from "../../record-columns";
import { misfitOf } from "../../record-search";
import type { Message } from "../../shapes";
import { backend } from "../ui/backend";
import { formatBytes } from "../ui/parts";
import { Spacer } from "../ui/table";
import type { Columns } from "./columns";
import { fullText, previewText, recordId } from "./field-text";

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
  readonly columns: Columns;
  /** Text to mark in each record; "" for none. */
  readonly wanted: string;
  onOpen(record: Message): void;
  /** Null if the console is read-only. */
  readonly onResend: ((record: Message) => void) | null;
}

/**
 * Renders a table of records that scrolls with the page. Only the visible records are in the DOM.
 * The table is one tab stop, and the arrow keys move between its rows.
 */
export function RecordList({ records, openId, hasRegistry, columns, wanted, onOpen, onResend }: RecordListProps) {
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
  const fields = columns.shown;
  const year = `${formatTimestamp(backend.now()).slice(0, 4)}-`;
  return (
    <div
      className={fields.length === 0 ? "records" : "records has-fields"}
      style={{ "--fields": fields.length } as CSSProperties}
    >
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
            {fields.map(({ name, path }) => (
              <th key={name} scope="col" className="chosen" title={name}>
                <span>{path.steps.findLast((step) => step !== null) ?? name}</span>
                {columns.chosen.includes(name) ? (
                  <button
                    type="button"
                    aria-label={`Remove the column ${name}`}
                    onClick={() => {
                      toFocus.current = tabStop === undefined ? null : String(tabStop.key);
                      columns.toggle(name);
                    }}
                  >
                    ✕
                  </button>
                ) : null}
              </th>
            ))}
            <th scope="col" className="value">
              Value
            </th>
            <th scope="col" className="size">
              Size
            </th>
          </tr>
        </thead>
        <tbody ref={body}>
          {before > 0 ? <Spacer height={before} columns={COLUMNS + fields.length} /> : null}
          {items.map((item) => {
            const record = records[item.index];
            const { key, value, partition, offset } = record;
            const id = recordId(record);
            const isUndecoded = [key, value].some((part) => (hasRegistry ? part?.decoded?.problem : misfitOf(part)));
            const marked = markMatch(record, wanted, fields.length === 0 ? 32 : 10);
            return (
              <tr
                key={item.key}
                ref={rows.measureElement}
                className={`record${id === openId ? " is-open" : ""}${record.transaction === "aborted" ? " is-aborted" : ""}`}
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
                <td className="key">
                  {key === null ? <span className="muted">no key</span> : (marked.key ?? previewText(key))}
                </td>
                {fields.map(({ name, path }) => (
                  <td key={name} className="chosen">
                    {fieldText(record, path)?.slice(0, PREVIEW_CHARS) ?? <span className="muted">–</span>}
                  </td>
                ))}
                <td className="value">
                  {record.transaction === undefined ? null : <span className="outcome">{record.transaction}</span>}
                  {isUndecoded ? <span className="warn">! not decoded </span> : null}
                  {marked.header}
                  {value === null ? (
                    <span className="muted">null (a tombstone)</span>
                  ) : (
                    (marked.value ?? previewText(value, PREVIEW_CHARS))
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
          {after > 0 ? <Spacer height={after} columns={COLUMNS + fields.length} /> : null}
        </tbody>
      </table>
    </div>
  );
}

/** Returns the key and value around their matches, or else the header that matches. */
function markMatch(
  { key, value, headers }: Message,
  wanted: string,
  lead: number,
): Partial<Record<"key" | "value" | "header", ReactNode>> {
  if (wanted === "") return {};
  const mark = (text: string | null, chars: number): ReactNode => {
    const parts = text === null ? null : excerpt(text, wanted, chars);
    return (
      parts && (
        <>
          {parts[0]}
          <mark>{parts[1]}</mark>
          {parts[2]}
        </>
      )
    );
  };
  const found = { key: mark(key && fullText(key), 10), value: mark(value && fullText(value), lead) };
  if (found.key ?? found.value) return found;
  const header = headers
    .map((each) => mark(`${each.key}: ${each.number ?? (each.value && fullText(each.value))}`, lead))
    .find(Boolean);
  return { header: header && <span className="in-header">{header}</span> };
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
