import { errorGroup, originText, ownHeaders } from "../../admin/dead-letters/context.ts";
import type { Content, DeadLetter } from "../../admin/dead-letters/originals.ts";
import {
  type ErrorGroup,
  type LetterState,
  placeText,
  type ResendReport,
  reportLines,
  STATE_NAMES,
} from "../../admin/dead-letters/reports.ts";
import type { DecodedRecord } from "../../admin/registry/record-decoder.ts";
import { formatTimestamp } from "../../console/moment.ts";
import { table } from "../output/output.ts";
import { textOrBase64, withDecoded, withExactTimestamp } from "../output/record-text.ts";

type DecodedContent = Content & { readonly decoded: DecodedRecord };

export function groupsText(groups: readonly ErrorGroup[]): string {
  const rare = (["failedAgain", "unconfirmed"] as const).filter((state) => groups.some((each) => each[state] > 0));
  const states = ["waiting", "sent", ...rare] as const;
  return table(
    [...states.map((state) => STATE_NAMES[state]), "origin", "first", "last", "error"],
    groups.map((each) => [
      ...states.map((state) => each[state]),
      each.origins.join(",") || "-",
      ...[each.firstTimestamp, each.lastTimestamp].map(timeText),
      each.error,
    ]),
  );
}

function timeText(ms: number): string {
  return formatTimestamp(ms).replace(/\.\d{3}$/, "");
}

export function letterText(
  { context }: DeadLetter,
  state: LetterState,
  { record, source, decoded }: DecodedContent,
  withStackTrace: boolean,
): string {
  const rows = [
    [
      "origin",
      context && `${originText(context)} (${[context.framework, context.consumer].filter(Boolean).join(", ")})`,
    ],
    ["time", timeText(record.timestamp)],
    ["error", context?.exception || errorGroup(context)],
    ["cause", context?.cause === context?.exception ? null : context?.cause],
    ["content", source],
    ...record.headers.map(({ key, value }) => ["header", `${shown(key)}=${shown(value)}`]),
    ["key", decoded.key ?? shown(record.key)],
    ["value", decoded.value ?? shown(record.value)],
    ["trace", withStackTrace ? context?.stackTrace.trimEnd() : null],
  ];
  const lines = rows.flatMap(([name, text]) =>
    text ? `  ${name?.padEnd(8)}${text.replaceAll("\n", `\n${" ".repeat(10)}`)}` : [],
  );
  return [`${placeText(record)}: ${STATE_NAMES[state]}`, ...lines].join("\n");
}

function shown(bytes: Uint8Array | null): string {
  if (bytes === null) return "(null)";
  const text = textOrBase64(bytes);
  return typeof text === "string" && !bytes.includes(0) ? text : `0x${Buffer.from(bytes).toString("hex")}`;
}

export function letterJson(
  { record, context }: DeadLetter,
  state: LetterState,
  decoded: DecodedRecord,
  failed: DecodedContent,
): string {
  const { topic, partition, offset, timestamp } = record;
  const pair = ({ key, value }: Pick<typeof record, "key" | "value">) => ({
    key: textOrBase64(key),
    value: textOrBase64(value),
  });
  const content = { ...pair(record), headers: ownHeaders(record.headers, context).map(pair) };
  const json = JSON.stringify({
    topic,
    partition,
    offset,
    timestamp,
    state,
    error: errorGroup(context),
    ...context,
    ...content,
  });
  const original = JSON.stringify({ ...pair(failed.record), headers: failed.record.headers.map(pair) });
  const more = failed.originTimestamp === undefined ? "" : `,"original":${withDecoded(original, failed.decoded)}`;
  return `${withDecoded(withExactTimestamp(json, record), decoded).slice(0, -1)}${more}}`;
}

export function reportText(report: ResendReport, isDryRun: boolean): string {
  const advice = report.failedAgain > 0 ? ["--failed-again includes the records that failed again."] : [];
  return [...reportLines(report, isDryRun), ...advice].join("\n");
}
