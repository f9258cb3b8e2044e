import { exec } from "node:child_process";
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { decodeTextFile } from "../../core/config/file-text.js";
import { invalidValue } from "../../embedded/options.js";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.js";
import { awakeMs } from "../../runtime/time/awake-time.js";
import { idsIn } from "../inputs/templates.js";
import type { Written } from "../ledger.js";
import type { ResolvedChaos } from "../options.js";
import type { Output } from "./output.js";

const FILE_INTERVAL_MS = 100;
const QUERY_INTERVAL_MS = 500;
const MAX_CHECK_BYTES = 64 * 1024 * 1024;

/** Returns the output of a program that writes a file, or a store that a command or function queries. */
export function polledOutput(options: ResolvedChaos): Output {
  const { outputFile, check, output, cwd = "" } = options;
  if (outputFile !== undefined) return poll(outputFile, FILE_INTERVAL_MS, 0, () => readLines(resolve(cwd, outputFile)));
  // A query may return its rows in any order.
  return poll("the store", QUERY_INTERVAL_MS, null, async () => {
    const lines = typeof output === "function" ? await output() : await runCheck(check as string, options);
    if (!Array.isArray(lines)) throw invalidValue("The result of `output`", lines, "an array of strings");
    return lines.map(String);
  });
}

function poll(label: string, intervalMs: number, partition: 0 | null, read: () => Promise<string[]>): Output {
  let written: readonly Written[] = [];
  let dueMs = 0;
  return {
    label,
    async read(isFresh) {
      if (!isFresh && awakeMs() < dueMs) return written;
      written = (await read()).filter(Boolean).map((line) => ({ ids: idsIn(line), key: null, partition }));
      dueMs = awakeMs() + intervalMs;
      return written;
    },
  };
}

async function readLines(path: string): Promise<string[]> {
  try {
    return decodeTextFile(await readFile(path)).split("\n");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw new Failure(`The output file ${path} cannot be read: ${messageOf(error)}.`, "", ExitCode.usage);
  }
}

function runCheck(command: string, { cwd, env, signal, patienceMs, nameOf }: ResolvedChaos): Promise<string[]> {
  const settings = { cwd, env: { ...process.env, ...env }, signal, timeout: patienceMs, maxBuffer: MAX_CHECK_BYTES };
  return new Promise((resolve, reject) => {
    exec(command, settings, (error, stdout, stderr) => {
      if (error === null) return resolve(stdout.split("\n"));
      if (signal?.aborted) return reject(signal.reason);
      const end = error.killed ? `did not end within ${patienceMs / 1000} s` : `failed with code ${error.code}`;
      const advice = "It must succeed even before the program has stored anything.";
      reject(new Failure(`${nameOf("check")} ${end}: ${stderr.trim().slice(-500) || command}`, advice, ExitCode.usage));
    }).stdin?.end();
  });
}
