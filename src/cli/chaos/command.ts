import { Command, Option } from "commander";
import { isTopicName, TOPIC_NAMES } from "../../admin/topics/topic-spec.ts";
import { FRAMEWORK_TITLES } from "../../chaos/options.ts";
import { SCENARIO_NAMES } from "../../chaos/report.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { jsonOption, nonEmpty, wholeNumber } from "../options.ts";
import type { ChaosFlags } from "./action.ts";

const HELP = `
Scenarios: ${SCENARIO_NAMES.join(", ")}.

Examples:
  holdfast chaos --input orders --output invoices -- python app.py
  holdfast chaos --input orders --output-file ledger.txt -- ./consumer
  holdfast chaos --input orders --dependency DATABASE_URL --check 'psql $DATABASE_URL -Atc "table invoices"' -- ./consumer
  holdfast chaos --input-http /orders --output orders -- ./service
  holdfast chaos                                  with the options in holdfast-chaos.json

The program finds the cluster in KAFKA_BROKERS, and is restarted when it exits. Without --input or --input-http, it gets one record per line on standard input, and must print the id of each record that it considers sent.

Exit codes: 0 no findings, 1 findings, 2 usage, 3 inconclusive, 4 a port is taken.`;

export function define(): Command {
  return new Command("chaos")
    .description("run a program, break one thing at a time at the worst moment, and report the records that it loses")
    .argument("[command...]", "the program to test, after --")
    .option("--options <file>", "JSON file with these options (default: holdfast-chaos.json)", nonEmpty("--options"))
    .option("--input <topic>", "topic that the program reads; repeatable", collect(topic("--input")), [])
    .option(
      "--input-http <url>",
      "send each record to this endpoint of the program; with only a path, it must listen on PORT",
      nonEmpty("--input-http"),
    )
    .option("--header <name: value>", "header of those requests; repeatable", collect(nonEmpty("--header")), [])
    .option("--output <topic>", "topic that the program writes", topic("--output"))
    .option(
      "--output-file <file>",
      "file to which the program appends a line for each record",
      nonEmpty("--output-file"),
    )
    .option(
      "--output-http [port]",
      "serve an endpoint that the program calls; its address is in HOLDFAST_OUTPUT_URL",
      wholeNumber("--output-http", 1, 65_535),
    )
    .option(
      "--check <command>",
      "shell command that prints a line for each record that the program has stored",
      nonEmpty("--check"),
    )
    .option("--aggregate", "the output is a state, such as totals: compare it with that of a run without faults")
    .option(
      "--dependency <variable=address>",
      "break this database or service on this machine, through a proxy whose address the program gets in the variable; repeatable",
      collect(nonEmpty("--dependency")),
      [],
    )
    .option(
      "--outage <time>",
      "time for which a dependency or the brokers fail (default: 10s and 20s)",
      time("--outage"),
    )
    .option(
      "--setup <command>",
      "shell command that runs first, for example to create empty tables",
      nonEmpty("--setup"),
    )
    .option("--dead-letter <topic>", "topic whose records do not count as lost", topic("--dead-letter"))
    .option(
      "--record <template>",
      'value of each record, with {{id}} or {{marker}}; repeatable, and TOPIC= limits it to one of several inputs (default: {"id":{{id}}})',
      collect(nonEmpty("--record")),
      [],
    )
    .option("--key <template>", "key of each record (default: key-{{key}})", collect(nonEmpty("--key")), [])
    .option(
      "--schema <file>",
      "encode the values with this .avsc, .proto or .json schema, or with a subject from --seed",
      collect(nonEmpty("--schema")),
      [],
    )
    .option("--key-schema <file>", "like --schema, for the keys", collect(nonEmpty("--key-schema")), [])
    .option("--seed <file>", "create the other topics and schemas in this seed file", nonEmpty("--seed"))
    .addOption(
      new Option(
        "--expect <guarantee>",
        "whether duplicates fail (default: exactly-once if the program uses transactions, aggregates, or stores its output in a dependency)",
      ).choices(["at-least-once", "exactly-once"]),
    )
    .option("--transactional-input", "fail if the program processes records of aborted transactions")
    .addOption(
      new Option(
        "--framework <name>",
        "give advice in this framework's terms (default: the one that is recognized)",
      ).choices(Object.keys(FRAMEWORK_TITLES)),
    )
    .option("--only <scenario,…>", "run only these scenarios after the baseline; repeatable", scenarios("--only"), [])
    .option("--skip <scenario,…>", "leave out these scenarios; repeatable", scenarios("--skip"), [])
    .option(
      "--patience <time>",
      "time without progress after which the program counts as stalled (default: 30s)",
      time("--patience"),
    )
    .option(
      "--port <port>",
      "first of three broker ports, for a program with a fixed address (default: any)",
      wholeNumber("--port", 1, 65_533),
    )
    .option(
      "--registry-port <port>",
      "port of the schema registry (default: any)",
      wholeNumber("--registry-port", 1, 65_535),
    )
    .option("--show-output", "show what the program prints")
    .option("--junit <file>", "also write the report as JUnit XML", nonEmpty("--junit"))
    .addOption(jsonOption())
    .passThroughOptions()
    .addHelpText("after", HELP)
    .action(async (words: string[], flags: ChaosFlags, { options }: Command) =>
      (await import("./action.ts")).runChaos(words, flags, options),
    );
}

function collect(parse: (text: string) => string): (text: string, before: readonly string[]) => string[] {
  return (text, before) => [...before, parse(text)];
}

function topic(option: string): (name: string) => string {
  return (name) => {
    if (isTopicName(name)) return name;
    throw new Failure(`Invalid ${option}: "${name}".`, `Use ${TOPIC_NAMES}.`, ExitCode.usage);
  };
}

function scenarios(option: string): (text: string, before: readonly string[]) => string[] {
  return (text, before) => {
    const names = text.split(",").map((name) => name.trim());
    if (names.every((name) => SCENARIO_NAMES.some((known) => known === name))) return [...before, ...names];
    throw new Failure(`Invalid ${option}: "${text}".`, `Use any of ${SCENARIO_NAMES.join(", ")}.`, ExitCode.usage);
  };
}

/** Returns a parser for a time such as "30s" or "2m", whose result is in ms. */
function time(option: string): (text: string) => number {
  return (text) => {
    const [, count, unit] = /^(\d+)(s|m|)$/.exec(text) ?? [];
    const seconds = Number(count) * (unit === "m" ? 60 : 1);
    if (seconds >= 1 && seconds <= 3600) return seconds * 1000;
    throw new Failure(`Invalid ${option}: "${text}".`, "Use a time from 1s to 60m.", ExitCode.usage);
  };
}
