import { recordPorts } from "../admin/client/record-ports.ts";
import { type ReadRecord, RecordReader } from "../admin/records/record-reader.ts";
import type { RecordSource } from "../admin/records/record-source.ts";
import type { RecordDecoder } from "../admin/registry/record-decoder.ts";
import { Matcher, type RecordFilter } from "../admin/search/record-filter.ts";
import { type SearchOptions, searchBounds, searchRecords } from "../admin/search/search-records.ts";
import { searchStep } from "../admin/search/search-step.ts";
import { type StepRequest, steppedSearch } from "../admin/search/stepped-search.ts";
import { undecidedLines } from "../admin/search/verdict.ts";
import { count, counted } from "../console/units.ts";
import { Failure } from "../runtime/failure.ts";
import { note } from "./output/output.ts";
import { ProgressLine } from "./output/progress-line.ts";

export interface MatchOptions extends SearchOptions {
  readonly filter: RecordFilter;
  readonly decoder: Pick<RecordDecoder, "prepare" | "decodeForFilter"> | null;
  readonly partitions: readonly number[] | null;
  /** The existing matches to print: all, none, or this many of the newest. */
  readonly existing: "all" | "none" | number;
  readonly follow: boolean;
}

/** Prints a record. Returns whether more records are wanted. */
type Show = (record: ReadRecord) => boolean;
type Offsets = ReadonlyMap<number, number>;

/** Runs `consume` with a filter. Returns whether the filter could tell for every record. */
export async function consumeMatches(
  admin: RecordSource,
  topic: string,
  options: MatchOptions,
  show: Show,
): Promise<boolean> {
  const { existing, follow, filter, decoder } = options;
  const matcher = new Matcher(filter, decoder?.decodeForFilter);
  const search = { ...options, matches: matcher.matches, since: filter.since, prepare: decoder?.prepare };
  const from = existing === "none" ? undefined : await showExisting(admin, topic, search, show);
  for (const line of matcher.notes()) note(line);
  if (from === null || !follow) return matcher.undecided.length === 0;
  if (existing === "none" && process.stderr.isTTY)
    note("Waiting for new records. To search the existing ones, add --from-beginning.");
  await new RecordReader(admin, topic, await recordPorts(), { ...search, from, fromBeginning: false }).read(
    (record) => {
      const reasons = matcher.undecided.length;
      if (matcher.matches(record)) return show(record);
      for (const line of undecidedLines(matcher.undecided.slice(reasons))) note(`${line} This is reported only once.`);
      return true;
    },
  );
  return matcher.undecided.length === 0;
}

/** Prints matches while it shows the progress. Returns the end offsets; null if no more records are wanted. */
async function showExisting(
  admin: RecordSource,
  topic: string,
  options: MatchOptions,
  show: Show,
): Promise<Offsets | null> {
  const line = new ProgressLine();
  let searched = 0;
  let found = 0;
  let wantsMore = true;
  const search: SearchOptions = {
    ...options,
    onProgress({ done, total }) {
      searched = done;
      // A program at the other end of a pipe may be printing the matches on the same terminal.
      if (found === 0 || process.stdout.isTTY)
        line.show(`Searching, at ${count(done)} of about ${counted(total, "record")}`);
    },
  };
  const onMatch: Show = (record) => {
    line.clear();
    found++;
    wantsMore = show(record);
    return wantsMore;
  };
  const searching =
    typeof options.existing === "number"
      ? showNewest(admin, topic, search, options.existing, onMatch)
      : searchRecords(admin, topic, await recordPorts(), search, onMatch).then(({ ends }) => ends);
  const ends = await searching.finally(() => line.clear());
  if (found === 0 || process.stdout.isTTY)
    note(`Searched about ${counted(searched, "record")}: ${count(found)} ${found === 1 ? "match" : "matches"}.`);
  return wantsMore ? ends : null;
}

async function showNewest(
  admin: RecordSource,
  topic: string,
  options: SearchOptions,
  limit: number,
  show: Show,
): Promise<Offsets> {
  const { matches = () => true, prepare, isolation, onProgress } = options;
  const ports = await recordPorts();
  const { next, ends } = await searchBounds(admin, topic, options);
  const ranges = Array.from(next, ([partition, first]) => [partition, first, ends.get(partition) as number] as const);
  const total = ranges.reduce((sum, [, first, end]) => sum + end - first, 0);
  const step = (request: StepRequest) => searchStep(admin, topic, ports, { ...request, matches, isolation, prepare });
  let newest: readonly ReadRecord[] = [];
  for await (const { found, done, problems } of steppedSearch(ranges, { isNewestFirst: true, limit }, step)) {
    if (problems.length > 0) throw new Failure(`Topic ${topic}: ${problems[0]}`);
    newest = found;
    onProgress?.({ done, total });
  }
  for (const record of newest.toReversed()) {
    await prepare?.(record);
    if (!show(record)) break;
  }
  return ends;
}
