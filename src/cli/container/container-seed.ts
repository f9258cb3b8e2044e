import { listedTopics, SEPARATOR, TOPICS } from "../../embedded/seed/listed-topics.ts";
import type { Seed } from "../../embedded/seed/seed-file.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";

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
  const { readSeedFile } = await import("../../embedded/seed/seed-file.ts");
  const file = path === undefined ? null : await readSeedFile("HOLDFAST_SEED_FILE", path);
  const topics = [...(file?.topics ?? []), ...listed];
  const repeated = listed.find((topic) => topics.find(({ name }) => name === topic.name) !== topic);
  if (repeated !== undefined) {
    const where = file === null ? "" : ", counting the seed file";
    throw new Failure(`${TOPICS}: ${repeated.name} is given twice${where}.`, "", ExitCode.usage);
  }
  return { users: new Map(), acls: [], schemas: [], groups: [], ...file, topics };
}
