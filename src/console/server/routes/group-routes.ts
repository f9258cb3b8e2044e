import type { Hono } from "hono";
import type { Admin } from "../../../admin/admin.ts";
import { configsWithFallbacks } from "../../../admin/config-fallbacks.ts";
import { alterConfigs } from "../../../admin/configs.ts";
import type { RequestedGroup } from "../../../admin/groups/group-lags.ts";
import { deleteGroup } from "../../../admin/groups/groups.ts";
import { exportOffsets } from "../../../admin/groups/saved-offsets.ts";
import { ShareDeliveries } from "../../../admin/groups/share-deliveries.ts";
import { Failure } from "../../../runtime/failure.ts";
import { MAX_GROUPS_PER_ROUND } from "../../lag-rounds.ts";
import type { UndoOfReset } from "../../reset-shapes.ts";
import { dropOldest } from "../feed/committed-changes.ts";
import { GroupRebalances } from "../group-rebalances.ts";
import { GroupStandings } from "../group-standings.ts";
import { describeGroup, describeReset, listGroups, parseReset, rememberingGroups, resetGroup } from "../groups.ts";
import type { LastKnown } from "../last-known.ts";
import { PastResets } from "../past-resets.ts";
import { audit, type ServedCluster } from "../served-cluster.ts";
import { FieldFailure, requireTypedName } from "./request-fields.ts";
import { suggestingNames } from "./unknown-name.ts";

const MAX_FOLLOWED_SHARE_GROUPS = 20;

/** Adds the routes that list, show, configure, delete and reset groups. */
export function addGroupRoutes(app: Hono, { target, feed, recorder }: ServedCluster, known: LastKnown): void {
  const rebalances = new GroupRebalances(target, feed);
  const standings = new GroupStandings(target, recorder?.lags);
  const fetchKnownGroups = known.follow(rememberingGroups());
  app.get("/api/groups", async (context) =>
    context.json(await (context.req.query("partial") === "1" ? fetchKnownGroups() : target.ask(listGroups))),
  );
  app.post("/api/group-lags", async (context) => {
    const { groups } = await context.req.json<{ groups: RequestedGroup[] }>();
    if (!Array.isArray(groups)) throw new Failure("`groups` must be a list.");
    const wanted = groups.map(({ group, coordinator, state }) => ({
      group: String(group),
      coordinator: Number(coordinator),
      state: String(state),
    }));
    return context.json(await target.ask((admin) => standings.of(admin, wanted.slice(0, MAX_GROUPS_PER_ROUND))));
  });
  app.get("/api/cluster-lag", async (context) =>
    context.json(await known.ask("lag", (admin) => standings.ofAll(admin))),
  );
  app.get("/api/groups/:group", async (context) => {
    const group = context.req.param("group");
    // Start observing rebalances first, because one may begin while the group is being described.
    if (feed.source === "events") feed.rebalanceOf(group);
    const describe = async (admin: Admin): Promise<object> => {
      const found = await describeGroup(admin, group, target.recordPorts());
      const trends = recorder?.lags.observe(group, found.at, found.partitions);
      return { ...found, trends, rebalance: await rebalances.lastOf(found) };
    };
    const listNames = async (): Promise<string[]> => (await target.ask(listGroups)).map((each) => each.group);
    return context.json(
      await suggestingNames(group, "GROUP_ID_NOT_FOUND", () => known.ask(`group ${group}`, describe), listNames),
    );
  });
  const deliveries = new Map<string, ShareDeliveries>();
  app.get("/api/groups/:group/deliveries", async (context) => {
    const group = context.req.param("group");
    const followed = deliveries.get(group) ?? new ShareDeliveries(group);
    deliveries.delete(group);
    deliveries.set(group, followed);
    dropOldest(deliveries, MAX_FOLLOWED_SHARE_GROUPS);
    const ports = await target.recordPorts();
    return context.json(await target.ask((admin) => followed.report(admin, ports)));
  });
  app.get("/api/groups/:group/configs", async (context) => {
    const name = context.req.param("group");
    return context.json(await target.ask((admin) => configsWithFallbacks(admin, { type: "group", name })));
  });
  app.post("/api/groups/:group/config", async (context) => {
    const name = context.req.param("group");
    const { key, value } = await context.req.json<{ key: unknown; value: unknown }>();
    if (typeof key !== "string")
      throw new FieldFailure("key", `The key must be a config's name, not ${JSON.stringify(key)}.`);
    if (typeof value !== "string" && value !== null)
      throw new FieldFailure("value", `The value must be a string or null, not ${JSON.stringify(value)}.`);
    await target.ask((admin) => alterConfigs(admin, { type: "group", name }, [{ name: key, value }]));
    audit(feed, value === null ? `reset ${key} of group ${name}` : `set ${key} of group ${name} to ${value}`);
    return context.json({ key, value });
  });
  app.post("/api/groups/:group/delete", async (context) => {
    const group = context.req.param("group");
    const { typed } = await context.req.json<{ typed: string }>();
    requireTypedName(typed, group, "group");
    await target.ask((admin) => deleteGroup(admin, group));
    audit(feed, `deleted group ${group}`);
    return context.json({ deleted: group });
  });
  app.get("/api/groups/:group/offsets", async (context) =>
    context.json(await target.ask((admin) => exportOffsets(admin, context.req.param("group")))),
  );
  const resets = new PastResets();
  app.post("/api/groups/:group/reset", async (context) => {
    const group = context.req.param("group");
    const reset = parseReset(await context.req.json());
    const result = await target.ask((admin) => resetGroup(admin, group, reset));
    if (reset.dryRun) return context.json(result);
    audit(feed, describeReset(group, result));
    return context.json({ ...result, id: resets.add(group, target.runtime.wallMs(), result.plan) });
  });
  app.get("/api/resets", (context) => context.json(resets.list));
  app.post("/api/groups/:group/undo-reset", async (context) => {
    const group = context.req.param("group");
    const { id, accept } = await context.req.json<{ id: unknown; accept: unknown }>();
    const { objections, plan } = await target.ask((admin) => resets.undo(admin, group, id, accept === true));
    if (objections.length === 0) audit(feed, describeReset(group, { plan, done: true }));
    return context.json({ objections } satisfies UndoOfReset);
  });
}
