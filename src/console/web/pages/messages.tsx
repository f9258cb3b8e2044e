import { useQuery } from "@tanstack/react-query";
import { useNavigate, useSearch } from "@tanstack/react-router";
import { useEffect, useMemo, useState } from "react";
import { formatTimestampInput, zoneName } from "../../moment";
import type { MergedSlice, Message, Slice, Topic } from "../../shapes";
import { CopyRowsButton, describeMergedSlice, MergedNotes, MergedPaging, Problems } from "../messages/all-partitions";
import { type Filter, useFilter } from "../messages/filter";
import { ALL, fetchMerged, mergedScan, parseMergedFrom, useMergedTail } from "../messages/merged";
import { Produce } from "../messages/produce";
import { RecordList } from "../messages/record-list";
import { countTruncated, partitionScan, type Scan, useScan } from "../messages/scan";
import { messagesPath, type Tail, useTail } from "../messages/tail";
import { TopicField } from "../messages/topic-field";
import { type ApiError, ask } from "../ui/api";
import { backend } from "../ui/backend";
import { count, Empty, ErrorNote, FieldError, findFieldError, Loading } from "../ui/parts";
import { saveFile } from "../ui/save-file";
import { useStatus } from "../ui/status";
import { MAX_LISTED, TypedChoice } from "../ui/typed-choice";

const RECORDS_PER_PAGE = 100;

export function Page() {
  const search = useSearch({ from: "/messages" });
  const navigate = useNavigate({ from: "/messages" });
  const topics = useQuery({ queryKey: ["topics"], queryFn: () => ask<readonly Topic[]>("/api/topics") });
  const status = useStatus();
  const topic = search.topic ?? "";
  const from = search.from ?? "newest";
  const known = topics.data?.find((each) => each.name === topic);
  const partition = search.partition || defaultPartition(known, from, topics.isPending);
  const isAll = partition === ALL;
  const [filter, setFilter] = useState<Filter>({
    mode: search.mode === "javascript" && !backend.isInPage ? "javascript" : "contains",
    text: search.q ?? "",
  });
  const isFiltered = filter.text.trim() !== "";
  const [tail, setTail] = useState(false);
  const isReading = topic !== "" && partition !== "" && !tail;
  const slice = useQuery({
    queryKey: ["messages", topic, partition, from, isFiltered],
    queryFn: () => ask<Slice>(messagesPath(topic, partition, from, RECORDS_PER_PAGE, isFiltered)),
    enabled: isReading && !isAll,
    // Keep showing the records while they are reloaded with longer fields for a filter.
    placeholderData: (old, query) =>
      query?.queryKey.slice(1, 4).join() === [topic, partition, from].join() ? old : undefined,
  });
  const merged = useQuery({
    queryKey: ["merged", topic, from, isFiltered],
    queryFn: () => fetchMerged({ topic, ...parseMergedFrom(from), limit: RECORDS_PER_PAGE, whole: isFiltered }),
    enabled: isReading && isAll,
    placeholderData: (old, query) => (query?.queryKey.slice(1, 3).join() === [topic, from].join() ? old : undefined),
  });
  const reading = isAll ? merged : slice;
  const fromError = tail ? null : findFieldError(reading.error, "offset", "time");
  const partitionTail = useTail(tail && topic !== "" && !isAll, topic, partition);
  const mergedTail = useMergedTail(tail && topic !== "" && isAll, topic);
  const live = isAll ? mergedTail : partitionTail;
  const { scan, ...scanning } = useScan();
  const isReversed = from === "newest" || (isAll && from.startsWith("before:"));
  const read = useMemo(() => {
    const found = reading.data?.records ?? NONE;
    return isReversed ? [...found].reverse() : found;
  }, [reading.data, isReversed]);
  const records = tail ? live.records : read;
  const filtered = useFilter(filter, records);
  const shown = scan === null || tail ? filtered.shown : scan.found;
  /** Changes the page's URL. An undefined value restores the default. */
  const set = (change: Record<string, string | undefined>) => {
    scanning.clear();
    void navigate({ search: (old) => ({ ...old, ...change }) });
  };
  // A single partition's offset has no meaning in the view of all partitions, and vice versa.
  const choose = (next: string): void => {
    const isOther = isAll !== (next === ALL) && isPositioned(from);
    set({ partition: next, ...(isOther ? { from: "newest" } : {}) });
  };
  const sentence = (): string => {
    if (tail) return describeTail(live, isAll);
    if (scan !== null) return describeScan(scan);
    if (isAll) return merged.data === undefined ? "" : describeMergedSlice(merged.data, shown.length);
    return describeSlice(slice.data, shown.length, records.length);
  };
  useFilterInUrl(filter);
  return (
    <div className="page">
      <header className="page-head">
        <div>
          <p className="eyebrow">Messages</p>
          <h1>{topic === "" ? "Choose a topic" : topic}</h1>
        </div>
        <div className="page-do">
          <CopyRowsButton records={shown} />
          <button
            type="button"
            disabled={shown.length === 0}
            onClick={() => saveFile(`${topic}-${partition}.jsonl`, "application/jsonl", recordsToLines(shown))}
          >
            Export {count(shown.length)} as JSON lines
          </button>
          {topic === "" || status.data?.readOnly ? null : (
            <button type="button" onClick={() => document.getElementById("produced-value")?.focus()}>
              Produce …
            </button>
          )}
          <button
            type="button"
            aria-pressed={tail}
            disabled={topic === ""}
            onClick={() => {
              scanning.clear();
              setTail(!tail);
            }}
          >
            {tail ? "Stop the live tail" : "Live tail"}
          </button>
        </div>
      </header>
      <ErrorNote error={topics.error} />
      <section className="card" aria-label="What to read">
        <div className="filters">
          <TopicField
            label="Topic"
            value={topic}
            topics={topics.data ?? NO_TOPICS}
            isOptional
            onChange={(next) => set({ topic: next, partition: undefined, from: "newest" })}
          />
          <PartitionField value={partition} partitions={known?.partitions} onChange={choose} />
          <From
            key={`${isAll}${from}`}
            value={from}
            isAll={isAll}
            onChange={(next) => set({ from: next })}
            error={fromError}
          />
          <FilterFields filter={filter} onChange={setFilter} error={filtered.error} />
        </div>
        <ErrorNote error={tail ? live.error : fromError === null ? reading.error : null} />
      </section>
      {topic !== "" && reading.isPending && !tail ? <Loading what="records" /> : null}
      {isAll || slice.data === undefined || slice.data.batchError === null ? null : (
        <p className="note is-red">A batch cannot be read: {slice.data.batchError}</p>
      )}
      {topic === "" ? (
        <Empty title="Nothing chosen">
          <p>Choose a topic above.</p>
        </Empty>
      ) : (
        <>
          <div className="read-line">
            <p className="small muted" role="status">
              {filtered.error !== null && scan === null
                ? "The filter is invalid, so the previous records are still shown."
                : sentence()}
              {shown.length > 0 ? ` Times are in ${zoneName()}.` : ""}
            </p>
            {tail || reading.data === undefined || !isFiltered ? null : (
              <ScanButtons
                scan={scan}
                range={isAll ? mergedRange(merged.data, from) : sliceRange(slice.data, from)}
                onStart={({ first, end }) =>
                  void scanning.start(
                    filter,
                    isAll
                      ? mergedScan(topic, searchStart(from, merged.data))
                      : partitionScan(topic, partition, first, end),
                  )
                }
                onStop={scanning.stop}
                onClear={scanning.clear}
              />
            )}
          </div>
          <ErrorNote error={scan?.error ?? null} />
          {scan === null ? null : <Problems problems={scan.problems} />}
          {isAll && !tail && scan === null && merged.data !== undefined ? (
            <MergedNotes slice={merged.data} isPaged={isPositioned(from)} isReversed={isReversed} />
          ) : null}
          <TruncationWarning
            isFiltered={isFiltered}
            isTail={tail}
            cut={scan?.cut ?? (reading.isPlaceholderData ? 0 : countTruncated(records))}
          />
          {shown.length > 0 ? (
            <RecordList
              records={shown}
              topic={topic}
              topics={topics.data ?? []}
              readOnly={status.data?.readOnly ?? false}
              registry={status.data?.schemaRegistry ?? null}
              isMerged={isAll}
            />
          ) : (tail || reading.data !== undefined) && !scan?.isRunning ? (
            <Empty title={records.length === 0 ? "No records here" : "No matching records"}>
              <p>{emptyAdvice(records.length, tail, known?.partitions.length ?? 1, partition)}</p>
            </Empty>
          ) : null}
          {tail || scan !== null || isAll || slice.data === undefined ? null : (
            <Paging slice={slice.data} onRead={(offset) => set({ from: String(offset) })} />
          )}
          {tail || scan !== null || !isAll || merged.data === undefined ? null : (
            <MergedPaging slice={merged.data} onRead={(next) => set({ from: next })} />
          )}
          {status.data?.readOnly ? null : (
            <Produce
              key={topic}
              topic={topic}
              partition={isAll ? null : Number(partition)}
              hasRegistry={(status.data?.schemaRegistry ?? null) !== null}
              onSent={() => void reading.refetch()}
            />
          )}
        </>
      )}
    </div>
  );
}

const NONE: readonly Message[] = [];
const NO_TOPICS: readonly Topic[] = [];

/**
 * Returns the partition that is initially shown, which is "all" if the topic has several. Returns
 * "" while the number of partitions is unknown.
 */
function defaultPartition(topic: Topic | undefined, from: string, isPending: boolean): string {
  if (/^\d+$/.test(from)) return "0";
  if (topic === undefined) return isPending ? "" : "0";
  return topic.partitions.length > 1 ? ALL : "0";
}

function isPositioned(from: string): boolean {
  return /^(\d+$|before:|after:)/.test(from);
}

interface SearchOption {
  /** Label of the search button. */
  readonly label: string;
  /** First offset to search, if only one partition is shown. */
  readonly first: number;
  readonly end: number;
}

/** Returns the offsets that a search of this partition covers, or null if there are none. */
function sliceRange(slice: Slice | undefined, from: string): SearchOption | null {
  if (slice === undefined) return null;
  const isWhole = from === "newest" || from === "oldest";
  const first = isWhole ? slice.start : (slice.records[0]?.offset ?? slice.start);
  const end = slice.highWatermark;
  return first < end ? { label: `Search offsets ${count(first)} to ${count(end - 1)}`, first, end } : null;
}

function mergedRange(slice: MergedSlice | undefined, from: string): SearchOption | null {
  if (slice === undefined || slice.held === 0) return null;
  let label = `Search all ${count(slice.held)} offsets of ${count(slice.partitions)} partitions`;
  if (from.startsWith("time:")) label = "Search all partitions from here";
  else if (from.startsWith("after:")) label = `Search ${count(slice.low.length)} partitions from here`;
  return { label, first: 0, end: 0 };
}

/**
 * Returns where a search starts: at the chosen time if there is one, or at the first record on the
 * page if the user clicked "Newer". All other searches cover the whole log.
 */
function searchStart(from: string, slice: MergedSlice | undefined) {
  if (from.startsWith("after:")) return { from: "after", positions: slice?.low ?? [] } as const;
  const requested = parseMergedFrom(from);
  return requested.from === "time" ? requested : ({ from: "oldest" } as const);
}

interface PartitionFieldProps {
  readonly value: string;
  /** Partitions of the topic; undefined if they are unknown. */
  readonly partitions: Topic["partitions"] | undefined;
  onChange(partition: string): void;
}

/**
 * Lets the user choose one partition or all of them. If there are too many for a list, the user
 * types a number.
 */
function PartitionField({ value, partitions, onChange }: PartitionFieldProps) {
  const numbers = useMemo(() => (partitions ?? [{ partition: 0 }]).map((each) => String(each.partition)), [partitions]);
  const names = useMemo(() => [ALL, ...numbers], [numbers]);
  if (numbers.length > MAX_LISTED) {
    const label = `Partition, or ${ALL} ${count(numbers.length)}`;
    return <TypedChoice label={label} value={value} names={names} onChange={onChange} />;
  }
  return (
    <label className="field">
      <span>Partition</span>
      <select value={value} onChange={(event) => onChange(event.target.value)}>
        {value === "" ? <option value="">–</option> : null}
        {value === ALL || numbers.length > 1 ? (
          <option value={ALL}>all{partitions === undefined ? "" : ` ${count(numbers.length)}`}</option>
        ) : null}
        {numbers.map((each) => (
          <option key={each}>{each}</option>
        ))}
      </select>
    </label>
  );
}

/** Renders buttons that load older and newer records. */
function Paging({ slice, onRead }: { slice: Slice; onRead(offset: number): void }) {
  const first = slice.records[0]?.offset ?? slice.start;
  const before = Math.max(slice.start, first - RECORDS_PER_PAGE);
  return (
    <div className="buttons">
      {before < first ? (
        <button type="button" onClick={() => onRead(before)}>
          Older, from {count(before)}
        </button>
      ) : null}
      {slice.next < slice.highWatermark ? (
        <button type="button" onClick={() => onRead(slice.next)}>
          Newer, from {count(slice.next)}
        </button>
      ) : null}
    </div>
  );
}

/**
 * Warns that the filter may have missed text in long records, because they were loaded only in
 * part.
 */
function TruncationWarning({ isFiltered, isTail, cut }: { isFiltered: boolean; isTail: boolean; cut: number }) {
  if (!isFiltered || cut === 0) return null;
  const limit = isTail ? "16 kB" : "1 MB";
  return (
    <p className="note is-amber">
      {count(cut)} of the searched records {cut === 1 ? "is" : "are"} larger than {limit}. The filter only saw the first{" "}
      {limit} of {cut === 1 ? "it" : "each"}.
    </p>
  );
}

/** Keeps the filter in the page's URL, so that a link finds the same records. */
function useFilterInUrl({ mode, text }: Filter): void {
  const navigate = useNavigate({ from: "/messages" });
  const search = useSearch({ from: "/messages" });
  const isKept = (search.q ?? "") === text && (search.mode === "javascript") === (mode === "javascript");
  useEffect(() => {
    if (isKept) return;
    const timer = setTimeout(() => {
      void navigate({
        search: (old) => {
          const { q: _, mode: __, ...rest } = old;
          return { ...rest, ...(text === "" ? {} : { q: text }), ...(mode === "javascript" ? { mode } : {}) };
        },
        replace: true,
      });
    }, 400);
    return () => clearTimeout(timer);
  }, [isKept, mode, text, navigate]);
}

function FilterFields(props: { filter: Filter; onChange(filter: Filter): void; error: Error | null }) {
  const { filter, onChange, error } = props;
  const isScript = filter.mode === "javascript";
  return (
    <>
      <label className="field">
        <span>Filter by</span>
        <select
          value={filter.mode}
          onChange={(event) =>
            onChange({ ...filter, mode: isMode(event.target.value) ? event.target.value : "contains" })
          }
        >
          <option value="contains">text</option>
          {/* Code that a user enters may only run under a policy that forbids network access.
              Without a server, nothing can send this policy. */}
          {backend.isInPage ? null : <option value="javascript">JavaScript</option>}
        </select>
      </label>
      <div className="field wide">
        <label className="field">
          <span>{isScript ? "Expression" : "Filter"}</span>
          <input
            type="search"
            className={isScript ? "mono" : ""}
            spellCheck={false}
            value={filter.text}
            placeholder={isScript ? "json.total > 100 && key !== null" : "in key, value or headers"}
            aria-describedby={isScript ? "filter-help" : undefined}
            aria-invalid={error !== null}
            onChange={(event) => onChange({ ...filter, text: event.target.value })}
          />
        </label>
        {error === null ? null : (
          <span className="field-error" role="alert">
            {error.message}
          </span>
        )}
        {isScript ? (
          <span className="small muted" id="filter-help">
            The expression can use key, value, json (the value parsed as JSON or decoded with its schema), headers,
            offset, partition and timestamp. It must finish within two seconds.
          </span>
        ) : null}
      </div>
    </>
  );
}

function isMode(text: string): text is Filter["mode"] {
  return text === "contains" || text === "javascript";
}

function ScanButtons(props: {
  scan: Scan | null;
  range: SearchOption | null;
  onStart(range: SearchOption): void;
  onStop(): void;
  onClear(): void;
}) {
  const { scan, range, onStart, onStop, onClear } = props;
  if (scan?.isRunning) {
    return (
      <button type="button" onClick={onStop}>
        Stop
      </button>
    );
  }
  return (
    <span className="buttons">
      {scan === null ? null : (
        <button type="button" className="quiet" onClick={onClear}>
          Back
        </button>
      )}
      {range === null ? null : (
        <button type="button" onClick={() => onStart(range)}>
          {range.label}
        </button>
      )}
    </span>
  );
}

function describeTail(live: Tail, isAll: boolean): string {
  const about = live.hasSkipped ? "about " : "";
  const sentence = `Live: ${about}${count(live.seen)} records, the newest ${count(live.records.length)} shown, ${about}${count(live.dropped)} skipped.`;
  return isAll ? `${sentence} In order of arrival.` : sentence;
}

function describeScan(scan: Scan): string {
  const state = scan.isRunning ? "Searching" : scan.done < scan.total ? "Stopped" : "Searched";
  return `${state}: ${count(scan.done)} of ${count(scan.total)} offsets ${scan.where}; ${count(scan.found.length)} match.`;
}

function describeSlice(slice: Slice | undefined, shown: number, read: number): string {
  if (slice === undefined) return "";
  if (slice.start === slice.highWatermark) return "The partition is empty.";
  return `${count(shown)} of ${count(read)} loaded records match; the partition has offsets ${count(slice.start)} to ${count(slice.highWatermark - 1)}.`;
}

function emptyAdvice(read: number, isTail: boolean, partitions: number, partition: string): string {
  const whole = partition === ALL ? "all partitions" : "the whole partition";
  if (read > 0) return isTail ? "New records are filtered as they arrive." : `The search above covers ${whole}.`;
  if (isTail) return "New records appear here immediately.";
  const place =
    partitions > 1 && partition !== ALL
      ? `This is partition ${partition} of ${count(partitions)}. Choose another one, or s`
      : "S";
  return `${place}end one below.`;
}

function recordsToLines(records: readonly Message[]): string {
  return records.map((record) => `${JSON.stringify(record)}\n`).join("");
}

interface FromProps {
  readonly value: string;
  readonly isAll: boolean;
  /** Error that the server reported for this field. */
  readonly error: ApiError | null;
  onChange(value: string): void;
}

function From({ value, isAll, error, onChange }: FromProps) {
  const mode = /^\d+$/.test(value) ? "offset" : value.startsWith("time:") ? "time" : value;
  const [chosen, setChosen] = useState(mode);
  const [text, setText] = useState(mode === "offset" ? value : "");
  const isInvalid = text !== "" && !/^\d+$/.test(text);
  return (
    <>
      <label className="field">
        <span>From</span>
        <select
          value={chosen}
          onChange={(event) => {
            setChosen(event.target.value);
            if (event.target.value === "newest" || event.target.value === "oldest") onChange(event.target.value);
          }}
        >
          <option value="newest">newest</option>
          <option value="oldest">oldest</option>
          <option value="offset">an offset</option>
          <option value="time">a time</option>
          {isAll && mode === value && isPositioned(value) ? (
            <option value={value}>{value.startsWith("before:") ? "older page" : "newer page"}</option>
          ) : null}
        </select>
      </label>
      {chosen === "offset" && isAll ? (
        <p className="field small muted">Offsets belong to one partition. Choose a partition first.</p>
      ) : null}
      {chosen === "offset" && !isAll ? (
        <div className="field">
          <label className="field">
            <span>Offset</span>
            <input
              inputMode="numeric"
              value={text}
              aria-invalid={isInvalid || error !== null}
              aria-describedby="from-error"
              onChange={(event) => setText(event.target.value)}
              onBlur={() => /^\d+$/.test(text) && onChange(text)}
              onKeyDown={(event) => event.key === "Enter" && /^\d+$/.test(text) && onChange(text)}
            />
          </label>
          {isInvalid ? (
            <span className="field-error" id="from-error">
              An offset must be a whole number.
            </span>
          ) : (
            <FieldError id="from-error" error={text === value ? error : null} />
          )}
        </div>
      ) : null}
      {chosen === "time" ? (
        <div className="field">
          <label className="field">
            <span>At or after ({zoneName()})</span>
            <input
              type="datetime-local"
              defaultValue={mode === "time" ? formatTimestampInput(Number(value.slice(5))) : ""}
              aria-invalid={error !== null}
              aria-describedby="from-error"
              onChange={(event) => {
                const at = new Date(event.target.value).getTime();
                if (Number.isFinite(at)) onChange(`time:${at}`);
              }}
            />
          </label>
          <FieldError id="from-error" error={error} />
        </div>
      ) : null}
    </>
  );
}
