import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { decodeLossily } from "../../core/config/file-text.ts";
import { invalidValue } from "../../embedded/options.ts";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { awakeMs } from "../../runtime/time/awake-time.ts";
import { idsIn } from "../inputs/templates.ts";
import type { Written } from "../ledger.ts";
import type { Plan } from "../plan/plan.ts";
import { runShell } from "../trial/shell.ts";
import type { Output } from "./output.ts";

const FILE_INTERVAL_MS = 100;
const QUERY_INTERVAL_MS = 500;

/** Returns the output of a program that writes a file, or a store that a command or function queries. */
export function polledOutput(options: Plan): Output {
  const { outputFile, output, cwd = "" } = options;
  if (outputFile !== undefined) return poll(outputFile, FILE_INTERVAL_MS, 0, () => readLines(resolve(cwd, outputFile)));
  // A query may return its rows in any order.
  return poll("the store", QUERY_INTERVAL_MS, null, async () => {
    const lines = typeof output === "function" ? await output() : (await runShell(options, "check")).split("\n");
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
      written = (await read()).filter(Boolean).map((text) => ({ ids: idsIn(text), key: null, text, partition }));
      dueMs = awakeMs() + intervalMs;
      return written;
    },
  };
}

async function readLines(path: string): Promise<string[]> {
  try {
    // The program is still writing, so the file may end within a character.
    return decodeLossily(await readFile(path)).split("\n");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw new Failure(`The output file ${path} cannot be read: ${messageOf(error)}.`, "", ExitCode.usage);
  }
}
