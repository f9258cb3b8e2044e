import { ExitCode, Failure } from "../runtime/failure.ts";
import { note } from "./output/output.ts";

export interface ForceOptions {
  readonly force?: boolean;
  readonly dryRun?: boolean;
}

/**
 * Throws a `Failure` if there are `problems`: sentences about how a command would miss what it was asked to do. With
 * --force or --dry-run, it only prints them. `accept` completes "Add --force to".
 */
export function refuseUnlessForced(problems: readonly string[], { force, dryRun }: ForceOptions, accept: string): void {
  if (problems.length === 0) return;
  const advice = `Add --force to ${accept}.`;
  if (!force && !dryRun) throw new Failure(problems.join("\n"), `Nothing was changed. ${advice}`);
  for (const text of problems) note(text);
  if (!force) note(`Without --dry-run, the command would refuse. ${advice}`);
}

/** Reports a part that a command could not do. The command goes on, but fails in the end. */
export function noteUnfinished(text: string): void {
  note(text);
  process.exitCode = ExitCode.failure;
}
