// The environment variables that describe the cluster of a shell. They belong together, so a login or a registry in them
// is never used for another cluster.

export const NAME_VARIABLE = "HOLDFAST_CLUSTER";

/** The variables that accompany `KAFKA_BROKERS`. */
export const CLUSTER_VARIABLES: readonly string[] = [
  NAME_VARIABLE,
  "HOLDFAST_COMMAND_CONFIG",
  "HOLDFAST_SCHEMA_REGISTRY",
  "HOLDFAST_REGISTRY_URL",
  "HOLDFAST_CONNECT",
];

/** Returns this process's environment without `CLUSTER_VARIABLES`, for a program that gets another cluster. */
export function withoutShellCluster(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !CLUSTER_VARIABLES.includes(name)));
}

/** Returns whether every address in the comma-separated list `addresses` is also in `others`. */
export function areAmong(addresses: string, others: string): boolean {
  return normalize(addresses).isSubsetOf(normalize(others));
}

/** Returns whether two comma-separated lists have an address in common. */
export function shareAddress(addresses: string, others: string): boolean {
  return !normalize(addresses).isDisjointFrom(normalize(others));
}

function normalize(addresses: string): Set<string> {
  const words = addresses.toLowerCase().match(/[^,\s]+/g) ?? [];
  return new Set(
    words.map((word) => {
      const [, host = word, port = ""] = /^(?:\w+:\/\/)?\[?(.*?)\]?:(\d+)$/.exec(word) ?? [];
      // Other loopback addresses, such as 127.0.0.2, may belong to other clusters.
      return `${["127.0.0.1", "::1"].includes(host) ? "localhost" : host}:${port}`;
    }),
  );
}
