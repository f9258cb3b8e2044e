import { readdirSync } from "node:fs";
import type { NodeConfig } from "../../core/config/node-config.ts";
import type { ConfigProblem } from "../../core/config/problems.ts";
import { ExitCode, StartFailure } from "./start-failure.ts";

/**
 * Checks a node that would keep durable data in Kafka's default directory, which is in /tmp. Throws a StartFailure if
 * the node is new, and returns a warning if it already has data there.
 */
export function checkDefaultDirectory(config: NodeConfig, list = entriesOf): ConfigProblem[] {
  const { properties, logDirs } = config;
  const isChosen = properties.has("log.dirs") || properties.has("log.dir");
  const isUnused = !config.isBroker && properties.has("metadata.log.dir");
  const isTemporary = !config.boolean("holdfast.sync") && config.ackAfter === "write";
  if (isChosen || isUnused || isTemporary) return [];
  const [path] = logDirs;
  if (list(path).every((name) => name.startsWith(".") || name === "lost+found")) {
    throw new StartFailure(
      `log.dirs is not set, so the data would go to ${path}, which a reboot may empty. Set it to a directory on a disk, such as /var/lib/holdfast/data.`,
      ExitCode.usage,
    );
  }
  const reason = `the data is in ${path}, which a reboot may empty; stop the node, move that directory, and set log.dirs`;
  return [{ name: "log.dirs", line: 0, reason, message: `log.dirs (not set): ${reason}.` }];
}

/** Returns the names in a directory, or none if it does not exist. */
function entriesOf(path: string): string[] {
  try {
    return readdirSync(path);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== "ENOENT")
      throw new StartFailure(
        `log.dirs is not set, and its default ${path} cannot be read: ${message}.`,
        ExitCode.usage,
      );
    return [];
  }
}
