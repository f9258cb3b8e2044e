/** Topic of the metadata log. Clients cannot create it. */
export const METADATA_TOPIC = "__cluster_metadata";

const MAX_NAME = 249;

/** Returns why `name` is not a valid topic name, or null if it is valid (Kafka: Topic.validate). */
export function topicNameError(name: string): string | null {
  const reason = nameProblem(name);
  return reason === null ? null : `Topic name is invalid: ${reason}`;
}

function nameProblem(name: string): string | null {
  if (name === "") return "the empty string is not allowed";
  if (name === "." || name === "..") return `'${name}' is not allowed`;
  if (name.length > MAX_NAME) return `the length of '${name}' is longer than the max allowed length ${MAX_NAME}`;
  if (!/^[a-zA-Z0-9._-]+$/.test(name)) {
    return `'${name}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'`;
  }
  return null;
}
