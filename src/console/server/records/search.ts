import type { Admin } from "../../../admin/admin.ts";
import type { ReadRecord } from "../../../admin/records/record-reader.ts";
import { ReplicaReads } from "../../../admin/records/replica-reads.ts";
import { RecordDecoder } from "../../../admin/registry/record-decoder.ts";
import { LimitedMatcher } from "../../../admin/search/limited-matcher.ts";
import { readParts } from "../../../admin/search/part-readers.ts";
import { parseFilter } from "../../../admin/search/record-filter.ts";
import { searchStep } from "../../../admin/search/search-step.ts";
import { MAX_STEP_PARTITIONS, type SearchCursor, type StepResult } from "../../../admin/search/stepped-search.ts";
import { MAX_MATCHES, type SearchRequest } from "../../record-search.ts";
import type { Message } from "../../shapes.ts";
import { FieldFailure, rejectUnknownFields } from "../routes/request-fields.ts";
import { type DisplayOptions, toMessages } from "./records.ts";

/** Runs one step of a page's search. Throws a `Failure` that names the field if the request is invalid. */
export async function searchMessages(
  admin: Admin,
  body: unknown,
  displayOptions: DisplayOptions,
): Promise<StepResult<Message>> {
  const { topic, filter, ...step } = parseRequest(Object(body));
  const { ports, registry, readers = {} } = displayOptions;
  const parts = (["key", "value"] as const).filter((part) => readers[part] === undefined);
  const decoder = registry && new RecordDecoder(registry, { parts });
  const { matches, undecided } = new LimitedMatcher(filter, (record: ReadRecord) =>
    readParts(readers, record, decoder?.decodeForFilter(record)),
  );
  const source = new ReplicaReads(admin, topic, { partitions: step.cursors.map(({ partition }) => partition) });
  const result = await searchStep(source, topic, ports, {
    ...step,
    isolation: "read_committed",
    matches,
    prepare: decoder?.prepare,
  });
  const records: Message[] = [];
  for (const { partition } of step.cursors) {
    const found = result.records.filter((each) => each.partition === partition);
    records.push(...(await toMessages(found, { topic, partition }, displayOptions)));
  }
  return { ...result, records, undecided };
}

function parseRequest(body: Partial<SearchRequest>): SearchRequest {
  rejectUnknownFields(body, ["topic", "topicId", "filter", "cursors", "isNewestFirst", "limit", "formats"]);
  const { topic, topicId, filter, cursors, isNewestFirst, limit = MAX_MATCHES } = body;
  if (typeof topic !== "string" || topic === "") throw new FieldFailure("topic", "Choose a topic.");
  if (!Number.isInteger(limit) || limit < 1 || limit > MAX_MATCHES)
    throw new FieldFailure("limit", `limit is ${JSON.stringify(limit)}, but must be from 1 to ${MAX_MATCHES}.`);
  if (!Array.isArray(cursors) || cursors.length > MAX_STEP_PARTITIONS || !cursors.every(isCursor))
    throw new FieldFailure(
      "cursors",
      `cursors must list up to ${MAX_STEP_PARTITIONS} partitions, each with the offsets first ≤ low ≤ next ≤ end.`,
    );
  return { topic, topicId, filter: parseFilter(filter), cursors, isNewestFirst: isNewestFirst === true, limit };
}

function isCursor(json: unknown): boolean {
  const { partition, first, low, next, end, bytesPerOffset = 1 } = Object(json) as SearchCursor;
  const areWhole = [partition, first, low, next, end].every((each) => Number.isSafeInteger(each) && each >= 0);
  return (
    areWhole && first <= low && low <= next && next <= end && Number.isFinite(bytesPerOffset) && bytesPerOffset > 0
  );
}
