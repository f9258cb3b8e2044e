import { existsSync } from "node:fs";
import { mountPoints } from "./mounts.ts";

export const DEFAULT_DATA_DIRECTORY = "/var/lib/kafka/data";

/** The data directories of other images, each with the paths at which compose files mount a volume for it. */
const OTHER_IMAGES: ReadonlyMap<string, readonly string[]> = new Map([
  ["/bitnami/kafka/data", ["/bitnami/kafka/data", "/bitnami/kafka", "/bitnami"]],
  ...["/opt/bitnami/kafka/data", "/tmp/kraft-combined-logs", "/tmp/kafka-logs"].map((path): [string, string[]] => [
    path,
    [path],
  ]),
]);

/** Returns the directory for a node without `log.dirs`: the one that has its data, or else the one on a volume. */
export function findDataDirectory(): string {
  if (existsSync(`${DEFAULT_DATA_DIRECTORY}/meta.properties`)) return DEFAULT_DATA_DIRECTORY;
  const mounted = new Set(mountPoints());
  const found = [...OTHER_IMAGES].find(([, paths]) => paths.some((path) => mounted.has(path)));
  return found?.[0] ?? DEFAULT_DATA_DIRECTORY;
}
