import { randomBytes } from "node:crypto";

/**
 * Returns a new 128-bit id in Kafka's format. The id never begins with "-", because it would then
 * look like a command-line option.
 */
export function newUuid(): string {
  for (;;) {
    const text = randomBytes(16).toString("base64url");
    if (!text.startsWith("-")) return text;
  }
}

/** Returns the contents of the file that binds a log directory to its cluster and node. */
export function metaProperties(clusterId: string, nodeId: number, directoryId: string): string {
  return `version=1\ncluster.id=${clusterId}\nnode.id=${nodeId}\ndirectory.id=${directoryId}\n`;
}
