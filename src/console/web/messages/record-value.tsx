import { useContext, useMemo, useState } from "react";
import { indentJson, isJson } from "../../../schemas/json-text";
import { toBytes } from "../../record-search";
import { CHOSEN_FORMAT, type Decoded, type Message, type Shown } from "../../shapes";
import { useAction } from "../ui/act";
import { ApiError, askRaw } from "../ui/api";
import { CopyButton } from "../ui/copy-button";
import { dumpLines, type Lines, LongText, textLines } from "../ui/long-text";
import { addressWithKey } from "../ui/page-keys";
import { ErrorNote, formatBytes } from "../ui/parts";
import { ColumnsContext } from "./columns";
import { isBinary, toHex } from "./field-text";
import { JsonView } from "./json-view";
import { FormatsContext } from "./read-as";

const FORMATS = ["text", "json", "hex", "number"] as const;
type ValueFormat = (typeof FORMATS)[number] | "decoded";
/**
 * Maximum length of a value that is rendered in full. Longer values are rendered line by line as
 * the user scrolls.
 */
const SHORT_CHARS = 20_000;

/** Shows a record's value in the format that the user chooses. */
export function RecordValue({ topic, record: { value, partition, offset } }: { topic: string; record: Message }) {
  const [format, setFormat] = useState<ValueFormat>(() => initialFormat(value));
  const [whole, setWhole] = useState<Uint8Array | null>(null);
  const [wholeDecoded, setWholeDecoded] = useState<string | null>(null);
  const formats = useContext(FormatsContext);
  const hasColumns = useContext(ColumnsContext) !== null;
  const { busy, error, act } = useAction();
  const shown = useMemo(
    () => value && formatValue(value, format, whole, wholeDecoded),
    [value, format, whole, wholeDecoded],
  );
  const lines = useMemo((): Lines | null => {
    if (shown instanceof Uint8Array) return dumpLines(shown);
    return shown !== null && shown.text.length > SHORT_CHARS ? textLines(shown.text) : null;
  }, [shown]);
  if (value === null || shown === null)
    return (
      <h3>
        Value <span className="tag">null (a tombstone)</span>
      </h3>
    );
  const { decoded } = value;
  const place = `topic=${encodeURIComponent(topic)}&partition=${partition}&offset=${offset}`;
  const isDecoded = format === "decoded";
  const isIncomplete = isDecoded ? decoded?.cut === true && wholeDecoded === null : value.cut && whole === null;
  const load = (): Promise<void> =>
    act(async () => {
      const path = `/api/messages/${isDecoded ? "decoded" : "value"}?${place}`;
      const response = await askRaw(path, isDecoded && formats.value ? { formats } : undefined);
      if (!response.ok) throw new ApiError(await response.json());
      if (isDecoded) setWholeDecoded(await response.text());
      else setWhole(new Uint8Array(await response.arrayBuffer()));
    });
  const isText = !(shown instanceof Uint8Array);
  return (
    <div className="record-part">
      <div className="record-part-head">
        <h3>
          Value <span className="tag">{formatBytes(value.bytes)}</span>
        </h3>
        <CopyButton
          label="Copy value"
          disabled={isIncomplete || (isText && shown.kind === "hint")}
          text={() => (isText ? shown.text : toHex(shown))}
        />
        <a className="button" href={addressWithKey(`/api/messages/value?${place}`)} download>
          Download
        </a>
      </div>
      <fieldset className="segments" aria-label="Format">
        {(typeof decoded?.json === "string" ? (["decoded", ...FORMATS] as const) : FORMATS).map((each) => (
          <button key={each} type="button" aria-pressed={format === each} onClick={() => setFormat(each)}>
            {each}
          </button>
        ))}
      </fieldset>
      <SchemaNote what="value" decoded={decoded} />
      {value.text?.startsWith("\uFEFF") ? (
        <p className="small muted">The value begins with a byte order mark (EF BB BF), which is invisible.</p>
      ) : null}
      {isIncomplete ? (
        <p className="small muted">
          Only the first part is shown.{" "}
          <button type="button" className="primary" disabled={busy} onClick={() => void load()}>
            {busy ? "Reading …" : isDecoded ? "Show all" : `Show all ${formatBytes(value.bytes)}`}
          </button>
        </p>
      ) : null}
      <ErrorNote error={error} />
      {lines !== null ? <LongText lines={lines} label={`The value as ${format}`} /> : null}
      {lines !== null || !isText ? null : shown.kind === "json" ? (
        <>
          {hasColumns ? (
            <p className="small muted">Click a name to make it a column, or a value to search for it.</p>
          ) : null}
          <JsonView indented={shown.text} />
        </>
      ) : (
        <pre>{shown.text}</pre>
      )}
    </div>
  );
}

/** Text to show. A hint says why the value cannot be shown in the chosen format. */
interface Formatted {
  readonly kind: "json" | "text" | "hint";
  readonly text: string;
}

/** Formats a value, or returns its bytes for a hex dump. `whole` and `wholeDecoded` are null until loaded. */
function formatValue(
  value: Shown,
  format: ValueFormat,
  whole: Uint8Array | null,
  wholeDecoded: string | null,
): Formatted | Uint8Array {
  if (format === "hex") return whole ?? toBytes(value);
  if (format === "number") return { kind: "text", text: formatAsNumbers(whole ?? toBytes(value)) };
  const stored = whole === null ? value.text : decodeUtf8(whole);
  const text = format === "decoded" ? (wholeDecoded ?? value.decoded?.json ?? "") : stored;
  if (text === null) return { kind: "hint", text: "Not UTF-8. Choose hex instead." };
  const indented = format === "text" ? null : indentJson(text);
  if (indented !== null) return { kind: "json", text: indented };
  if (format !== "json") return { kind: "text", text };
  const isCut = value.cut && whole === null;
  return {
    kind: "hint",
    text: isCut ? "Only the first part is loaded. Choose “Show all” first." : "Not JSON. Choose text instead.",
  };
}

/** Shows which schema decoded a key or value, or why decoding failed. */
export function SchemaNote({ what, decoded }: { what: "key" | "value"; decoded: Decoded | null }) {
  if (decoded === null) return null;
  const { id, inHeader, type, name, problem, doubt } = decoded;
  if (problem !== null) {
    const claim = inHeader ? `has a header that names schema ${id}` : `starts like a value of schema ${id}`;
    return (
      <p className="note is-amber">
        The {what} {id === null ? "" : `${claim}, and `}is not decoded. {problem}
      </p>
    );
  }
  if (type === CHOSEN_FORMAT)
    return (
      <p className="small muted">
        The {what} is read as {name}.
      </p>
    );
  return (
    <p className={doubt === undefined ? "small muted" : "note is-amber"}>
      The {what}: {SCHEMA_TYPES[type] ?? type}, schema {id}
      {name === "" || doubt !== undefined ? "" : `, ${name}`}
      {inHeader ? ", named by a header" : ""}.{doubt === undefined ? "" : ` ${doubt}`}
    </p>
  );
}

const SCHEMA_TYPES: Readonly<Record<string, string>> = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };

/** Returns the format in which a value is initially shown. */
function initialFormat(value: Shown | null): ValueFormat {
  if (value === null) return "text";
  if (typeof value.decoded?.json === "string") return "decoded";
  if (isBinary(value)) return "hex";
  return !value.cut && /^\s*[[{]/.test(value.text ?? "") && isJson(value.text ?? "") ? "json" : "text";
}

function decodeUtf8(bytes: Uint8Array): string | null {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    // The decoder throws if the bytes are not valid UTF-8.
    return null;
  }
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
