import { Link } from "@tanstack/react-router";
import { useVirtualizer } from "@tanstack/react-virtual";
import { useMemo, useRef, useState } from "react";
import { indentJson, isJson } from "../../json-text";
import { formatTimestamp, formatTimestampIso } from "../../moment";
import type { Decoded, Message, Shown, Topic } from "../../shapes";
import { useAction } from "../ui/act";
import { ApiError } from "../ui/api";
import { backend } from "../ui/backend";
import { CLUSTER_PATH } from "../ui/chosen-cluster";
import { dumpLines, type Lines, LongText, textLines } from "../ui/long-text";
import { Copy, ErrorNote, formatBytes } from "../ui/parts";
import { ResendButton, ResendDialog } from "./resend";

const FORMATS = ["text", "json", "hex", "number"] as const;
type ValueFormat = (typeof FORMATS)[number] | "decoded";
/**
 * Maximum length of a value that is rendered in full. Longer values are rendered line by line as
 * the user scrolls.
 */
const SHORT_CHARS = 20_000;

interface RecordListProps {
  readonly records: readonly Message[];
  readonly topic: string;
  readonly topics: readonly Topic[];
  readonly readOnly: boolean;
  /** Address of the schema registry; null if none is configured. */
  readonly registry: string | null;
  /**
   * Whether the records are from several partitions, in which case each line shows its partition.
   */
  readonly isMerged: boolean;
}

/** Renders a list of records. Only the visible records are in the DOM, however long the list is. */
export function RecordList({ records, topic, topics, readOnly, registry, isMerged }: RecordListProps) {
  const scroller = useRef<HTMLDivElement>(null);
  const [opened, setOpened] = useState<ReadonlySet<string>>(new Set());
  const [resent, setResent] = useState<Message | null>(null);
  const rows = useVirtualizer({
    count: records.length,
    getScrollElement: () => scroller.current,
    estimateSize: () => 44,
    getItemKey: (index) => recordId(records[index]),
    overscan: 10,
    initialRect: { width: 0, height: 600 },
  });
  const toggle = (name: string): void => {
    const next = new Set(opened);
    if (!next.delete(name)) next.add(name);
    setOpened(next);
  };
  return (
    <>
      {/* Keyboard users focus the buttons in the records, not the list. */}
      <div ref={scroller} className="records">
        <ul style={{ height: rows.getTotalSize() }}>
          {rows.getVirtualItems().map((item) => {
            const record = records[item.index];
            const name = recordId(record);
            return (
              <li
                key={item.key}
                ref={rows.measureElement}
                data-index={item.index}
                data-offset={record.offset}
                data-partition={record.partition}
                className="record"
                style={{ transform: `translateY(${item.start}px)` }}
              >
                <RecordLine
                  record={record}
                  hasRegistry={registry !== null}
                  isMerged={isMerged}
                  isOpen={opened.has(name)}
                  onToggle={() => toggle(name)}
                />
                {readOnly ? null : <ResendButton onClick={() => setResent(record)} />}
                {opened.has(name) ? (
                  <ExpandedRecord record={record} topic={topic} onResend={readOnly ? null : () => setResent(record)} />
                ) : null}
              </li>
            );
          })}
        </ul>
      </div>
      {resent === null ? null : (
        <ResendDialog record={resent} topic={topic} topics={topics} onClose={() => setResent(null)} />
      )}
    </>
  );
}

function recordId({ partition, offset }: Message): string {
  return `${partition}-${offset}`;
}

interface RecordLineProps {
  readonly record: Message;
  readonly hasRegistry: boolean;
  readonly isMerged: boolean;
  readonly isOpen: boolean;
  onToggle(): void;
}

function RecordLine({ record, hasRegistry, isMerged, isOpen, onToggle }: RecordLineProps) {
  const { key, value, partition, offset, timestamp, exactTimestamp } = record;
  const isUndecoded = hasRegistry && (value?.decoded?.problem ?? key?.decoded?.problem ?? null) !== null;
  return (
    <button
      type="button"
      className={isMerged ? "record-line is-merged" : "record-line"}
      aria-expanded={isOpen}
      onClick={onToggle}
    >
      <span className="place">
        {isMerged ? <span className="muted">partition {partition}</span> : null}
        <b className="mono">{offset}</b>
      </span>
      <time className="muted">{exactTimestamp ?? formatTimestamp(timestamp)}</time>
      <span className="mono key">{key === null ? <span className="muted">no key</span> : previewText(key)}</span>
      <span className="mono value">
        {isUndecoded ? <span className="warn">! not decoded </span> : null}
        {value === null ? <span className="muted">null (a tombstone)</span> : previewText(value)}
      </span>
      <span className="muted">{formatBytes(value?.bytes ?? 0)}</span>
    </button>
  );
}

function ExpandedRecord({
  record,
  topic,
  onResend,
}: {
  record: Message;
  topic: string;
  onResend: (() => void) | null;
}) {
  const { key, value, headers, offset, partition } = record;
  const decoded = value?.decoded ?? null;
  const isDecoded = decoded !== null && decoded.json !== null;
  const [form, setForm] = useState<ValueFormat>(() => initialFormat(value));
  const [whole, setWhole] = useState<Uint8Array | null>(null);
  const [wholeDecoded, setWholeDecoded] = useState<string | null>(null);
  const { busy, error, act } = useAction();
  const place = `topic=${encodeURIComponent(topic)}&partition=${partition}&offset=${offset}`;
  const path = `/api/messages/value?${place}`;
  const isIncomplete =
    form === "decoded" ? decoded?.cut === true && wholeDecoded === null : value?.cut === true && whole === null;
  const load = (): Promise<void> =>
    act(async () => {
      const response = await backend.ask(form === "decoded" ? `/api/messages/decoded?${place}` : path);
      if (!response.ok) throw new ApiError(await response.json());
      if (form === "decoded") setWholeDecoded(await response.text());
      else setWhole(new Uint8Array(await response.arrayBuffer()));
    });
  return (
    <div className="record-open">
      <div className="buttons">
        {(isDecoded ? (["decoded", ...FORMATS] as const) : FORMATS).map((each) => (
          <button key={each} type="button" aria-pressed={form === each} onClick={() => setForm(each)}>
            {each}
          </button>
        ))}
        {isIncomplete && value !== null ? (
          <button type="button" className="primary" disabled={busy} onClick={() => void load()}>
            {busy ? "Reading …" : form === "decoded" ? "Show all" : `Show all ${formatBytes(value.bytes)}`}
          </button>
        ) : null}
        {value === null ? null : (
          <a className="button" href={path} download>
            Download
          </a>
        )}
        {onResend === null ? null : (
          <button type="button" onClick={onResend}>
            Send again …
          </button>
        )}
        <Link className="button" to="/why" search={{ topic, partition: String(partition), offset: String(offset) }}>
          Ask why it has not arrived
        </Link>
        {/* There is no link to a record of a simulated cluster, which exists only in this page. */}
        {backend.isInPage ? null : (
          <Copy
            text={`${location.origin}${CLUSTER_PATH}/messages?topic=${encodeURIComponent(topic)}&partition=${partition}&from=${offset}`}
            label="link"
          />
        )}
      </div>
      <ErrorNote error={error} />
      <SchemaNote what="value" decoded={decoded} />
      <SchemaNote what="key" decoded={key?.decoded ?? null} />
      {hasByteOrderMark(value) ? (
        <p className="small muted">The value begins with a byte order mark (EF BB BF), which is invisible.</p>
      ) : null}
      {form === "decoded" && decoded !== null ? (
        <Text
          text={wholeDecoded ?? (decoded.cut ? (decoded.json ?? "") : indentOrExplain(decoded.json ?? "", false))}
          label={`The value decoded by its schema, offset ${offset} of partition ${partition}`}
        />
      ) : (
        <Value value={value} whole={whole} form={form} place={`offset ${offset} of partition ${partition}`} />
      )}
      {isIncomplete && value !== null ? (
        <p className="small muted">
          Only the first part{form === "decoded" ? "" : ` of ${formatBytes(value.bytes)}`} is shown.
        </p>
      ) : null}
      {key === null && headers.length === 0 ? null : (
        <dl className="evidence" aria-label="Key and headers">
          {key === null ? null : (
            <div>
              <dt>key</dt>
              <dd>{previewText(key)}</dd>
            </div>
          )}
          {headers.map((each, index) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: headers may repeat a key, and they never move
            <div key={index}>
              <dt>{each.key}</dt>
              <dd>{each.value === null ? "null" : previewText(each.value)}</dd>
            </div>
          ))}
        </dl>
      )}
    </div>
  );
}

interface ValueProps {
  readonly value: Shown | null;
  readonly whole: Uint8Array | null;
  readonly form: ValueFormat;
  /** Label that distinguishes this record from others that are open at the same time. */
  readonly place: string;
}

function Value({ value, whole, form, place }: ValueProps) {
  const shown = useMemo((): string | Lines => {
    if (value === null) return "null";
    if (form === "hex") return dumpLines(whole ?? toBytes(value));
    if (form === "number") return formatAsNumbers(whole ?? toBytes(value));
    const text = whole === null ? value.text : decodeUtf8(whole);
    if (text === null) return "Not UTF-8. Choose hex instead.";
    const formatted = form === "text" ? text : indentOrExplain(text, value.cut && whole === null);
    return formatted.length > SHORT_CHARS ? textLines(formatted) : formatted;
  }, [value, whole, form]);
  return typeof shown === "string" ? (
    <pre>{shown}</pre>
  ) : (
    <LongText lines={shown} label={`The value as ${form}, ${place}`} />
  );
}

function Text({ text, label }: { text: string; label: string }) {
  const lines = useMemo(() => (text.length > SHORT_CHARS ? textLines(text) : null), [text]);
  return lines === null ? <pre>{text}</pre> : <LongText lines={lines} label={label} />;
}

/** Shows which schema decoded a key or value, or why decoding failed. */
function SchemaNote({ what, decoded }: { what: "key" | "value"; decoded: Decoded | null }) {
  if (decoded === null) return null;
  const { id, inHeader, type, name, problem } = decoded;
  if (problem !== null) {
    const claim = inHeader ? `has a header that names schema ${id}` : `starts like a value of schema ${id}`;
    return (
      <p className="note is-amber">
        The {what} {id === null ? "" : `${claim}, and `}is not decoded. {problem}
      </p>
    );
  }
  return (
    <p className="small muted">
      The {what}: {SCHEMA_TYPES[type] ?? type}, schema {id}
      {name === "" ? "" : `, ${name}`}
      {inHeader ? ", named by a header" : ""}.
    </p>
  );
}

const SCHEMA_TYPES: Readonly<Record<string, string>> = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };

/**
 * Converts records to text for a spreadsheet, with one line per record and the same fields as in
 * the list.
 */
export function toSpreadsheetText(records: readonly Message[]): string {
  const field = (shown: Shown | null): string =>
    shown === null ? "" : previewText(shown, 2000).replace(/[\t\r\n]+/g, " ");
  const lines = records.map(({ partition, offset, timestamp, exactTimestamp, key, value }) =>
    [partition, offset, exactTimestamp ?? formatTimestampIso(timestamp), field(key), field(value)].join("\t"),
  );
  return ["partition\toffset\ttime\tkey\tvalue", ...lines, ""].join("\n");
}

/** Returns the format in which a value is initially shown. */
function initialFormat(value: Shown | null): ValueFormat {
  if (value === null) return "text";
  if (typeof value.decoded?.json === "string") return "decoded";
  if (isBinary(value)) return "hex";
  return !value.cut && /^\s*[[{]/.test(value.text ?? "") && isJson(value.text ?? "") ? "json" : "text";
}

function hasByteOrderMark(value: Shown | null): boolean {
  return value?.text?.startsWith("\uFEFF") ?? false;
}

/** Returns whether a value contains invalid UTF-8 or invisible characters. */
function isBinary({ text }: Shown): boolean {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: finds control characters
  return text === null || /[\0-\x08\x0e-\x1f]/.test(text);
}

function previewText(shown: Shown, chars = 160): string {
  const { decoded, text: whole } = shown;
  const beginning: Shown = {
    ...shown,
    text: whole?.slice(0, chars + 40) ?? null,
    hex: shown.hex?.slice(0, chars + 40) ?? null,
  };
  const text = decoded?.json ?? (isBinary(beginning) ? `0x${toHex(toBytes(beginning))}` : (beginning.text ?? ""));
  return text.length > chars ? `${text.slice(0, chars)}…` : text;
}

function indentOrExplain(text: string, isTruncated: boolean): string {
  return (
    indentJson(text) ??
    (isTruncated ? "Only the first part is loaded. Choose “Show all” first." : "Not JSON. Choose text instead.")
  );
}

function decodeUtf8(bytes: Uint8Array): string | null {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    // The decoder throws if the bytes are not valid UTF-8.
    return null;
  }
}

function toBytes({ text, hex }: Shown): Uint8Array {
  if (text !== null) return new TextEncoder().encode(text);
  return Uint8Array.from((hex ?? "").match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}

function toHex(bytes: Uint8Array): string {
  return [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("");
}

/**
 * Formats bytes as big-endian numbers of 1, 2, 4 or 8 bytes, in case a numeric serializer wrote
 * them.
 */
function formatAsNumbers(bytes: Uint8Array): string {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (bytes.length === 1) return `int8 ${view.getInt8(0)}`;
  if (bytes.length === 2) return `int16 ${view.getInt16(0)}`;
  if (bytes.length === 4) return `int32 ${view.getInt32(0)}\nfloat32 ${view.getFloat32(0)}`;
  if (bytes.length === 8) return `int64 ${view.getBigInt64(0)}\nfloat64 ${view.getFloat64(0)}`;
  return `A number has 1, 2, 4 or 8 bytes; this value has ${bytes.length}.`;
}
