import type { Message, Slice } from "../../shapes.ts";

/**
 * Maximum number of bytes to read from the end of a partition. At least one record is read, even if
 * it is larger.
 */
const MAX_BYTES = 64 * 1024 * 1024;

type ReadSlice = (offset: number) => Promise<Slice>;

/**
 * Returns up to `limit` of a partition's newest records, without a gap. Reads further back if some
 * offsets have no record, for example because of transaction markers or compaction. Omits the
 * oldest records if the total size is too large.
 */
export async function fetchNewestSlice(
  { start, end }: { readonly start: number; readonly end: number },
  limit: number,
  read: ReadSlice,
  maxBytes = MAX_BYTES,
): Promise<Slice> {
  let newest: Slice | null = null;
  let records: Message[] = [];
  let bytes = 0;
  let edge = end;
  for (let window = limit; ; window *= 4) {
    const part = await readSection(edge, Math.max(start, edge - window), read, maxBytes - bytes);
    newest ??= part.last;
    records = [...part.records, ...records].slice(-limit);
    bytes += part.bytes;
    edge = part.from;
    if (records.length >= limit || edge <= start || part.isTruncated || bytes >= maxBytes)
      return { ...newest, records };
  }
}

interface Section {
  /**
   * First offset of the section. All records from this offset to the end of the section have been
   * read.
   */
  readonly from: number;
  readonly records: readonly Message[];
  readonly bytes: number;
  readonly last: Slice;
  /**
   * Whether the section is incomplete: it starts later than requested because its records are too
   * large, or ends early because the broker returned no more records.
   */
  readonly isTruncated: boolean;
}

/**
 * Reads the records from `first` to `end` in as many fetches as necessary. A fetch may end early,
 * at its byte limit or, on Apache Kafka, at the end of a segment.
 */
async function readSection(end: number, first: number, read: ReadSlice, maxBytes: number): Promise<Section> {
  let records: Message[] = [];
  let bytes = 0;
  let from = first;
  for (let at = first; ;) {
    const last = await read(at);
    const found = last.records.filter(({ offset }) => offset < end);
    records.push(...found);
    bytes += found.reduce((sum, record) => sum + recordSize(record), 0);
    const isStuck = last.next <= at;
    if (last.next >= end || isStuck) return { from, records, bytes, last, isTruncated: from > first || isStuck };
    const recordBytes = records.length === 0 ? 1 : Math.max(1, bytes / records.length);
    const affordable = Math.max(1, Math.floor(maxBytes / recordBytes));
    at = Math.max(last.next, end - affordable);
    if (at === last.next) continue;
    from = at;
    records = [];
    bytes = 0;
  }
}

function recordSize({ key, value }: Message): number {
  return (key?.bytes ?? 0) + (value?.bytes ?? 0);
}
