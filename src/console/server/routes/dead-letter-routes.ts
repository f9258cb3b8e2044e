import type { Hono } from "hono";
import { ownHeaders } from "../../../admin/dead-letters/context.ts";
import { parseHeaderNames } from "../../../admin/dead-letters/formats.ts";
import {
  detached,
  remaining,
  type Selection,
  selectionBounds,
  surveyLetters,
} from "../../../admin/dead-letters/letters.ts";
import type { DeadLetter } from "../../../admin/dead-letters/originals.ts";
import {
  CONTENT_SOURCES,
  type LetterPlace,
  type LetterState,
  parsePlace,
} from "../../../admin/dead-letters/reports.ts";
import { resendLetters } from "../../../admin/dead-letters/resend.ts";
import type { ReadRecord } from "../../../admin/records/record-reader.ts";
import { RecordDecoder } from "../../../admin/registry/record-decoder.ts";
import { parseSchemaChoice } from "../../../admin/registry/schema-choice.ts";
import { hasFilter, parseFilter } from "../../../admin/search/record-filter.ts";
import type { SearchBounds } from "../../../admin/search/search-records.ts";
import { counted } from "../../../core/base/text.ts";
import type { LetterList, OffsetRanges, ResendRequest, ResendStep, ShownLetter } from "../../dead-letter-shapes.ts";
import { encodeField } from "../records/produced-records.ts";
import { SHOWN_BYTES, toMessages } from "../records/records.ts";
import { audit, type ServedCluster } from "../served-cluster.ts";
import { FieldFailure } from "./request-fields.ts";

const SHOWN_LETTERS = 100;
const LIST_LIMIT_MS = 20_000;
/** Time after which a resend responds with its progress, in ms. */
const STEP_MS = 2_000;

/** Adds the routes that list and resend dead letters. */
export function addDeadLetterRoutes(app: Hono, cluster: ServedCluster): void {
  app.get("/api/dead-letters", async (context) =>
    context.json(await listLetters(cluster, JSON.parse(context.req.query("selection") ?? "{}") ?? {})),
  );
  app.post("/api/dead-letters/resend", async (context) =>
    context.json(await resendStep(cluster, (await context.req.json()) ?? {})),
  );
}

async function listLetters(cluster: ServedCluster, request: ResendRequest): Promise<LetterList> {
  const { target, registry } = cluster;
  const { errorGroup, ...selection } = parseSelection(request, cluster);
  const ports = await target.recordPorts();
  const deadline = target.runtime.wallMs() + LIST_LIMIT_MS;
  const stop = (): boolean => target.runtime.wallMs() > deadline;
  const [unsent, sent]: (DeadLetter & { state: LetterState })[][] = [[], []];
  let total = 0;
  const originals: ReadRecord[] = [];
  const { groups, ledgerProblem, notes, rest } = await target.as("holdfast-console", (admin) =>
    surveyLetters(admin, ports, { ...selection, stop }, async (letter, state, error, source) => {
      if (errorGroup !== undefined && error !== errorGroup) return true;
      total++;
      const content = selection.records?.length === 1 ? await source.contentOf(letter) : "";
      if (typeof content !== "string" && content.originTimestamp !== undefined) originals.push(content.record);
      const list = state === "sent" ? sent : unsent;
      if (list.length < SHOWN_LETTERS) list.push({ ...detached(letter), state });
      return true;
    }),
  );
  const letters: ShownLetter[] = [];
  for (const { record, context, state } of [...unsent, ...sent].slice(0, SHOWN_LETTERS)) {
    const own = { ...record, headers: ownHeaders(record.headers, context) };
    const [message, original] = await toMessages([own, ...originals], record, {
      ports,
      registry,
      shownBytes: SHOWN_BYTES,
    });
    letters.push({ record: message, context, state, original });
  }
  return { groups, letters, total, unread: remaining(rest), ledgerProblem, notes };
}

async function resendStep(cluster: ServedCluster, request: ResendRequest): Promise<ResendStep> {
  const { target, registry, feed } = cluster;
  const selection = parseSelection(request, cluster);
  const { topic, to, value, subject, ranges } = request;
  const format = subject === undefined ? "text" : parseSchemaChoice(subject);
  const bytes = value === undefined ? undefined : await encodeField("value", value, format, registry);
  let deadline: number | undefined;
  const options = {
    to,
    correction: bytes && { value: bytes, hasSchemaId: subject !== undefined, isRaw: request.raw === true, registry },
    dryRun: request.dryRun !== false,
    failedAgain: request.failedAgain === true,
    force: request.force === true,
    overwrite: request.overwrite === true,
    allowNewReaders: request.allowNewReaders === true,
    onRound(): boolean {
      // The first round reads the ledger and a compacted origin, so a step that ended with it would achieve little.
      deadline ??= target.runtime.wallMs() + STEP_MS;
      return target.runtime.wallMs() < deadline;
    },
  };
  const ports = await target.recordPorts();
  return target.as("holdfast-console", async (admin) => {
    const bounds = ranges === undefined ? await selectionBounds(admin, selection) : parseRanges(ranges);
    const { report, rest } = await resendLetters(admin, ports, selection, { ...options, bounds });
    for (const each of options.dryRun ? [] : report.targets)
      audit(
        feed,
        `sent ${counted(each.count, bytes ? "corrected dead letter" : "dead letter")} of ${topic} to ${each.topic}`,
      );
    return { report, ranges: toRanges(bounds), rest: toRanges(rest) };
  });
}

/** Validates a request. Throws a `Failure` that names the invalid field. */
function parseSelection(request: ResendRequest, { registry }: ServedCluster): Selection {
  for (const name of ["topic", "errorGroup", "to", "value", "subject"] as const) {
    if (request[name] !== undefined && typeof request[name] !== "string")
      throw new FieldFailure(name, `${name} must be a string, not ${JSON.stringify(request[name])}.`);
  }
  const { topic, errorGroup, records, content, headerNames: pairs = [] } = request;
  if (content !== undefined && !CONTENT_SOURCES.includes(content))
    throw new FieldFailure(
      "content",
      `content must be ${CONTENT_SOURCES.join(" or ")}, not ${JSON.stringify(content)}.`,
    );
  const headerNames = parseHeaderNames([pairs].flat().map(String));
  if (!topic) throw new FieldFailure("topic", "Choose a topic.");
  const filter = parseFilter(request.filter);
  const whenUnavailable = { patienceMs: 2_000, advice: "Without the registry, select by error instead." };
  const decoder = registry !== null && hasFilter(filter) ? new RecordDecoder(registry, { whenUnavailable }) : null;
  return {
    topic,
    filter,
    decoder,
    errorGroup,
    content,
    headerNames,
    records: records === undefined ? undefined : parsePlaces(records),
  };
}

function parsePlaces(records: unknown): LetterPlace[] {
  const places = Array.isArray(records) ? records.map((each) => parsePlace(String(each))) : [null];
  if (places.every((each) => each !== null)) return places;
  throw new FieldFailure("records", `records must be a list of PARTITION@OFFSET, not ${JSON.stringify(records)}.`);
}

function parseRanges(ranges: unknown): SearchBounds {
  const isRange = (each: unknown): each is OffsetRanges[number] =>
    Array.isArray(each) && each.length === 3 && each.every((part) => Number.isSafeInteger(part) && part >= 0);
  if (!Array.isArray(ranges) || !ranges.every(isRange))
    throw new FieldFailure("ranges", `ranges must be a list of [partition, from, to], not ${JSON.stringify(ranges)}.`);
  const [next, ends] = [1, 2].map((index) => new Map(ranges.map((each) => [each[0], each[index]])));
  return { next, ends };
}

function toRanges({ next, ends }: SearchBounds): OffsetRanges {
  return [...next]
    .map(([each, from]) => [each, from, ends.get(each) ?? 0] as const)
    .filter(([, from, to]) => from < to);
}
