import { ExitCode, Failure } from "../../runtime/failure.ts";

/** A topic to create. Null values select the broker's defaults. */
export interface TopicSpec {
  name: string;
  partitions: number | null;
  replicationFactor: number | null;
}

const LEGAL_NAME = /^[a-zA-Z0-9._-]{1,249}$/;

export function isTopicName(text: string): boolean {
  return LEGAL_NAME.test(text) && text !== "." && text !== "..";
}

/** Description of valid topic names, for error messages. */
export const TOPIC_NAMES = '1 to 249 letters, digits, ".", "_" and "-"';

/**
 * Parses `NAME[:PARTITIONS[:REPLICATION-FACTOR]]`. If `text` is invalid, throws a usage `Failure`
 * whose message begins with `source`, such as the option's name.
 */
export function parseTopicSpec(text: string, source = "The topic"): TopicSpec {
  const invalid = (reason: string) => invalidSpec(source, text, reason);
  const [name, partitions, replicationFactor, ...rest] = text.split(":");
  if (rest.length > 0) throw invalid("it has more than three parts");
  if (!isTopicName(name)) throw invalid(`its name must be ${TOPIC_NAMES}`);
  return {
    name,
    partitions: parseCount("the number of partitions", partitions, 10_000, invalid),
    replicationFactor: parseCount("the replication factor", replicationFactor, 100, invalid),
  };
}

function parseCount(
  subject: string,
  word: string | undefined,
  max: number,
  invalid: (reason: string) => Failure,
): number | null {
  if (word === undefined || word === "") return null;
  const count = Number(word);
  if (!/^\d+$/.test(word) || count < 1 || count > max)
    throw invalid(`${subject} is "${word}", not a number from 1 to ${max}`);
  return count;
}

function invalidSpec(source: string, text: string, reason: string): Failure {
  return new Failure(
    `${source} "${text}" is invalid: ${reason}.`,
    "Use NAME, NAME:PARTITIONS or NAME:PARTITIONS:REPLICATION-FACTOR, such as orders:3:3.",
    ExitCode.usage,
  );
}
