import { parseAssignments } from "../../admin/topics/assignments.js";
import { parseTopicSpec } from "../../admin/topics/topic-spec.js";
import type { Seed, SeedTopic } from "../../embedded/seed/seed-file.js";
import { ExitCode, Failure } from "../../runtime/failure.js";

const TOPICS = "KAFKA_CREATE_TOPICS";
const SEPARATOR = "KAFKA_CREATE_TOPICS_SEPARATOR";

/**
 * Returns the seed that the environment asks for, or null if there is none. Deletes the variables
 * that the node would mistake for properties. Throws a usage `Failure` if the seed is invalid.
 */
export async function takeSeed(environment: NodeJS.ProcessEnv): Promise<Seed | null> {
  const listed = listedTopics(environment);
  delete environment[TOPICS];
  delete environment[SEPARATOR];
  const path = environment.HOLDFAST_SEED_FILE;
  if (path === undefined && listed.length === 0) return null;
  if (path === "") throw new Failure("HOLDFAST_SEED_FILE=: the value is empty.", "", ExitCode.usage);
  const { readSeedFile } = await import("../../embedded/seed/seed-file.js");
  const file = path === undefined ? null : await readSeedFile("HOLDFAST_SEED_FILE", path);
  const topics = [...(file?.topics ?? []), ...listed];
  const repeated = listed.find((topic) => topics.find(({ name }) => name === topic.name) !== topic);
  if (repeated !== undefined) {
    const where = file === null ? "" : ", counting the seed file";
    throw new Failure(`${TOPICS}: ${repeated.name} is given twice${where}.`, "", ExitCode.usage);
  }
  return { users: new Map(), acls: [], schemas: [], groups: [], ...file, topics };
}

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
