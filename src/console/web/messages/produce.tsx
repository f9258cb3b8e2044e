import { useId, useState } from "react";
import { produceCommand } from "../../command-line";
import { zoneName } from "../../moment";
import { type InputFormat, MAX_SEND_RECORDS, type ProduceRequest } from "../../shapes";
import { useChange } from "../ui/change";
import { EquivalentLine, useHoldfastCommand } from "../ui/equivalent";
import { count, ErrorNote, FieldError, findFieldError, formatBytes } from "../ui/parts";
import { SidePanel } from "../ui/side-panel";
import { FormatField, SchemaText, useDefaultFormats } from "./format";
import { type BinaryFile, readValueFile } from "./value-file";

interface SendResult {
  readonly partition: number;
  readonly offset: number;
}

interface ProduceProps {
  readonly isOpen: boolean;
  readonly topic: string;
  /** Partition that the page shows; null if it shows all partitions. */
  readonly partition: number | null;
  /** Whether a schema registry is configured. */
  readonly hasRegistry: boolean;
  onClose(): void;
}

const BY_KEY = "";

/**
 * Renders a form for sending a record. Only the value is required; key, headers, timestamp,
 * partition and compression are optional.
 */
export function Produce(props: ProduceProps) {
  // Once opened, the form stays mounted, so that its input survives a look at a record.
  const [wasOpened, setWasOpened] = useState(false);
  if (props.isOpen && !wasOpened) setWasOpened(true);
  return wasOpened ? <ProduceForm {...props} /> : null;
}

function ProduceForm({ isOpen, topic, partition, hasRegistry, onClose }: ProduceProps) {
  const id = useId();
  const [value, setValue] = useState("");
  const [binaryFile, setBinaryFile] = useState<BinaryFile | null>(null);
  const [key, setKey] = useState("");
  const [chosenKeyFormat, setKeyFormat] = useState<InputFormat | null>(null);
  const [chosenValueFormat, setValueFormat] = useState<InputFormat | null>(null);
  const defaults = useDefaultFormats(topic);
  const formats = { key: chosenKeyFormat ?? defaults.key, value: chosenValueFormat ?? defaults.value };
  const [keyFormat, valueFormat] = [formats.key ?? "text", formats.value ?? "text"];
  const [to, setTo] = useState<string | null>(null);
  const [headers, setHeaders] = useState("");
  const [time, setTime] = useState("");
  const [compression, setCompression] = useState<ProduceRequest["compression"]>("none");
  const [isTombstone, setIsTombstone] = useState(false);
  const [times, setTimes] = useState(1);
  // The partition that the page happens to show need not be the one that has the key.
  const selectedPartition = to ?? (partition === null || key !== "" ? BY_KEY : String(partition));
  const holdfast = useHoldfastCommand();
  const file = isTombstone ? null : binaryFile;
  // A file may begin with a byte order mark, which JSON does not allow.
  const text = valueFormat === "text" ? value : value.replace(/^\uFEFF/, "");
  const request: ProduceRequest = {
    topic,
    partition: selectedPartition === BY_KEY ? null : Number(selectedPartition),
    key: key === "" ? null : key,
    value: isTombstone ? null : (file?.base64 ?? text),
    headers: parseHeaders(headers),
    timestamp: time === "" ? null : new Date(time).getTime(),
    compression,
    times,
    keyFormat,
    valueFormat: file === null ? valueFormat : "base64",
  };
  const unchosen = (["key", "value"] as const).find((part) => request[part] !== null && formats[part] === null);
  const work = useChange((send) => {
    if (unchosen !== undefined)
      throw new Error(
        `Nothing was sent, because it is unknown whether the ${unchosen}s of ${topic} have a schema. Wait for the registry, or choose a format.`,
      );
    if (file !== null && valueFormat !== "text")
      throw new Error(`${file.name} is not UTF-8 text. To send its bytes unchanged, set “Value as” to text.`);
    return send<SendResult>("/api/messages/send", request);
  });
  const usesSchema = (key !== "" && typeof keyFormat !== "string") || (!isTombstone && typeof valueFormat !== "string");
  return (
    <SidePanel title="Produce" isOpen={isOpen} onClose={onClose}>
      <form
        className="side-body form"
        onSubmit={(event) => {
          event.preventDefault();
          work.start();
        }}
      >
        <p className="tag">
          To {selectedPartition === BY_KEY ? `${topic}, partition chosen by the key` : `${topic}-${selectedPartition}`},
          with acks=all
        </p>
        <div className="field-row">
          <FormatField
            part="key"
            topic={topic}
            format={formats.key}
            hasRegistry={hasRegistry}
            onChange={setKeyFormat}
          />
          <FormatField
            part="value"
            topic={topic}
            format={formats.value}
            hasRegistry={hasRegistry}
            onChange={setValueFormat}
          />
        </div>
        <ErrorNote error={defaults.error} />
        <div className="field-row">
          <div className="field">
            <label htmlFor="produced-key">Key (optional)</label>
            <input
              id="produced-key"
              value={key}
              aria-describedby={`${id}-key`}
              onChange={(event) => setKey(event.target.value)}
            />
          </div>
          <div className="field wide">
            {/* If the label enclosed the field, the entered text would become part of the field's name. */}
            <label htmlFor="produced-value">Value</label>
            <textarea
              id="produced-value"
              data-autofocus
              rows={6}
              value={value}
              disabled={isTombstone}
              aria-describedby={`${id}-value`}
              placeholder={file === null ? "" : `${file.name}, ${formatBytes(file.bytes)} of binary data`}
              onChange={(event) => {
                setValue(event.target.value);
                setBinaryFile(null);
              }}
              spellCheck={false}
            />
          </div>
          <button type="submit" className="primary" disabled={defaults.isLoading} aria-disabled={work.isPending}>
            {work.isPending ? "Sending …" : "Send"}
          </button>
        </div>
        <FieldError id={`${id}-key`} error={findFieldError(work.error, "key")} />
        <FieldError id={`${id}-value`} error={findFieldError(work.error, "value")} />
        <ErrorNote
          error={findFieldError(work.error, "key", "value", "times", "headers") === null ? work.error : null}
        />
        <p className="small" role="status">
          {work.data === undefined ? "" : describeSendResult(work.data, selectedPartition === BY_KEY)}
        </p>
        <SchemaText title="Key" format={keyFormat} />
        <SchemaText title="Value" format={valueFormat} />
        <details
          open
          // The browser refuses to send the form, but cannot say why while the invalid field is folded away.
          onInvalidCapture={({ currentTarget }) => {
            currentTarget.open = true;
          }}
        >
          <summary>Partition, headers, timestamp, compression</summary>
          <div className="field-row">
            <label className="field">
              <span>To partition (empty: by key)</span>
              <input type="number" value={selectedPartition} onChange={(event) => setTo(event.target.value)} />
            </label>
            <label className="field">
              <span>Compression</span>
              <select
                value={compression}
                onChange={(event) => setCompression(event.target.value as ProduceRequest["compression"])}
              >
                {["none", "gzip", "snappy", "lz4", "zstd"].map((each) => (
                  <option key={each}>{each}</option>
                ))}
              </select>
            </label>
            <label className="field">
              <span>Timestamp ({zoneName()}; default: now)</span>
              <input
                type="datetime-local"
                step="0.001"
                value={time}
                onChange={(event) => setTime(event.target.value)}
              />
            </label>
            <label className="field">
              <span>Number of records</span>
              <input
                type="number"
                min={1}
                max={MAX_SEND_RECORDS}
                value={times}
                aria-describedby={`${id}-times`}
                onChange={(event) => setTimes(Number(event.target.value))}
              />
              <FieldError id={`${id}-times`} error={findFieldError(work.error, "times")} />
            </label>
          </div>
          <label className="field">
            <span>Headers (one NAME=VALUE per line)</span>
            <textarea
              rows={2}
              className="mono"
              value={headers}
              aria-describedby={`${id}-headers`}
              onChange={(event) => setHeaders(event.target.value)}
              spellCheck={false}
            />
            <FieldError id={`${id}-headers`} error={findFieldError(work.error, "headers")} />
          </label>
          <div className="field-row">
            <label className="check">
              <input type="checkbox" checked={isTombstone} onChange={(event) => setIsTombstone(event.target.checked)} />
              no value (tombstone)
            </label>
            <label className="field">
              <span>Value from a file</span>
              <input
                type="file"
                onChange={async ({ target }) => {
                  const [chosen] = target.files ?? [];
                  if (chosen === undefined) return;
                  const content = await readValueFile(chosen);
                  setValue(typeof content === "string" ? content : "");
                  setBinaryFile(typeof content === "string" ? null : content);
                }}
              />
            </label>
          </div>
        </details>
        {request.value === "" || unchosen !== undefined ? null : usesSchema ? (
          <p className="small muted">
            There is no equivalent command, because the command line does not encode with schemas.
          </p>
        ) : (
          <EquivalentLine line={produceCommand(request, file?.name ?? null, holdfast)} />
        )}
      </form>
    </SidePanel>
  );
}

function describeSendResult({ offset, partition }: SendResult, hasPartition: boolean): string {
  return `Acknowledged at offset ${count(offset)}${hasPartition ? ` of partition ${count(partition)}` : ""}.`;
}

/**
 * Parses one header per line. A line without "=" is sent unchanged, so that the server reports the
 * error for this field.
 */
function parseHeaders(text: string): ProduceRequest["headers"] {
  return text
    .split("\n")
    .filter((line) => line.trim() !== "")
    .map((line) => {
      const at = line.indexOf("=");
      return at < 0 ? { key: "", value: line } : { key: line.slice(0, at).trim(), value: line.slice(at + 1) };
    });
}
