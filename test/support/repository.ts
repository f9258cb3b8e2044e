import { join } from "node:path";

/** Returns the folder that contains package.json. */
export function repositoryRoot(): string {
  return join(import.meta.dirname, "..", "..");
}
