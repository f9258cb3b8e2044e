import { ExitCode, Failure } from "../runtime/failure.ts";
import { note } from "./output/output.ts";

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
  const { createInterface } = process.getBuiltinModule("node:readline/promises");
  const questions = createInterface({ input: process.stdin, output: process.stderr });
  try {
    return /^y(es)?$/i.test((await questions.question("Continue? [y/N] ")).trim());
  } finally {
    questions.close();
  }
}

/** A script that a user has started inherits the terminal, but usually captures or redirects the output. */
export function isInteractive(): boolean {
  return process.stdin.isTTY === true && process.stdout.isTTY === true;
}

/** Returns whether `confirmPlan` can succeed. */
export function canConfirm({ yes }: { yes?: boolean }): boolean {
  return yes === true || process.stdin.isTTY === true;
}

/**
 * Asks for confirmation of a plan that the caller has printed to standard output, unless --yes is
 * given. Throws a `Failure` if the user does not agree.
 */
export async function confirmPlan(plan: string, { yes, json }: { yes?: boolean; json?: boolean }): Promise<void> {
  if (yes === true) return;
  // The user must see the loss before the question, even if standard output is redirected or JSON.
  if (process.stdin.isTTY === true && (json === true || process.stdout.isTTY !== true)) note(plan);
  if (!(await confirmLoss())) throw new Failure("Nothing was changed.");
}
