import { readFile } from "node:fs/promises";
import { onTopic } from "../../admin/access/rights.ts";
import { NO_HEADERS, UNKNOWN_ERROR } from "../../admin/dead-letters/context.ts";
import type { Correction } from "../../admin/dead-letters/correction.ts";
import { parseHeaderNames } from "../../admin/dead-letters/formats.ts";
import { remaining, type Selection, type Survey, surveyLetters } from "../../admin/dead-letters/letters.ts";
import { shownContent } from "../../admin/dead-letters/originals.ts";
import {
  type ContentSource,
  type LetterPlace,
  type ResendReport,
  sourceLines,
} from "../../admin/dead-letters/reports.ts";
import { checkResend, resendLetters } from "../../admin/dead-letters/resend.ts";
import type { ReadRecord } from "../../admin/records/record-reader.ts";
import { type DecodedRecord, RecordDecoder } from "../../admin/registry/record-decoder.ts";
import { hasFilter, type RecordFilter } from "../../admin/search/record-filter.ts";
import type { SearchBounds } from "../../admin/search/search-records.ts";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { filterOf } from "../filter-options.ts";
import { note, print, printJson } from "../output/output.ts";
import { ProgressLine } from "../output/progress-line.ts";
import { patientRegistry, type RegistryChoice, requireRegistry } from "../which-registry.ts";
import { type CommonOptions, withAdmin } from "../with-admin.ts";
import { groupsText, letterJson, letterText, reportText } from "./text.ts";

export interface SelectionOptions extends CommonOptions, RegistryChoice, RecordFilter {
  readonly error?: string;
  readonly errorGroup?: string;
  readonly record: readonly LetterPlace[];
  readonly dlqHeader: readonly string[];
  readonly content?: ContentSource;
}

export interface ShowOptions extends SelectionOptions {
  readonly maxMessages?: number;
}

export interface ResendCommandOptions extends SelectionOptions {
  readonly all?: boolean;
  readonly dryRun?: boolean;
  readonly to?: string;
  readonly failedAgain?: boolean;
  readonly force?: boolean;
  readonly overwrite?: boolean;
  readonly allowNewReaders?: boolean;
  readonly ledgerPrefix?: string;
  readonly raw?: boolean;
  readonly value?: string;
  readonly valueFile?: string;
  readonly schema?: string;
}

export async function list(topic: string, options: SelectionOptions): Promise<void> {
  const { groups } = await survey(await withDecoder(selectionOf(topic, options), options), options);
  if (options.json) printJson(groups);
  else if (groups.length > 0) print(groupsText(groups));
  if (groups.some(({ error }) => error === NO_HEADERS || error === UNKNOWN_ERROR))
    note("To name your own headers, use --dlq-header topic=NAME --dlq-header message=NAME.");
}

export async function show(topic: string, options: ShowOptions): Promise<void> {
  const selection = await withDecoder(selectionOf(topic, options), options, true);
  let left = options.maxMessages ?? Number.POSITIVE_INFINITY;
  const decode = async (record: ReadRecord): Promise<DecodedRecord> => {
    await selection.decoder?.prepare(record);
    return selection.decoder?.decode(record) ?? {};
  };
  await survey(selection, options, async (letter, state, _, originals) => {
    const content = shownContent(letter, await originals.contentOf(letter));
    const failed = { ...content, decoded: await decode(content.record) };
    if (options.json) print(letterJson(letter, state, await decode(letter.record), failed));
    else print(letterText(letter, state, failed, !!selection.records));
    return --left > 0;
  });
}

export async function resend(topic: string, options: ResendCommandOptions): Promise<void> {
  const chosen = selectionOf(topic, options);
  const { dryRun = false } = options;
  checkResend(chosen, (options.value ?? options.valueFile) !== undefined, options.force === true);
  if (!(options.all || chosen.error || chosen.errorGroup || chosen.records || hasFilter(chosen.filter)))
    throw new Failure("No dead letters were chosen.", "Use --error, --record, a filter, or --all.", ExitCode.usage);
  const correction = await correctionOf(options);
  const selection = await withDecoder(chosen, options);
  const progress = new ProgressLine(!dryRun);
  let isStopping = false;
  const stop = (): void => {
    isStopping = true;
    note("Stopping after this batch. Press Ctrl-C again to stop now.");
  };
  const onRound = ({ sent }: ResendReport, rest: SearchBounds): boolean => {
    progress.show(`${sent} sent, ${remaining(rest)} left to check\u001b[K`);
    return !isStopping;
  };
  process.once("SIGINT", stop);
  const { report, rest } = await withAdmin(
    options,
    async (admin) =>
      resendLetters(admin, await admin.runtime.recordPorts(), selection, { ...options, correction, onRound }),
    [onTopic("read", topic)],
  ).finally(() => {
    process.off("SIGINT", stop);
    progress.clear();
  });
  if (options.json) printJson({ topic, dryRun, ...report });
  else print(reportText(report, dryRun));
  for (const line of options.json || dryRun ? [] : sourceLines(report.sources)) note(line);
  if (remaining(rest) > 0) throw new Failure("Stopped before the end.", "Repeat the command to continue.");
  if (report.problems.length > 0) throw new Failure("Some dead letters cannot be sent.");
  if (report.hidden.length > 0)
    throw new Failure("Some dead letters cannot be read yet.", "Repeat the command when the transaction has ended.");
  if (report.undecided.length > 0) throw new Failure("The filter cannot tell whether some dead letters match.");
}

async function survey(
  selection: Selection,
  options: SelectionOptions,
  onLetter?: Parameters<typeof surveyLetters>[3],
): Promise<Survey> {
  const found = await withAdmin(options, async (admin) =>
    surveyLetters(admin, await admin.runtime.recordPorts(), selection, onLetter),
  );
  if (found.groups.length === 0) note(`${selection.topic} has no matching dead letters.`);
  else if (found.ledgerProblem !== null) note(found.ledgerProblem);
  for (const line of found.notes) note(line);
  return found;
}

function selectionOf(topic: string, options: SelectionOptions): Selection {
  const { error, errorGroup, record, content } = options;
  const headerNames = parseHeaderNames(options.dlqHeader);
  return {
    topic,
    filter: filterOf(options),
    error,
    errorGroup,
    content,
    headerNames,
    records: record.length > 0 ? record : undefined,
  };
}

async function withDecoder(selection: Selection, options: RegistryChoice, isShown = false): Promise<Selection> {
  const { contains, key, where } = selection.filter;
  const isFiltered = hasFilter({ contains, key, where });
  const access = isShown || isFiltered ? await patientRegistry(options) : undefined;
  // Without the schemas, a filter would select other records.
  const whenUnavailable = { patienceMs: 5_000, advice: "--error and --record work without the registry." };
  return { ...selection, decoder: access ? new RecordDecoder(access, isFiltered ? { whenUnavailable } : {}) : null };
}

async function correctionOf(options: ResendCommandOptions): Promise<Correction | undefined> {
  const { value: text, valueFile, schema, raw } = options;
  if (text === undefined && valueFile === undefined) {
    if (schema === undefined && !raw) return undefined;
    throw new Failure(
      `${raw ? "--raw" : "--schema"} needs a corrected value.`,
      "Use --value or --value-file.",
      ExitCode.usage,
    );
  }
  const value: Uint8Array =
    valueFile === undefined
      ? new TextEncoder().encode(text)
      : await readFile(valueFile).catch((error: unknown) => {
          throw new Failure(`--value-file ${valueFile} cannot be read: ${messageOf(error)}`, "", ExitCode.usage);
        });
  if (schema === undefined) {
    const { SchemaRegistry } = await import("../../admin/registry/schema-registry.ts");
    const access = await patientRegistry(options);
    return { value, hasSchemaId: false, isRaw: raw, registry: access && new SchemaRegistry(access) };
  }
  const { recordEncoder } = await import("../../admin/registry/record-encoder.ts");
  const encode = await recordEncoder(await requireRegistry(options), { schema });
  return { value: encode({ key: null, value }, "the correction").value, hasSchemaId: true };
}
