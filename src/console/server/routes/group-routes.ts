import type { Hono } from "hono";
import { Failure } from "../../../admin/failure.js";
import { fetchGroupLags, type RequestedGroup } from "../../../admin/groups/group-lags.js";
import { deleteGroup } from "../../../admin/groups/groups.js";
import { MAX_GROUPS_PER_ROUND } from "../../lag-rounds.js";
import { GroupRebalances } from "../group-rebalances.js";
import { describeGroup, describeReset, fetchClusterLag, listGroups, parseReset, resetGroup } from "../groups.js";
import { audit, type ServedCluster } from "../served-cluster.js";
import { requireTypedName } from "./request-fields.js";
import { suggestingNames } from "./unknown-name.js";

/** Adds the routes that list, show, delete and reset consumer groups. */
export function addGroupRoutes(app: Hono, { target, feed, recorder }: ServedCluster): void {
  const rebalances = new GroupRebalances(target, feed);
  app.get("/api/groups", async (context) => context.json(await target.ask(listGroups)));
  app.post("/api/group-lags", async (context) => {
    const { groups } = await context.req.json<{ groups: RequestedGroup[] }>();
    if (!Array.isArray(groups)) throw new Failure("`groups` must be a list.");
    const wanted = groups.map(({ group, coordinator, state }) => ({
      group: String(group),
      coordinator: Number(coordinator),
      state: String(state),
    }));
    return context.json(await target.ask((admin) => fetchGroupLags(admin, wanted, MAX_GROUPS_PER_ROUND)));
  });
  app.get("/api/cluster-lag", async (context) => context.json(await target.ask(fetchClusterLag)));
  app.get("/api/groups/:group", async (context) => {
    const group = context.req.param("group");
    // Start observing rebalances first, because one may begin while the group is being described.
    if (feed.source === "events") feed.rebalanceOf(group);
    const found = await suggestingNames(
      group,
      () => target.ask((admin) => describeGroup(admin, group, target.recordPorts())),
      async () => (await target.ask(listGroups)).map((each) => each.group),
    );
    const trends = recorder?.lags.observe(group, found.at, found.partitions);
    return context.json({ ...found, trends, rebalance: await rebalances.lastOf(found) });
  });
  app.post("/api/groups/:group/delete", async (context) => {
    const group = context.req.param("group");
    const { typed } = await context.req.json<{ typed: string }>();
    requireTypedName(typed, group, "group");
    await target.ask((admin) => deleteGroup(admin, group));
    audit(feed, `deleted group ${group}`);
    return context.json({ deleted: group });
  });
  app.post("/api/groups/:group/reset", async (context) => {
    const group = context.req.param("group");
    const reset = parseReset(await context.req.json());
    const result = await target.ask((admin) => resetGroup(admin, group, reset));
    if (!reset.dryRun) audit(feed, describeReset(group, result));
    return context.json(result);
  });
}
