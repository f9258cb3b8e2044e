import type { Query } from "@tanstack/react-query";

/**
 * Returns the refetch interval for access queries. The queries are repeated because a broker may
 * not yet have applied a change when the page reloads the data. A failed query is not repeated,
 * because the cluster probably has no authorizer.
 */
export function refetchInterval<Data>({ state }: Pick<Query<Data>, "state">): number | false {
  return state.data === undefined ? false : 3000;
}
