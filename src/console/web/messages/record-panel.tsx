import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { useContext } from "react";
import { equalityCondition, pathText } from "../../../admin/search/condition";
import type { PartFormats } from "../../../admin/search/part-formats";
import { formatTimestamp, zoneName } from "../../moment";
import type { Message, Shown } from "../../shapes";
import { backend } from "../ui/backend";
import { CLUSTER_PATH } from "../ui/chosen-cluster";
import { CopyButton } from "../ui/copy-button";
import { ErrorNote, Loading } from "../ui/parts";
import { SidePanel } from "../ui/side-panel";
import { fullText, recordId, TRANSACTION_NOTES } from "./field-text";
import { ColumnButton, FindButton } from "./find-button";
import { FormatsContext } from "./read-as";
import { RecordValue, SchemaNote } from "./record-value";
import { fetchSlice, messagesPath } from "./tail";

interface RecordPanelProps {
  readonly topic: string;
  /** Result of `recordId`, from the page's URL. */
  readonly id: string;
  /** Records in the list. If the record is not among them, the panel fetches it. */
  readonly listed: readonly Message[];
  /** Log start offset of each partition; −1 if unknown. */
  readonly starts: ReadonlyMap<number, number>;
  onOpen(record: Message): void;
  /** Null if the console is read-only. */
  readonly onResend: ((record: Message) => void) | null;
  onClose(): void;
}

/** Shows one record in full: its headers, key and value. */
export function RecordPanel({ topic, id, listed, starts, onOpen, onResend, onClose }: RecordPanelProps) {
  const [partition, offset = ""] = id.split("-");
  const formats = useContext(FormatsContext);
  const isDeleted = Number(offset) < (starts.get(Number(partition)) ?? 0);
  const index = listed.findIndex((each) => recordId(each) === id);
  const {
    data: record,
    error,
    isPending,
  } = useQuery({
    queryKey: ["record", topic, id, isDeleted],
    queryFn: () => fetchRecord(topic, partition, offset, formats),
    initialData: () => listed[index],
    staleTime: Number.POSITIVE_INFINITY,
    gcTime: 0,
  });
  const step = (label: string, arrow: string, neighbour: Message | undefined) => (
    <button
      type="button"
      aria-label={label}
      title={label}
      aria-disabled={neighbour === undefined}
      onClick={() => neighbour && onOpen(neighbour)}
    >
      {arrow}
    </button>
  );
  const tools =
    index < 0 ? null : (
      <>
        {step("Previous record", "↑", listed[index - 1])}
        {step("Next record", "↓", listed[index + 1])}
      </>
    );
  return (
    <SidePanel title={`Partition ${partition}, offset ${offset}`} tools={tools} onClose={onClose}>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users scroll it with the arrow keys */}
      <section className="side-body record-open" aria-label="Record" tabIndex={0} data-autofocus>
        {isPending ? <Loading what="the record" /> : null}
        <ErrorNote error={error} />
        {record === undefined ? null : <RecordParts key={id} topic={topic} record={record} onResend={onResend} />}
      </section>
    </SidePanel>
  );
}

async function fetchRecord(topic: string, partition: string, offset: string, formats: PartFormats): Promise<Message> {
  if (!/^\d+$/.test(partition) || !/^\d+$/.test(offset))
    throw new Error("The address must name a record as PARTITION-OFFSET, such as record=0-42.");
  const [record] = (await fetchSlice(messagesPath(topic, partition, offset, 1), formats)).records;
  if (record?.offset !== Number(offset)) throw new Error(`${topic}-${partition} has no record at offset ${offset}.`);
  return record;
}

/** Shows the key, or the value of `header`. */
function FindablePart({ part, header, label }: { part: Shown; header?: string; label?: string | undefined }) {
  const text = fullText(part);
  const json = /^[^{[]/.test(part.decoded?.json ?? "") ? text : JSON.stringify(text);
  const condition =
    header === undefined ? equalityCondition("key", [], json) : equalityCondition("headers", [header], json);
  return <FindButton condition={text === "" ? null : condition}>{label ?? text}</FindButton>;
}

function RecordParts({ topic, record, onResend }: Pick<RecordPanelProps, "topic" | "onResend"> & { record: Message }) {
  const { key, headers, timestamp, exactTimestamp } = record;
  const place = { topic, partition: String(record.partition), offset: String(record.offset) };
  const address = new URLSearchParams({
    topic,
    tab: "messages",
    partition: place.partition,
    from: place.offset,
    record: recordId(record),
  });
  return (
    <>
      <p className="small muted">
        <time>{exactTimestamp ?? `${formatTimestamp(timestamp)} ${zoneName()}`}</time>
      </p>
      {record.transaction === undefined ? null : (
        <p className="note is-amber">{TRANSACTION_NOTES[record.transaction]}</p>
      )}
      <div className="buttons">
        {/* There is no link to a record of a simulated cluster, which exists only in this page. */}
        {backend.isInPage ? null : (
          <CopyButton label="Copy link" text={() => `${location.origin}${CLUSTER_PATH}/topics?${address}`} />
        )}
        {onResend === null ? null : (
          <button type="button" onClick={() => onResend(record)}>
            Send again …
          </button>
        )}
        <Link className="button" to="/why" search={place}>
          Ask why it has not arrived
        </Link>
      </div>
      <div className="record-part">
        <h3>Headers {headers.length === 0 ? <span className="tag">none</span> : null}</h3>
        {headers.length === 0 ? null : (
          <dl className="record-headers">
            {headers.map((each, index) => (
              // biome-ignore lint/suspicious/noArrayIndexKey: headers may repeat a key, and they never move
              <div key={index}>
                <dt>
                  <ColumnButton path={pathText("headers", [each.key])}>{each.key}</ColumnButton>
                </dt>
                <dd>
                  {each.value === null ? (
                    <span className="muted">null</span>
                  ) : (
                    <FindablePart header={each.key} part={each.value} label={each.number} />
                  )}
                </dd>
              </div>
            ))}
          </dl>
        )}
      </div>
      <div className="record-part">
        <div className="record-part-head">
          <h3>Key {key === null ? <span className="tag">none</span> : null}</h3>
          {key === null ? null : <CopyButton label="Copy key" disabled={key.cut} text={() => fullText(key)} />}
        </div>
        <SchemaNote what="key" decoded={key?.decoded ?? null} />
        {key === null ? null : (
          <p className="record-key">
            <FindablePart part={key} />
          </p>
        )}
      </div>
      <RecordValue topic={topic} record={record} />
    </>
  );
}
