import type { Query } from "@tanstack/react-query";

/**
 * Returns the refetch interval of access queries. They are repeated because a broker may not have
 * applied a change yet when the page reloads the data. A failed query is not repeated, because the
 * cluster probably has no authorizer.
 */
export function refetchInterval<Data>({ state }: Pick<Query<Data>, "state">): number | false {
  return state.data === undefined ? false : 3000;
}
