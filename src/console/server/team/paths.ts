import { getPath } from "hono/utils/url";
import { CLUSTERS_PATH } from "../../shapes.ts";

const PREFIX = new RegExp(`^${CLUSTERS_PATH}/([\\w-]+)(?=/|$)`);
const MAX_PATH_CHARS = 2_000;

/** Returns the name of the cluster in a request's path; undefined if it names none. */
export function clusterNameOf(request: Request): string | undefined {
  return PREFIX.exec(getPath(request))?.[1];
}

export function pathWithinCluster(request: Request): string {
  return getPath(request).replace(PREFIX, "") || "/";
}

export function prefixOf(cluster: string): string {
  return cluster === "" ? "" : `${CLUSTERS_PATH}/${cluster}`;
}

/** Returns the page to open after a sign-in. It is never on another site, and fits into a cookie. */
export function pageAfterSignIn(wanted: string | undefined, cluster: string): string {
  const isLocal =
    wanted !== undefined && /^\/\w[!"$-~]*$/.test(wanted) && encodeURIComponent(wanted).length <= MAX_PATH_CHARS;
  return isLocal ? wanted : `${prefixOf(cluster)}/overview`;
}
