import { parseAssignments } from "../../admin/topics/assignments.ts";
import { parseTopicSpec } from "../../admin/topics/topic-spec.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { SeedTopic } from "./seed-file.ts";

export const TOPICS = "KAFKA_CREATE_TOPICS";
export const SEPARATOR = "KAFKA_CREATE_TOPICS_SEPARATOR";

/** Returns the topics of KAFKA_CREATE_TOPICS. */
export function listedTopics(environment: Readonly<NodeJS.ProcessEnv>): SeedTopic[] {
  // The image that introduced these variables documents a line break in the shell's notation.
  const separator = environment[SEPARATOR]?.replace(/^\$'(\n|\\n)'$/, "\n") || ",";
  const entries = (environment[TOPICS] ?? "").split(separator).map((entry) => entry.trim());
  return entries.filter((entry) => entry !== "").map(parseEntry);
}

/** Parses `NAME[:PARTITIONS[:REPLICATION-FACTOR[:CLEANUP-POLICY]]]`, which `--config NAME=VALUE` may follow. */
function parseEntry(entry: string): SeedTopic {
  const [spec, ...assignments] = entry.split(/\s+--config[=\s]+/);
  const parts = spec.split(":");
  const policy = parts.slice(3).join(":");
  if (!/^((compact|delete)(,(compact|delete))?)?$/.test(policy)) {
    const text = `${TOPICS} "${entry}" is invalid: its cleanup policy is "${policy}", but must be compact or delete.`;
    throw new Failure(text, "", ExitCode.usage);
  }
  const configs = { ...(policy === "" ? {} : { "cleanup.policy": policy }), ...parseAssignments(assignments, TOPICS) };
  return { ...parseTopicSpec(parts.slice(0, 3).join(":"), TOPICS), configs, records: [] };
}
