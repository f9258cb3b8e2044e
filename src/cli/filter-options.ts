import type { Command } from "commander";
import { parseCondition } from "../admin/search/condition.ts";
import type { RecordFilter } from "../admin/search/record-filter.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import { wallMs } from "../runtime/time/real-time.ts";
import { parseDuration } from "./commands/time.ts";
import { formatTime, timeParser } from "./instant.ts";
import { each, nonEmpty } from "./options.ts";

/** Adds the options that make up a `RecordFilter`. */
export function addFilterOptions(command: Command): Command {
  return command
    .option(
      "--contains <text>",
      "only records with this text in the key, the value or a header, ignoring case",
      nonEmpty("--contains"),
    )
    .option("--key <key>", "only records with this key")
    .option("--header <name[=value]>", "only records with this header; repeatable", each(nonEmpty("--header")), [])
    .option(
      "--where <condition>",
      "only records that meet a condition, such as 'json.total > 100'; repeatable",
      each(nonEmpty("--where")),
      [],
    )
    .option("--since <time>", "only records at or after a time (2026-01-31T12:00) or an age (2h)", timeOrAge("--since"))
    .option("--until <time>", "only records before a time or an age", timeOrAge("--until"));
}

/** Returns the filter in a command's options. Throws a `Failure` if it is invalid. */
export function filterOf({ contains, key, header, where, since, until }: RecordFilter): RecordFilter {
  if (since !== undefined && until !== undefined && since >= until)
    throw new Failure(`--since ${formatTime(since)} must be before --until ${formatTime(until)}.`, "", ExitCode.usage);
  const filter = { contains, key, header, where, since, until };
  for (const each of where ?? []) parseCondition(each);
  return filter;
}

function timeOrAge(option: string): (text: string) => number {
  const parseTime = timeParser(option, "Use the form 2026-01-31T12:00:00Z, or an age such as 90s, 15m, 2h or 7d.");
  return (text) => (/^(\d+[dhms])+$/.test(text) ? wallMs() - parseDuration(text) : parseTime(text));
}
