import { Command, Option } from "commander";
import { PARTITIONER_NAMES, type Partitioner } from "../../admin/records/partitioners.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { CellOptions } from "../input/csv-fields.ts";
import { DECIMAL_MARKS } from "../input/csv-numbers.ts";
import { DATE_SYSTEMS } from "../input/csv-serials.ts";
import { DATE_ORDERS } from "../input/csv-times.ts";
import type { InputFormat } from "../input/input-encoding.ts";
import { KEY_FORMATS, type KeyFormat } from "../input/number-keys.ts";
import {
  assignment,
  each,
  encodingName,
  nonEmpty,
  schemaRegistryOption,
  separator,
  topicName,
  wholeNumber,
} from "../options.ts";
import type { RegistryChoice } from "../which-registry.ts";
import { addCommonOptions, type CommonOptions } from "../with-admin.ts";

export interface ProduceOptions extends CommonOptions, RegistryChoice, CellOptions {
  readonly schema?: string;
  readonly keySchema?: string;
  readonly key?: string;
  readonly keySeparator?: string;
  readonly separator?: string;
  readonly skipColumn: string[];
  readonly skipField: string[];
  readonly headerLine?: number;
  readonly newTimestamps?: boolean;
  readonly acceptExpiry?: boolean;
  readonly partitioner?: Partitioner;
  readonly encoding?: string;
  readonly header: string[];
  readonly partition?: number;
  readonly keepPartitions?: boolean;
  readonly tombstone?: boolean;
  readonly compression: keyof typeof CODECS;
  readonly input: InputFormat;
  /** Whether the user gave --input, and so has confirmed that unusual text is meant as lines. */
  readonly isInputChosen: boolean;
  readonly keyFormat: KeyFormat;
  readonly acks: keyof typeof ACKS;
  readonly transactionalId?: string;
  readonly dryRun?: boolean;
}

export const CODECS = { none: 0, gzip: 1, snappy: 2, lz4: 3, zstd: 4 } as const;
export const ACKS = { "0": 0, "1": 1, all: -1 } as const;

export function define(): Command {
  return addCommonOptions(
    new Command("produce")
      .description("send a record for each line, table row or JSON value from standard input")
      .argument("<topic>", "name of the topic", topicName)
      .argument("[value...]", "values to send instead of reading standard input"),
  )
    .addOption(
      new Option(
        "--input <format>",
        "format of standard input: lines of text, JSON records, plain JSON values, or a CSV table",
      )
        .choices(["text", "json", "json-values", "csv"])
        .default("text"),
    )
    .option("--key <key>", "key of every record; with --input csv, the name of the column with the keys")
    .option(
      "--key-separator <text>",
      "text between key and value in each line; \\t is a tab",
      separator("--key-separator"),
    )
    .option(
      "--separator <text>",
      "text between the columns of --input csv; \\t is a tab (default: detected)",
      separator("--separator"),
    )
    .option(
      "--skip-column <name>",
      "leave this column of --input csv out of the values, by name or else by number; repeatable",
      each(nonEmpty("--skip-column")),
      [],
    )
    .option(
      "--header-line <number>",
      "line of the header in --input csv; the lines above it are left out (default: detected)",
      wholeNumber("--header-line", 1, 1_000_000),
    )
    .option(
      "--skip-field <name>",
      "leave out this unknown field of the records in --input json; repeatable",
      each(nonEmpty("--skip-field")),
      [],
    )
    .option("--new-timestamps", "with --input json, use the current time instead of the records' timestamps")
    .option("--accept-expiry", "with --input json, also send records that are older than the topic's retention")
    .addOption(
      new Option("--decimal-mark <mark>", "decimal mark of a table with --schema (default: detected)").choices(
        DECIMAL_MARKS,
      ),
    )
    .addOption(
      new Option("--date-order <order>", "order of day and month in a table with --schema (default: detected)").choices(
        DATE_ORDERS,
      ),
    )
    .addOption(
      new Option(
        "--date-system <year>",
        "what numbers in the date columns of a table with --schema count from; spreadsheets use 1900",
      ).choices(DATE_SYSTEMS),
    )
    .option(
      "--time-zone <name>",
      "time zone of times without one in a table with --schema, such as UTC or Europe/Berlin",
      timeZoneName,
    )
    .option(
      "--encoding <name>",
      "encoding of standard input, such as windows-1252 or shift_jis, unless it has a byte order mark (default: utf-8)",
      encodingName("--encoding"),
    )
    .addOption(
      new Option("--key-format <format>", "type of the keys; int and long as Java's serializers write them")
        .choices(KEY_FORMATS)
        .default("text"),
    )
    .addOption(
      new Option("--acks <replicas>", "which replicas must have a record before it is acknowledged")
        .choices(Object.keys(ACKS))
        .default("all"),
    )
    .option("--header <name=value>", "add a header to every record; repeatable", each(assignment("--header")), [])
    .option(
      "--partition <number>",
      "send to this partition (default: chosen by the key)",
      wholeNumber("--partition", 0, 1_000_000),
    )
    .addOption(
      new Option(
        "--partitioner <hash>",
        "hash the keys as Java, librdkafka or sarama does (default: as the topic's records show)",
      ).choices(PARTITIONER_NAMES),
    )
    .option("--keep-partitions", "with --input json, send each record to the partition that it names")
    .option("--tombstone", "send --key without a value, which deletes the key from a compacted topic")
    .option(
      "--transactional-id <id>",
      "send everything in one transaction: committed at the end, aborted if the input is invalid or the command is stopped",
      nonEmpty("--transactional-id"),
    )
    .addOption(new Option("--compression <codec>").choices(Object.keys(CODECS)).default("none"))
    .option(
      "--schema <subject>",
      "encode the values, which are JSON, with this schema: SUBJECT[@VERSION][#MESSAGE]",
      nonEmpty("--schema"),
    )
    .option("--key-schema <subject>", "encode the keys in the same way", nonEmpty("--key-schema"))
    .addOption(schemaRegistryOption())
    .option("--dry-run", "print the records as JSON lines without sending them")
    .addHelpText(
      "after",
      `
Text: each line is a value, and its bytes stay unchanged. Lines end with LF or CR LF. Blank lines at the end are ignored.
Input that looks like indented JSON, a binary file or lines that end with CR is sent only with an explicit --input text.
JSON: objects with "value" and optionally "key", "headers" and "timestamp", one after the other or in one array. \`consume --json\`, \`kcat -J\`
and the console's export write them. Keys, values and headers that are not strings become JSON text.
JSON values: each value, or each item of an array, is the value of a record. It may be indented. With --schema, text is read in this way too.
CSV: each row becomes a JSON object with the names from the header. Its values are strings or, with --schema, have the types of the fields.
The separator and a title above the header are recognized.
Encoding: input with --encoding or a UTF-16 byte order mark is converted to UTF-8. Other JSON and CSV must be UTF-8.
Keys: a record goes to the partition that has its key, whichever client wrote the topic. That needs Read on the topic.
A file (< FILE) is checked before its first record is sent.
--json prints {"topic","partition","offset","records"} for each batch. With --acks 0, offset is null.

Examples:
  holdfast produce orders "first" "second"
  echo 'alice:{"n":1}' | holdfast produce orders --key-separator : --header source=shell
  holdfast produce customers --input csv --key id --dry-run < customers.csv
  holdfast consume orders --from-beginning --json | holdfast produce copy --input json
  holdfast produce orders --schema orders-value '{"id":1}'
  holdfast produce prices --key EURUSD --tombstone
  holdfast produce payments --transactional-id billing < payments.txt`,
    )
    .action(async (topic: string, values: string[], given: ProduceOptions, command: Command) => {
      const options = { ...given, isInputChosen: command.getOptionValueSource("input") !== "default" };
      checkCombinations(values, options);
      const { produce } = await import("../input/produce-run.ts");
      await produce(topic, values, options);
    });
}

function timeZoneName(timeZone: string): string {
  try {
    return new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone;
  } catch {
    throw new Failure(`Unknown --time-zone: ${timeZone}. Use a name such as UTC or Europe/Berlin.`, "", ExitCode.usage);
  }
}

function checkCombinations(values: readonly string[], options: ProduceOptions): void {
  const { input, tombstone, acks } = options;
  const hasInlineRecords = values.length > 0 || tombstone === true;
  let problem = "";
  if (tombstone && (options.key === undefined || values.length > 0)) problem = "--tombstone needs --key and no value.";
  else if (options.keepPartitions && (input !== "json" || options.partition !== undefined))
    problem = "--keep-partitions needs --input json, and cannot be combined with --partition.";
  else if (options.partitioner !== undefined && (options.keepPartitions || options.partition !== undefined))
    problem = "--partitioner cannot be combined with --partition or --keep-partitions.";
  else if ((options.skipField.length > 0 || options.newTimestamps || options.acceptExpiry) && input !== "json")
    problem = "--skip-field, --new-timestamps and --accept-expiry need --input json.";
  else if (options.headerLine !== undefined && input !== "csv") problem = "--header-line needs --input csv.";
  else if (input === "text" && options.key !== undefined && options.keySeparator !== undefined)
    problem = "--key and --key-separator cannot be combined, because each sets the key.";
  else if (options.transactionalId !== undefined && acks !== "all")
    problem = `--transactional-id needs --acks all, not ${acks}.`;
  else if (options.keySchema !== undefined && options.keyFormat !== "text")
    problem = "--key-schema and --key-format cannot be combined.";
  else if (input !== "text" && hasInlineRecords)
    problem = `--input ${input} reads standard input, so it cannot be combined with values or --tombstone.`;
  else if (options.encoding !== undefined && hasInlineRecords)
    problem = "--encoding applies to standard input, so it cannot be combined with values or --tombstone.";
  else if (options.separator !== undefined && input !== "csv")
    problem = "--separator applies to the columns of --input csv. For key and value in a line, use --key-separator.";
  else if (options.skipColumn.length > 0 && input !== "csv") problem = "--skip-column needs --input csv.";
  else if ((options.decimalMark ?? options.dateOrder ?? options.timeZone) && (input !== "csv" || !options.schema))
    problem = "--decimal-mark, --date-order and --time-zone need --input csv and --schema.";
  else if (options.dateSystem !== undefined && (input !== "csv" || !options.schema))
    problem = "--date-system needs --input csv and --schema.";
  else if (input === "json-values" && options.keySeparator !== undefined)
    problem = "--input json-values and --key-separator cannot be combined.";
  else if (input === "csv" && options.keySeparator !== undefined)
    problem = "--input csv reads the keys from a column, so use --key COLUMN instead of --key-separator.";
  else if (input === "json") {
    const hasKeyOption = [options.key, options.keySeparator].some((value) => value !== undefined);
    if (hasKeyOption || options.header.length > 0 || options.keyFormat !== "text")
      problem =
        "--input json reads keys and headers from each record, so it cannot be combined with --key, --key-separator, --key-format or --header.";
  }
  if (problem !== "") throw new Failure(problem, "", ExitCode.usage);
}
