import { Option } from "commander";
import { note } from "./output.ts";

/** Exit code after a read that may lack records. */
export const INCOMPLETE_EXIT_CODE = 5;

export function acceptIncompleteOption(): Option {
  return new Option("--accept-incomplete", `exit with 0 instead of ${INCOMPLETE_EXIT_CODE} if records may be missing`);
}

/** Sets the exit code after a read that has reported missing records, unless the user has accepted that. */
export function endIncomplete({ acceptIncomplete }: { readonly acceptIncomplete?: boolean }): void {
  if (acceptIncomplete) return;
  note(`Records may be missing, so the exit code is ${INCOMPLETE_EXIT_CODE}. --accept-incomplete makes it 0.`);
  process.exitCode = INCOMPLETE_EXIT_CODE;
}
