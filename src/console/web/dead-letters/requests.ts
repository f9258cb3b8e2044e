import { addReport, emptyReport, type ResendReport } from "../../../admin/dead-letters/reports";
import type { LetterList, LetterSelection, OffsetRanges, ResendRequest, ResendStep } from "../../dead-letter-shapes";
import { ApiError, ask } from "../ui/api";
import { withControls } from "./controls";

export function listLetters(selection: LetterSelection): Promise<LetterList> {
  const query = new URLSearchParams({ selection: JSON.stringify(selection) });
  return ask<LetterList>(`/api/dead-letters?${query}`).catch(throwWithControls);
}

function throwWithControls(error: unknown): never {
  if (!(error instanceof ApiError)) throw error;
  throw new ApiError({ error: withControls(error.message), code: error.code, advice: withControls(error.advice) });
}

/** Runs a resend step by step, while `onStep` returns true. Returns the total, and the offsets that it began with. */
export async function resendInSteps(
  send: (path: string, body: object) => Promise<ResendStep>,
  request: ResendRequest,
  onStep: (sent: number) => boolean,
): Promise<{ report: ResendReport; ranges: OffsetRanges }> {
  const report = emptyReport();
  let first: OffsetRanges | undefined;
  for (let { ranges } = request; ;) {
    const step = await send("/api/dead-letters/resend", { ...request, ranges }).catch(throwWithControls);
    addReport(report, step.report);
    first ??= step.ranges;
    ranges = step.rest;
    if (ranges.length === 0 || !onStep(report.sent)) return { report, ranges: first };
  }
}

/** Returns the arguments of the equivalent command. */
export function resendWords(request: ResendRequest): string[] {
  const {
    topic,
    filter,
    errorGroup,
    records,
    to,
    value,
    subject,
    content,
    headerNames,
    failedAgain,
    force,
    overwrite,
  } = request;
  const words = (options: Record<string, string | readonly string[] | undefined>): string[] =>
    Object.entries(options).flatMap(([name, values]) => [values ?? []].flat().flatMap((each) => [`--${name}`, each]));
  const chosen = words({ "error-group": errorGroup, record: records, ...filter });
  return [
    ...["dlq", "resend", topic, ...(chosen.length > 0 ? chosen : ["--all"])],
    ...words({ "dlq-header": headerNames, content, to, value, schema: subject }),
    ...(request.raw ? ["--raw"] : []),
    ...(failedAgain ? ["--failed-again"] : []),
    ...(overwrite ? ["--overwrite"] : []),
    ...(request.allowNewReaders ? ["--allow-new-readers"] : []),
    ...(force ? ["--force"] : []),
  ];
}
