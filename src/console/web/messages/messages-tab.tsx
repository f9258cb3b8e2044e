import { useQuery } from "@tanstack/react-query";
import { useNavigate, useSearch } from "@tanstack/react-router";
import { useEffect, useMemo, useRef, useState } from "react";
import { undecidedLines } from "../../../admin/search/verdict";
import { countCommitted, describeLoaded, describeSearch, describeUncommitted, isEverything } from "../../read-summary";
import { isTruncated } from "../../record-search";
import type { Message, Topic, TopicDetail } from "../../shapes";
import { ask } from "../ui/api";
import { count, counted, ErrorNote, findFieldError, Loading } from "../ui/parts";
import { useStatus } from "../ui/status";
import { MergedNotes, Problems } from "./all-partitions";
import { ColumnsContext, useColumns } from "./columns";
import { ExportButtons } from "./export-buttons";
import { recordId } from "./field-text";
import { type Filter, isActive, useFilter } from "./filter";
import { useFilterInUrl } from "./filter-in-url";
import { FindContext } from "./find-button";
import { ALL, isNewestFirst, isPositioned, useMergedTail } from "./merged";
import { NoRecords } from "./no-records";
import { Produce } from "./produce";
import { FormatsContext, ReadAs, useFormats } from "./read-as";
import { RecordList } from "./record-list";
import { usePageOfRecords } from "./record-page";
import { RecordPanel } from "./record-panel";
import { ResendDialog } from "./resend";
import { useScan } from "./scan";
import { type Tail, useTail } from "./tail";
import { FromFields, PartitionField, SearchFields, UntilFields } from "./toolbar";

/** The part of the page's URL that says which records to read. */
interface Position {
  readonly partition?: string | undefined;
  readonly from?: string | undefined;
  readonly record?: undefined;
}

/** Lists, searches and tails a topic's records. All choices except the live tail are in the page's URL. */
export function MessagesTab({
  topic: { name: topic, partitions },
  readOnly,
}: {
  topic: TopicDetail;
  readOnly: boolean;
}) {
  const search = useSearch({ from: "/topics" });
  const navigate = useNavigate({ from: "/topics" });
  const hasRegistry = (useStatus().data?.schemaRegistry ?? null) !== null;
  const from = search.from ?? "newest";
  const partition = search.partition ?? (partitions.length > 1 && !/^\d+$/.test(from) ? ALL : "0");
  const isAll = partition === ALL;
  const [isLive, setIsLive] = useState(false);
  const [resent, setResent] = useState<Message | null>(null);
  const { filter, setFilter, isSubmitted, submit } = useFilterInUrl();
  const isFiltered = isActive(filter);
  const chosen = useFormats(topic);
  const { formats } = chosen;
  const columns = useColumns(filter);
  const status = useRef<HTMLParagraphElement>(null);
  /** Whether a click on a field is replacing both the panel and the row that opened it. */
  const isFocusLost = useRef(false);
  const page = usePageOfRecords(
    { topic, partition, from, formats, isWhole: isFiltered || columns.shown.length > 0 },
    !isLive,
  );
  const partitionTail = useTail(isLive && !isAll, topic, partition, formats);
  const mergedTail = useMergedTail(isLive && isAll, topic, formats);
  const live = isAll ? mergedTail : partitionTail;
  const { scan, stop, restart, findMore } = useScan(
    isSubmitted && !isLive ? { topic, partition, from, filter, formats } : null,
  );
  const records = isLive ? live.records : page.records;
  const filtered = useFilter(isLive ? { ...filter, until: undefined } : filter, records);
  const found = scan?.found ?? filtered.shown;
  const starts = useMemo(() => new Map(partitions.map((each) => [each.partition, each.start])), [partitions]);
  // A search and the live tail keep their records, even if these have been deleted since.
  const shown = useMemo(() => {
    const kept = found.filter((each) => each.offset >= (starts.get(each.partition) ?? 0));
    return kept.length === found.length ? found : kept;
  }, [found, starts]);
  const notes = scan === null ? filtered.notes : undecidedLines(scan.undecided ?? []);
  const fromError = isLive ? null : findFieldError(page.error, "offset", "time");
  const isPaged = !isLive && scan === null;

  /** Changes what is read. An undefined value restores the default. */
  const set = (change: Position): void =>
    void navigate({ search: (old) => ({ ...old, record: undefined, ...change }) });
  const showPanel = (change: { readonly record?: string }, replace: boolean): void =>
    void navigate({
      search: (old) => ({ ...old, record: undefined, produce: undefined, ...change }),
      replace,
      resetScroll: false,
    });
  const open = (record: Message): void => showPanel({ record: recordId(record) }, search.record !== undefined);
  const close = (): void => showPanel({}, true);
  const startSearch = (change: Position = {}, wanted: Filter = filter): void => {
    setIsLive(false);
    restart();
    submit(change, wanted);
  };
  const searchTopic = (): void =>
    startSearch({ partition: undefined, from: undefined }, { ...filter, until: undefined });
  const find = (text: string): void => {
    startSearch({ partition: undefined, from: undefined, record: undefined }, { mode: "field", text });
    isFocusLost.current = true;
  };
  useEffect(() => {
    if (search.record !== undefined || !isFocusLost.current) return;
    isFocusLost.current = false;
    status.current?.focus();
  }, [search.record]);
  const topics = useQuery({
    queryKey: ["topics"],
    queryFn: () => ask<readonly Topic[]>("/api/topics"),
    enabled: resent !== null,
  });
  const hasMore = scan !== null && scan.rest.length > 0;
  const sentence = (): string => {
    if (hasMore)
      return `The ${isNewestFirst(from) ? "newest" : "oldest"} ${count(shown.length)} matches in about ${counted(scan.total, "record")}.`;
    if (scan !== null) return describeSearch(scan, shown.length);
    if (filtered.error !== null) return "The filter is invalid, so the previous records are still shown.";
    if (isLive) return `${describeTail(live, isAll)} ${describeUncommitted(shown)}`.trim();
    if (page.loaded === null) return "";
    const loaded = { ...page.loaded, records: countCommitted(records) };
    return `${describeLoaded(loaded, isFiltered ? countCommitted(shown) : null)} ${describeUncommitted(shown)}`.trim();
  };
  const canSearchMore = isPaged && isFiltered && shown.length > 0 && page.loaded !== null && !isEverything(page.loaded);
  return (
    <>
      <section className="message-tools" aria-label="What to read">
        <SearchFields filter={filter} error={filtered.error} onChange={setFilter} onSubmit={() => startSearch()} />
        <PartitionField
          value={partition}
          partitions={partitions}
          // A single partition's offset has no meaning in the view of all partitions, and vice versa.
          onChange={(next) =>
            set({ partition: next, ...(isAll !== (next === ALL) && isPositioned(from) ? { from: undefined } : {}) })
          }
        />
        <FromFields
          key={String(isAll)}
          value={from}
          isAll={isAll}
          error={fromError}
          onChange={(next) => set({ from: next })}
        />
        <UntilFields value={filter.until} onChange={(until) => startSearch({}, { ...filter, until })} />
        <button type="button" aria-pressed={isLive} onClick={() => setIsLive(!isLive)}>
          Live tail
        </button>
      </section>
      <ErrorNote
        error={
          (filtered.error === null ? scan?.error : null) ??
          (isLive ? live.error : fromError === null ? page.error : null)
        }
      />
      <Problems problems={scan?.problems ?? (isLive ? [] : page.problems)} />
      <Problems problems={[...chosen.missing, ...columns.problems, ...notes]} tone="amber" />
      {isPaged && page.merged !== undefined ? <MergedNotes slice={page.merged} isPaged={isPositioned(from)} /> : null}
      {isFiltered ? (
        <TruncationWarning
          isLive={isLive}
          cut={scan?.cut ?? (page.isReloading ? 0 : records.filter(isTruncated).length)}
        />
      ) : null}
      <div className="read-line">
        <p className="small muted" role="status" ref={status} tabIndex={-1}>
          {sentence()}
        </p>
        {scan?.isRunning ? (
          <>
            <progress aria-label="Records searched" value={scan.done} max={scan.total || 1} />
            <button
              type="button"
              onClick={() => {
                stop();
                status.current?.focus();
              }}
            >
              Stop
            </button>
          </>
        ) : null}
        {hasMore ? (
          <button
            type="button"
            onClick={() => {
              findMore();
              status.current?.focus();
            }}
          >
            Find more
          </button>
        ) : null}
        {canSearchMore ? (
          <button type="button" onClick={searchTopic}>
            Search the whole topic
          </button>
        ) : null}
        <ReadAs {...chosen} />
        <ExportButtons records={shown} fileName={`${topic}-${partition}.jsonl`} />
      </div>
      {shown.length > 0 ? (
        <RecordList
          records={shown}
          openId={search.record}
          columns={columns}
          wanted={filter.mode === "contains" ? filter.text : ""}
          hasRegistry={hasRegistry}
          onOpen={open}
          onResend={readOnly ? null : setResent}
        />
      ) : isPaged && page.isPending ? (
        <Loading what="records" />
      ) : (
        <NoRecords
          scan={scan}
          loaded={isLive ? "live" : page.loaded}
          partition={isAll || partitions.length === 1 ? null : partition}
          hasStart={/^(time:|after:|\d)/.test(from)}
          hasEnd={filter.until !== undefined}
          onSearchTopic={searchTopic}
        />
      )}
      {hasMore ? (
        <div className="buttons">
          <button type="button" onClick={findMore}>
            Continue the search
          </button>
        </div>
      ) : null}
      {/* The buttons stay while the next page loads, so that they keep the focus. */}
      {isPaged && ((page.older ?? page.newer) !== null || (page.isPending && from !== "newest")) ? (
        <div className="buttons">
          {Object.entries({ Newer: page.newer, Older: page.older }).map(([label, next]) => (
            <button
              key={label}
              type="button"
              disabled={next === null && !page.isPending}
              aria-disabled={next === null}
              onClick={() => next !== null && set({ from: next })}
            >
              {label}
            </button>
          ))}
        </div>
      ) : null}
      {search.record === undefined ? null : (
        <FindContext value={find}>
          <ColumnsContext value={columns}>
            <FormatsContext value={formats}>
              <RecordPanel
                topic={topic}
                id={search.record}
                listed={shown}
                starts={starts}
                onOpen={open}
                onResend={readOnly ? null : setResent}
                onClose={close}
              />
            </FormatsContext>
          </ColumnsContext>
        </FindContext>
      )}
      {readOnly ? null : (
        <Produce
          isOpen={search.produce !== undefined}
          topic={topic}
          partition={isAll ? null : Number(partition)}
          hasRegistry={hasRegistry}
          onClose={close}
        />
      )}
      {resent === null ? null : (
        <ResendDialog record={resent} topic={topic} topics={topics.data ?? []} onClose={() => setResent(null)} />
      )}
    </>
  );
}

/**
 * Warns that the filter may have missed text in long records, because they were loaded only in
 * part.
 */
function TruncationWarning({ isLive, cut }: { isLive: boolean; cut: number }) {
  if (cut === 0) return null;
  const limit = isLive ? "16 kB" : "1 MB";
  return (
    <p className="note is-amber">
      {count(cut)} of the searched records {cut === 1 ? "is" : "are"} larger than {limit}. The filter only saw the first{" "}
      {limit} of {cut === 1 ? "it" : "each"}.
    </p>
  );
}

function describeTail(live: Tail, isAll: boolean): string {
  const about = live.hasSkipped ? "about " : "";
  const sentence = `Live: ${about}${counted(live.seen, "record")}, the newest ${count(live.records.length)} shown, ${about}${count(live.dropped)} skipped.`;
  return isAll ? `${sentence} In order of arrival.` : sentence;
}
