import type { Command } from "commander";
import { PLACEMENT_VARIABLE } from "../../cluster/placement.ts";

const PREFIX = "HOLDFAST_";

/** Warns about each unrecognized environment variable whose name resembles a known one. */
export async function warnAboutMisspelledVariables(command: Command): Promise<void> {
  const known = [...command.options.flatMap(({ envVar }) => envVar ?? []), PLACEMENT_VARIABLE];
  const unknown = Object.keys(process.env).filter((name) => name.startsWith(PREFIX) && !known.includes(name));
  if (unknown.length === 0) return;
  const { findSimilarName } = await import("../../core/config/similar-name.ts");
  for (const name of unknown) {
    const meant = findSimilarName(name, known);
    if (meant !== null) command.configureOutput().writeErr?.(`${name} has no effect. Did you mean ${meant}?\n`);
  }
}
