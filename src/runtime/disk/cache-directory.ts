import { homedir } from "node:os";
import { join } from "node:path";

/** Returns the user's directory for files that Holdfast can do without. It may not exist, or be read-only. */
export function cacheDirectory(): string {
  return join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "holdfast");
}
