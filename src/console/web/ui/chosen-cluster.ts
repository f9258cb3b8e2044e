import { CLUSTERS_PATH } from "../../shapes";

/**
 * Name of the cluster in the page's URL; null if the URL names no cluster, in which case the first
 * cluster is shown.
 */
export const CHOSEN_CLUSTER = new RegExp(`^${CLUSTERS_PATH}/([\\w-]+)`).exec(location.pathname)?.[1] ?? null;

/** Path of the chosen cluster's pages and routes, without a trailing slash. */
export const CLUSTER_PATH = CHOSEN_CLUSTER === null ? "" : `${CLUSTERS_PATH}/${CHOSEN_CLUSTER}`;

/** Opens the same page for another cluster. */
export function openCluster(name: string): void {
  location.assign(`${CLUSTERS_PATH}/${name}${location.pathname.slice(CLUSTER_PATH.length)}`);
}
