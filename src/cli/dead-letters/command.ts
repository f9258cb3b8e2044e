import { Command, Option } from "commander";
import { HEADER_ROLES } from "../../admin/dead-letters/formats.ts";
import { ledgerTopic, MAX_PREFIX_CHARS } from "../../admin/dead-letters/ledger-names.ts";
import { CONTENT_SOURCES, type LetterPlace, parsePlace } from "../../admin/dead-letters/reports.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { addFilterOptions } from "../filter-options.ts";
import { each, formatOption, nonEmpty, schemaRegistryOption, topicName, topicNameIn, wholeNumber } from "../options.ts";
import { print } from "../output/output.ts";
import { addCommonOptions } from "../with-admin.ts";
import type { ResendCommandOptions, SelectionOptions, ShowOptions } from "./actions.ts";

export function define(): Command {
  const dlq = new Command("dlq").description("group dead letters by error, and send them back to their origin");
  const actions = () => import("./actions.ts");
  addSelection(dlq.command("list"))
    .description("count the dead letters by error")
    .addHelpText("after", "\nExample:\n  holdfast dlq list orders-dlt")
    .action(async (topic: string, options: SelectionOptions) => (await actions()).list(topic, options));
  addSelection(dlq.command("show"))
    .description("print each dead letter with its origin and error; with --record, also its stack trace")
    .option("--max-messages <count>", "stop after this many", wholeNumber("--max-messages", 1, 2 ** 31 - 1))
    .addHelpText("after", "\nExample:\n  holdfast dlq show orders-dlt --error timeout")
    .action(async (topic: string, options: ShowOptions) => (await actions()).show(topic, options));
  addSelection(dlq.command("resend"))
    .description("send dead letters to their origin, each only once; repeat it to continue after an interruption")
    .option("--all", "every dead letter; required without a filter")
    .option("--dry-run", "print what would be sent where, and where its bytes come from")
    .option("--to <topic>", "send to this topic instead of the origin", topicNameIn("--to"))
    .option("--failed-again", "include records that were resent before and failed again")
    .option("--force", "send the dead letters in --record even if they were sent before")
    .option("--overwrite", "send to a compacted topic even if the key has changed since")
    .option("--allow-new-readers", "send even if users who may not read the records can read --to or the ledger")
    .option("--ledger-prefix <prefix>", "begin the name of a new ledger with this", ledgerPrefix)
    .addOption(
      new Option("--value <text>", "corrected value for one --record; JSON if it has a schema").conflicts("valueFile"),
    )
    .option("--value-file <file>", "the same, from a file", nonEmpty("--value-file"))
    .option(
      "--schema <subject>",
      "encode the correction with another schema: SUBJECT[@VERSION][#MESSAGE]",
      nonEmpty("--schema"),
    )
    .addOption(new Option("--raw", "send the correction byte for byte, without a schema").conflicts("schema"))
    .addHelpText(
      "after",
      `
A topic with "holdfast-resent-" in its name, the ledger, records which dead letters were sent.
The exit code is 1 if some cannot be sent, or if the filter cannot tell whether they match.

Examples:
  holdfast dlq resend orders-dlt --error timeout --dry-run
  holdfast dlq resend orders-dlt --record 0@17 --value '{"total": 12}'`,
    )
    .action(async (topic: string, options: ResendCommandOptions) => (await actions()).resend(topic, options));
  dlq
    .command("ledger-name")
    .description("print the name that a new ledger gets, to create it or to grant rights on it")
    .argument("<topic>", "the dead-letter topic", topicName)
    .option("--ledger-prefix <prefix>", "begin the name with this", ledgerPrefix)
    .addHelpText("after", "\nExample:\n  holdfast dlq ledger-name orders-dlt")
    .action((topic: string, options: { ledgerPrefix?: string }) => print(ledgerTopic(topic, options.ledgerPrefix)));
  return dlq;
}

function addSelection(command: Command): Command {
  addCommonOptions(command)
    .addOption(schemaRegistryOption())
    .argument("<topic>", "the dead-letter topic", topicName)
    .option("--error <text>", "only with this text in the exception or its cause, ignoring case", nonEmpty("--error"))
    .option("--error-group <name>", "only this error, exactly as `dlq list` prints it", nonEmpty("--error-group"))
    .option("--record <partition@offset>", "only this dead letter; repeatable", each(place), [])
    .option(
      "--dlq-header <role=name>",
      `your own header for one of ${HEADER_ROLES.join(", ")}; repeatable`,
      each(nonEmpty("--dlq-header")),
      [],
    )
    .addOption(
      new Option("--content <source>", "take the records from here; default: the origin while it has them").choices(
        CONTENT_SOURCES,
      ),
    );
  return addFilterOptions(command);
}

function place(text: string): LetterPlace {
  const parsed = parsePlace(text);
  if (parsed !== null) return parsed;
  const advice = "Use PARTITION@OFFSET, such as 0@17.";
  throw new Failure(`${formatOption("--record", text)}: invalid record.`, advice, ExitCode.usage);
}

function ledgerPrefix(text: string): string {
  if (/^[\w.-]+$/.test(text) && text.length <= MAX_PREFIX_CHARS) return text;
  const advice = `Use up to ${MAX_PREFIX_CHARS} letters, digits, dots, underscores and hyphens.`;
  throw new Failure(`${formatOption("--ledger-prefix", text)}: invalid prefix.`, advice, ExitCode.usage);
}
