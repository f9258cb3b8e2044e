import { writeFile } from "node:fs/promises";
import { constants } from "node:os";
import { dirname } from "node:path";
import type { Option } from "commander";
import type { ChaosOptions } from "../../chaos/options.ts";
import type { ChaosReport, ScenarioName } from "../../chaos/report.ts";
import { chaos } from "../../chaos/run.ts";
import { HoldfastError } from "../../embedded/error.ts";
import { modesAt } from "../../runtime/disk/file-modes.ts";
import { makeDirectories } from "../../runtime/disk/make-directories.ts";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { withCommandPrefix } from "../invocation.ts";
import { StopSignals } from "../launch/stop-signals.ts";
import { note, print, printJson } from "../output/output.ts";
import { junitXml } from "./junit.ts";
import { OPTIONS_FILE, readOptionsFile } from "./options-file.ts";
import { reportText } from "./report-text.ts";

export interface ChaosFlags extends Omit<ChaosOptions, "command"> {
  readonly command?: readonly string[];
  readonly options?: string;
  readonly seed?: string;
  readonly patience?: number;
  readonly outage?: number;
  readonly showOutput?: boolean;
  readonly junit?: string;
  readonly json?: boolean;
}

/** The flags whose names are not those of their options. */
const FLAGS: Partial<Record<keyof ChaosOptions, string>> = {
  command: "The command",
  seedFile: "--seed",
  patienceMs: "--patience",
  outageMs: "--outage",
};
/** The options that are arrays even if they have one item. */
const LISTS = ["command", "only", "skip"];

export async function runChaos(words: readonly string[], typed: ChaosFlags, known: readonly Option[]): Promise<void> {
  const given = withoutEmpty({ ...typed, command: words });
  const stored = withoutEmpty(await readOptionsFile(given.options, known));
  // A scenario that the command line asks for runs even if the file skips it.
  const flags: ChaosFlags = { ...stored, ...(given.only && { skip: undefined }), ...given };
  const { command, options: _, seed, patience, outage, showOutput, junit, json, ...named } = flags;
  if (command === undefined)
    throw new Failure(
      "The program to test is missing.",
      `Give its command after --, or as "command" in ${OPTIONS_FILE}.`,
      ExitCode.usage,
    );
  const options = { ...named, seedFile: seed, patienceMs: patience, outageMs: outage };
  // A path that cannot be written must fail before the run, and an older report must not survive it.
  if (junit !== undefined) await writeReport(junit, "");
  const stop = new StopSignals();
  // The guardian ends the program.
  stop.onSecondRequest = () => process.exit(128 + constants.signals.SIGINT);
  let report: ChaosReport | undefined;
  try {
    report = await chaos(
      {
        ...options,
        command,
        signal: stop.cancel,
        onProgress: ({ name, index, total, path }) => note(`[${index}/${total}] ${name}${path ? `: ${path}` : ""}`),
        onProgramOutput: showOutput ? (line) => note(`  | ${line}`) : undefined,
      },
      flagOf,
      (partial) => {
        report = partial;
      },
      () => note("Running the same records again without faults, to compare the states"),
    );
  } catch (error) {
    if (!stop.requested) throw error instanceof HoldfastError ? asFailure(error) : error;
    process.exitCode = 128 + constants.signals[await stop.first];
  } finally {
    stop.close();
  }
  if (report === undefined) return;
  const repeat = (name: ScenarioName): string => repeatCommand(name, given);
  if (junit !== undefined) await writeReport(junit, junitXml(report, repeat));
  if (json) printJson(report);
  else print(reportText(report, repeat));
  if (process.exitCode !== undefined) return;
  if (report.scenarios.some(({ status }) => status === "failed")) process.exitCode = ExitCode.failure;
  else if (!report.ok) process.exitCode = ExitCode.notReady;
}

/** Removes the repeatable flags that were not given, and unwraps those of the options that got a single value. */
function withoutEmpty(flags: object): ChaosFlags {
  const entries = Object.entries(flags).filter(([, value]) => value !== undefined && value.length !== 0);
  return Object.fromEntries(
    entries.map(([name, value]) => [
      name,
      LISTS.includes(name) || !Array.isArray(value) || value.length > 1 ? value : value[0],
    ]),
  );
}

function flagOf(option: string): string {
  return FLAGS[option as keyof ChaosOptions] ?? `--${option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
}

function asFailure({ code, message }: HoldfastError): Failure {
  return new Failure(message, "", code.startsWith("INVALID_") ? ExitCode.usage : ExitCode.notReady);
}

/** Returns the command line that runs one scenario again. */
function repeatCommand(name: ScenarioName, given: ChaosFlags): string {
  const { command, only, skip, showOutput, junit, json, patience, outage, ...flags } = given;
  const times = { patience: patience && `${patience / 1000}s`, outage: outage && `${outage / 1000}s` };
  const words = Object.entries({ ...flags, ...times }).flatMap(([option, values]) =>
    [values ?? []].flat().flatMap((value) => (value === true ? [flagOf(option)] : [flagOf(option), String(value)])),
  );
  const quoted = ["--only", name, ...words, ...(command === undefined ? [] : ["--", ...command])].map((word) =>
    /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`,
  );
  return `${withCommandPrefix(" holdfast ").trim()} chaos ${quoted.join(" ")}`;
}

async function writeReport(path: string, text: string): Promise<void> {
  try {
    makeDirectories(dirname(path));
    await writeFile(path, text, { mode: modesAt(path).file });
  } catch (error) {
    throw new Failure(`--junit ${path}: the file cannot be written: ${messageOf(error)}.`, "", ExitCode.usage);
  }
}
