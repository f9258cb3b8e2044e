import { Command, Option } from "commander";
import { onTopic } from "../../admin/access/rights.ts";
import type { Admin } from "../../admin/admin.ts";
import { ISOLATIONS, type Isolation } from "../../admin/records/isolation.ts";
import type { ReadOptions, ReadRecord } from "../../admin/records/record-reader.ts";
import type { RecordSource } from "../../admin/records/record-source.ts";
import type { ReplicaReads } from "../../admin/records/replica-reads.ts";
import { RecordDecoder } from "../../admin/registry/record-decoder.ts";
import { hasFilter, type RecordFilter } from "../../admin/search/record-filter.ts";
import { counted } from "../../core/base/text.ts";
import { ASSIGNORS, type Assignor } from "../../core/client/assignors.ts";
import { ExitCode, Failure, NoResponseFailure } from "../../runtime/failure.ts";
import type { MatchOptions } from "../consume-matches.ts";
import { addFilterOptions, filterOf } from "../filter-options.ts";
import { KEY_FORMATS } from "../input/number-keys.ts";
import { nonEmpty, schemaRegistryOption, topicName, wholeNumber } from "../options.ts";
import { stopOnClosedPipe } from "../output/closed-pipe.ts";
import { GapNotes } from "../output/gap-notes.ts";
import { acceptIncompleteOption, endIncomplete, INCOMPLETE_EXIT_CODE } from "../output/incomplete-read.ts";
import { note } from "../output/output.ts";
import { keySeparatorOption, type RecordFormat, recordPrinter } from "../output/record-output.ts";
import { formatOption, readerFor, withReaders } from "../part-decoder.ts";
import type { RegistryChoice } from "../which-registry.ts";
import { addCommonOptions, type CommonOptions, withAdmin } from "../with-admin.ts";

/** Time for which failed requests to the registry are retried, in ms. */
const REGISTRY_PATIENCE_MS = 5_000;

interface ConsumeOptions extends CommonOptions, Omit<RecordFormat, "keyFormat">, RegistryChoice, RecordFilter {
  readonly keyFormat: string;
  readonly valueFormat: string;
  readonly raw?: boolean;
  readonly follow?: boolean;
  readonly fromBeginning?: boolean;
  readonly maxMessages?: number;
  readonly partition: number[];
  readonly offset?: number;
  readonly group?: string;
  readonly share?: string;
  readonly assignor: Assignor[];
  readonly last?: number;
  readonly isolation: Isolation;
  readonly acceptIncomplete?: boolean;
}

interface Output {
  /** Prints a record. Returns whether more records are wanted. */
  readonly show: (record: ReadRecord) => boolean;
  readonly onGap: NonNullable<ReadOptions["onGap"]>;
  readonly onHeldBack: NonNullable<ReadOptions["onHeldBack"]>;
  readonly prepare: ReadOptions["prepare"];
}

export function define(): Command {
  const command = addCommonOptions(
    new Command("consume")
      .description("read and search records: new ones, or all with --from-beginning")
      .argument("<topic>", "name of the topic", topicName),
  )
    .option(
      "-f, --follow",
      "wait for new records at the end (default without --from-beginning, --offset, --last or a time)",
    )
    .option("--from-beginning", "start at the oldest record")
    .option(
      "--offset <offset>",
      "start at this offset; needs exactly one --partition",
      wholeNumber("--offset", 0, Number.MAX_SAFE_INTEGER),
    )
    .option(
      "--last <count>",
      "read only the last records or matches: those at the ends of the partitions, merged by timestamp",
      wholeNumber("--last", 1, 1_000_000),
    )
    .option(
      "--max-messages <count>",
      "stop after this many records",
      wholeNumber("--max-messages", 1, Number.MAX_SAFE_INTEGER),
    )
    .option(
      "--partition <number>",
      "read only this partition; repeatable",
      (value: string, before: number[]) => [...before, parsePartition(value)],
      [],
    )
    .option(
      "--group <group>",
      "read as a member of this consumer group, and commit the offsets of printed records",
      nonEmpty("--group"),
    )
    .option(
      "--share <group>",
      "read as a member of this share group, whose members take single records, and accept printed records",
      nonEmpty("--share"),
    )
    .option(
      "--assignor <name>",
      `how partitions are assigned to the members of --group: ${ASSIGNORS.slice(0, 3).join(", ")}, or kafkajs's ${ASSIGNORS[3]}; repeatable, the first is preferred (default: all)`,
      addAssignor,
      [],
    )
    .addOption(keySeparatorOption())
    .addOption(formatOption("key"))
    .addOption(formatOption("value"))
    .addOption(schemaRegistryOption())
    .option("--raw", "do not decode keys and values that have a schema")
    .addOption(
      new Option("--isolation <level>", "read_uncommitted also prints the records of aborted and open transactions")
        .choices(ISOLATIONS)
        .default("read_committed"),
    )
    .addOption(acceptIncompleteOption());
  return addFilterOptions(command)
    .addHelpText(
      "after",
      `
Keys and values with a schema in the registry are printed as JSON, and all others byte for byte. At the end, a note counts the records without a value.
--json prints {"topic","partition","offset","timestamp","key","value","headers"} per line; bytes that are not UTF-8 appear as
{"base64":"…"}. Data with a schema is also in "decodedKey" and "decodedValue"; "ambiguity" is added if it fits two Protobuf messages.

A record must match all filters. --where compares json (the value's fields), key, value, headers, partition, offset or timestamp
with a constant. It has == != < <= > >=, .includes() .startsWith() .endsWith(), && || ! and parentheses; [*] is any item of an array,
and != is the opposite of ==, so it holds if no item is equal.
Times are written like "2026-01-31T12:00:00Z". A note counts the records for which a filter cannot tell; they are left out.

Aborted records are skipped. A partition ends at its first open transaction, and a note says so. With --share, the command waits for it.
The exit code is ${INCOMPLETE_EXIT_CODE} if records may be missing: the filter could not tell, records were deleted before they were read, or a partition
has no leader, and was read from a replica.

Examples:
  holdfast consume orders --from-beginning          all existing records, then exit
  holdfast consume orders -f --json | jq .value     new records from now on
  holdfast consume orders --last 10
  holdfast consume orders --since 2h --until 1h --contains refund
  holdfast consume orders --from-beginning --where 'json.items[*].sku == "tea" && json.total > 100'
  holdfast consume orders --key order-17 --last 1   the newest record with this key
  holdfast consume orders --last 10 --key-format long --value-format order.proto#Order
  holdfast consume orders --partition 0 --offset 42 --max-messages 1
  holdfast consume orders --group billing --from-beginning
  holdfast consume orders --group billing --assignor cooperative-sticky
  holdfast consume jobs --share workers --max-messages 1`,
    )
    .action(run);
}

async function run(topic: string, options: ConsumeOptions): Promise<void> {
  const partitions = options.partition;
  const filter = filterOf(options);
  checkCombinations(options);
  const readers = {
    key: await readerFor("key", options.keyFormat),
    value: await readerFor("value", options.valueFormat),
  };
  // The formats that `produce` also has are printed in place of the key, so that it can read them back.
  const keyFormat = KEY_FORMATS.find((each) => each === options.keyFormat) ?? "text";
  await withAdmin(
    options,
    async (admin) => {
      let remaining = options.maxMessages ?? Number.POSITIVE_INFINITY;
      const decoder = withReaders(
        options.raw ? null : await decoderFor(options),
        readers,
        keyFormat === "text" ? ["key", "value"] : ["value"],
      );
      // A share group accepts a record only if it was printed without an error.
      const print = recordPrinter({ ...options, keyFormat }, decoder, options.share === undefined);
      const show = (record: ReadRecord): boolean => {
        print(record);
        return --remaining > 0;
      };
      const [{ ReplicaReads }, { openTransactionNote }] = await Promise.all([
        import("../../admin/records/replica-reads.ts"),
        import("../../admin/search/search-records.ts"),
      ]);
      const gaps = new GapNotes(admin, topic);
      const output: Output = {
        show,
        onGap: (...gap) => gaps.add(...gap),
        onHeldBack: (partition, offset) => note(openTransactionNote(topic, partition, offset)),
        prepare: decoder?.prepare,
      };
      const chosen = partitions.length === 0 ? null : partitions;
      const source = new ReplicaReads(admin, topic, { partitions: chosen, waits: true, onNote: note });
      await checkBounds(admin, source, topic, options);
      let isDecided = true;
      if (hasFilter(filter)) isDecided = await readMatches(source, topic, options, { filter, decoder }, output);
      else if (options.last !== undefined) await readNewest(source, topic, options, options.last, output);
      else if (options.group !== undefined) await readAsGroup(admin, options.group, topic, options, output);
      else if (options.share !== undefined) await readShared(admin, options.share, topic, options, output);
      else await read(source, topic, partitions, options, output);
      if ((await gaps.flush()) || !isDecided || source.incomplete.length > 0) endIncomplete(options);
    },
    [onTopic("read", topic)],
  );
}

/** Rejects partitions and offsets that the topic lacks, and reports the open transactions at which the read will end. */
async function checkBounds(admin: Admin, source: ReplicaReads, topic: string, options: ConsumeOptions): Promise<void> {
  const { partition: partitions, offset, group, share, isolation } = options;
  const { requireOffset, requirePartitions, settledTransactionNotes } = await import("../consume-bounds.ts");
  if (partitions.length > 0) await requirePartitions(admin, topic, partitions);
  if (offset !== undefined) await requireOffset(source, topic, partitions[0], offset);
  if (isolation !== "read_committed" || share !== undefined || follows(options)) return;
  const chosen = partitions.length === 0 ? null : partitions;
  for (const line of await settledTransactionNotes(admin, group === undefined ? source : admin, topic, chosen))
    note(`${line} --isolation read_uncommitted shows them.`);
}

/** Returns whether the command waits for new records. */
function follows({ follow, fromBeginning, offset, last, since, until }: ConsumeOptions): boolean {
  return follow === true || (fromBeginning ?? offset ?? last ?? since ?? until) === undefined;
}

async function decoderFor(options: ConsumeOptions): Promise<RecordDecoder | null> {
  const access = await (await import("../which-registry.ts")).patientRegistry(options);
  if (access === undefined) return null;
  const { json, keySeparator, key, contains, where = [] } = options;
  const searchesKeys = (key ?? contains) !== undefined || where.some((each) => each.includes("key"));
  const usesKeys = options.keyFormat === "text" && (json || keySeparator !== undefined || searchesKeys);
  let isReported = false;
  return new RecordDecoder(access, {
    parts: (["key", "value"] as const).filter((part) => (part === "key" ? usesKeys : options.valueFormat === "text")),
    whenUnavailable: {
      patienceMs: REGISTRY_PATIENCE_MS,
      advice: "To print the bytes without the registry, use --raw.",
    },
    onProblem(problem) {
      if (!isReported) note(`Data that cannot be decoded is printed as it is. ${problem}`);
      isReported = true;
    },
    onDoubt(doubt, evidence) {
      // See docs/decisions/0063-number-messages-as-protoc-does.md.
      if (evidence !== undefined) note(`${doubt} ${evidence} Other records may be shown as the wrong message too.`);
      else if (process.stderr.isTTY) note(`${doubt} Later records may be ambiguous too.`);
    },
  });
}

const parsePartition = wholeNumber("--partition", 0, 1_000_000);

function checkCombinations(options: ConsumeOptions): void {
  const { offset, group, share, fromBeginning, assignor, last, partition: partitions } = options;
  let problem = "";
  if (offset !== undefined && partitions.length !== 1) problem = "--offset needs exactly one --partition.";
  else if (offset !== undefined && fromBeginning) problem = "--offset and --from-beginning cannot be combined.";
  else if (group !== undefined && (offset !== undefined || partitions.length > 0))
    problem = "--group cannot be combined with --partition or --offset, because the group has its own offsets.";
  else if (group === undefined && assignor.length > 0) problem = "--assignor needs --group.";
  else if (last !== undefined && (offset !== undefined || fromBeginning || group !== undefined))
    problem = "--last cannot be combined with --offset, --from-beginning or --group.";
  else if (share !== undefined && ([offset, group, last].some((each) => each !== undefined) || partitions.length > 0))
    problem = "--share cannot be combined with --group, --partition, --offset or --last.";
  else if ((group ?? share) !== undefined && hasFilter(options))
    problem = "Filters cannot be combined with --group or --share, because the group would lose the other records.";
  else if (options.until !== undefined && options.follow) problem = "--until and --follow cannot be combined.";
  if (problem !== "") throw new Failure(problem, "", ExitCode.usage);
}

async function read(
  admin: RecordSource,
  topic: string,
  partitions: readonly number[],
  options: ConsumeOptions,
  { show, ...callbacks }: Output,
): Promise<void> {
  const { offset, fromBeginning, follow, isolation } = options;
  const [{ RecordReader }, { recordPorts }] = await Promise.all([
    import("../../admin/records/record-reader.ts"),
    import("../../admin/client/record-ports.ts"),
  ]);
  if (!fromBeginning && !follow && offset === undefined && process.stderr.isTTY)
    note("Waiting for new records. To read the existing ones, add --from-beginning.");
  const reader = new RecordReader(admin, topic, await recordPorts(), {
    partitions: partitions.length === 0 ? null : partitions,
    fromBeginning: fromBeginning === true,
    follow: follows(options),
    isolation,
    ...callbacks,
    onStorageError: note,
    ...(offset === undefined ? {} : { from: new Map([[partitions[0], offset]]) }),
  });
  if (offset === undefined || options.maxMessages !== 1 || follow) return reader.read(show);
  // The user wants the record at this offset, and could mistake a later one for it.
  let isFound = false;
  await reader.read((record) => {
    isFound = record.offset === offset;
    return isFound && show(record);
  });
  if (isFound) return;
  const isCommitted = isolation === "read_committed";
  throw new Failure(
    `${topic}-${partitions[0]} has no ${isCommitted ? "committed " : ""}record at offset ${offset}.`,
    `For the next record, add --follow.${isCommitted ? " For an aborted or open one, use --isolation read_uncommitted." : ""}`,
  );
}

async function readMatches(
  admin: RecordSource,
  topic: string,
  { partition, offset, fromBeginning, since, until, last, follow, isolation }: ConsumeOptions,
  search: Pick<MatchOptions, "filter" | "decoder">,
  { show, onGap, onHeldBack }: Output,
): Promise<boolean> {
  const { consumeMatches } = await import("../consume-matches.ts");
  const existing = last ?? (fromBeginning || (offset ?? since ?? until) !== undefined ? "all" : "none");
  const range = {
    partitions: partition.length === 0 ? null : partition,
    from: offset === undefined ? undefined : new Map([[partition[0], offset]]),
    follow: follow === true || existing === "none",
  };
  const callbacks = { onGap, onHeldBack, onStorageError: note };
  return consumeMatches(admin, topic, { ...search, ...range, existing, isolation, ...callbacks }, show);
}

/** Reads the newest records and, with --follow, all later ones. */
async function readNewest(
  admin: RecordSource,
  topic: string,
  { partition, follow, isolation }: ConsumeOptions,
  count: number,
  { show, ...callbacks }: Output,
): Promise<void> {
  const [{ newestRecords }, { RecordReader }, { recordPorts }] = await Promise.all([
    import("../../admin/records/newest-records.ts"),
    import("../../admin/records/record-reader.ts"),
    import("../../admin/client/record-ports.ts"),
  ]);
  const ports = await recordPorts();
  const partitions = partition.length === 0 ? null : partition;
  const { records, next } = await newestRecords(admin, topic, ports, { partitions, count, isolation });
  for (const record of records) {
    await callbacks.prepare?.(record);
    if (!show(record)) return;
  }
  if (follow !== true) return;
  const range = { partitions, fromBeginning: false, follow: true, from: next };
  const reader = new RecordReader(admin, topic, ports, { ...range, isolation, ...callbacks, onStorageError: note });
  await reader.read(show);
}

async function readAsGroup(
  admin: Admin,
  group: string,
  topic: string,
  { fromBeginning, follow, assignor, isolation }: ConsumeOptions,
  { show, onGap, onHeldBack, prepare }: Output,
): Promise<void> {
  const [{ GroupReader }, { recordPorts }, { requireTopicRight }] = await Promise.all([
    import("../../admin/groups/group-reader.ts"),
    import("../../admin/client/record-ports.ts"),
    import("../../admin/access/topic-rights.ts"),
  ]);
  // A member that may not read would take partitions from the others until its session timed out.
  await requireTopicRight(admin, "read", topic);
  let failure: unknown;
  // A clean stop commits the offsets of the records that were printed before the registry failed.
  const stopWith = (error: unknown): void => {
    failure = error;
    reader.stop();
  };
  const reader: InstanceType<typeof GroupReader> = new GroupReader(admin, group, topic, await recordPorts(), {
    fromBeginning: fromBeginning === true,
    follow: follow === true || fromBeginning !== true,
    assignors: assignor.length === 0 ? ASSIGNORS : assignor,
    isolation,
    onGap,
    onHeldBack,
    onStorageError: note,
    prepare: (record) => prepare?.(record)?.catch(stopWith) ?? null,
  });
  // On Ctrl-C, the reader commits the offsets of printed records and leaves the group. Otherwise,
  // its partitions would not be reassigned until the session timed out.
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => reader.stop());
  await reader.read(show).catch(async (error: unknown) => {
    if (error instanceof Failure && !(error instanceof NoResponseFailure)) await rejectShareGroup(admin, group);
    throw error;
  });
  if (failure !== undefined) throw failure;
}

/** A share group rejects other members as if their assignors did not fit. */
async function rejectShareGroup(admin: Admin, group: string): Promise<void> {
  const { describeGroupWithoutLags } = await import("../../admin/groups/group-description.ts");
  const found = await describeGroupWithoutLags(admin, group).catch((error: unknown) => {
    if (!(error instanceof Failure)) throw error;
  });
  if (found?.isShareGroup) throw new Failure(`Group ${group} is a share group.`, "Use --share instead of --group.");
}

async function readShared(
  admin: Admin,
  group: string,
  topic: string,
  { fromBeginning = false, follow = false, maxMessages = Number.POSITIVE_INFINITY, isolation }: ConsumeOptions,
  { show, prepare }: Output,
): Promise<void> {
  const [{ ShareReader }, { recordPorts }, { requireTopicRight }, { randomUUID }] = await Promise.all([
    import("../../admin/groups/share-reader.ts"),
    import("../../admin/client/record-ports.ts"),
    import("../../admin/access/topic-rights.ts"),
    import("node:crypto"),
  ]);
  await requireTopicRight(admin, "read", topic);
  const reader = new ShareReader(admin, group, topic, await recordPorts(), {
    memberId: randomUUID(),
    fromBeginning,
    follow: follow || !fromBeginning,
    maxRecords: maxMessages,
    isolation,
    prepare,
    onWaiting: () => note("Waiting for unfinished records, which other members or an open transaction hold."),
  });
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => reader.stop());
  stopOnClosedPipe(() => reader.stop());
  await reader.read((record) => {
    show(record);
    return process.stdout.errored === null;
  });
  if (reader.released > 0) {
    const what = counted(reader.released, "record");
    note(`Released ${what} without printing, which counts as a delivery. Use --max-messages to take fewer.`);
  }
}

function addAssignor(value: string, before: Assignor[]): Assignor[] {
  const known = ASSIGNORS.find((each) => each === value);
  if (known === undefined)
    throw new Failure(`Invalid --assignor: ${value}. Use one of ${ASSIGNORS.join(", ")}.`, "", ExitCode.usage);
  return [...before, known];
}
