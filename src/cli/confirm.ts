import { createInterface } from "node:readline/promises";
import { ExitCode, Failure } from "../admin/failure.js";

/**
 * Asks for confirmation before an operation that loses records. Without a terminal, the user must
 * confirm with --yes.
 */
export async function confirmLoss(): Promise<boolean> {
  if (process.stdin.isTTY !== true)
    throw new Failure(
      "Records may be lost, and there is no terminal to ask for confirmation.",
      "Use --yes to confirm.",
      ExitCode.usage,
    );
  const questions = createInterface({ input: process.stdin, output: process.stderr });
  try {
    return /^y(es)?$/i.test((await questions.question("Continue? [y/N] ")).trim());
  } finally {
    questions.close();
  }
}
