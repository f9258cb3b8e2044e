import type { Context } from "hono";
import { html } from "hono/html";
import { getPath } from "hono/utils/url";
import { CLUSTERS_PATH } from "../shapes.ts";
import { sendStaticPage } from "./built-files.ts";

const CLUSTER_IN_PATH = new RegExp(`^${CLUSTERS_PATH}(?:/([^/]*)(.*))?$`, "s");

/** Returns a response with the list of `clusters` if the request's path names another one; otherwise null. */
export async function rejectUnknownCluster(context: Context, clusters: readonly string[]): Promise<Response | null> {
  const { search } = new URL(context.req.url);
  const [match, name = "", rest = ""] = CLUSTER_IN_PATH.exec(getPath(context.req.raw)) ?? [];
  if (match === undefined || clusters.includes(name)) return null;
  const error = name === "" ? "The address names no cluster." : `Unknown cluster: ${name}.`;
  if (rest.startsWith("/api/")) {
    const advice = clusters.length === 0 ? "This console has one cluster." : `Use one of ${clusters.join(", ")}.`;
    return context.json({ error, code: "UNKNOWN_ROUTE", advice }, 404);
  }
  const links = clusters.map(
    (each) => html`<a class="button" href="${CLUSTERS_PATH}/${each}${rest || "/"}${search}">${each}</a>`,
  );
  context.status(404);
  return sendStaticPage(
    context,
    "Choose a cluster",
    html`<h1>Choose a cluster</h1>
      <p class="note is-amber">${error}</p>
      ${links.length > 0 ? links : html`<a class="button" href="/overview">Show this console's cluster</a>`}`,
  );
}
