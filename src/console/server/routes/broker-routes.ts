import type { Hono } from "hono";
import { connectToBroker } from "../../../admin/admin.js";
import { fetchVersions } from "../../../admin/client/broker-versions.js";
import { configsWithFallbacks } from "../../../admin/config-fallbacks.js";
import { alterConfigs } from "../../../admin/configs.js";
import { previewConfigChange } from "../../../admin/retention/change-preview.js";
import { clusterStatus } from "../../../admin/status.js";
import { Failure } from "../../../runtime/failure.js";
import type { Status } from "../../shapes.js";
import { fetchBrokerReports } from "../brokers.js";
import { audit, brokerProcesses, commonStatus, type ServedCluster } from "../served-cluster.js";
import type { Target } from "../target.js";

/** Adds the routes that show the cluster's state and its brokers. */
export function addBrokerRoutes(app: Hono, cluster: ServedCluster): void {
  const { target, feed, history } = cluster;
  app.get("/api/status", async (context) => {
    let status: Status["status"] = null;
    let problem = "";
    try {
      status = await target.ask((admin) => clusterStatus(admin, stoppedBrokers(target), target.local?.losses));
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      problem = error.message;
    }
    const response: Status = { status, problem, processes: brokerProcesses(target), ...commonStatus(cluster) };
    return context.json(response);
  });
  app.get("/api/brokers", async (context) => {
    const brokers = await target.ask((admin) => fetchBrokerReports(admin, target));
    const processes = brokerProcesses(target).map((each) => ({ ...each, history: history.of(each.broker) }));
    return context.json({ brokers, processes });
  });
  app.get("/api/brokers/:id/versions", async (context) => {
    const id = Number(context.req.param("id"));
    return context.json(await target.ask(async (admin) => fetchVersions(await connectToBroker(admin, id))));
  });
  app.get("/api/brokers/:id/configs", async (context) => {
    const name = context.req.param("id");
    return context.json(await target.ask((admin) => configsWithFallbacks(admin, { type: "broker", name })));
  });
  app.post("/api/brokers/:id/config-preview", async (context) => {
    const resource = { type: "broker", name: context.req.param("id") } as const;
    const { key, value } = await context.req.json<{ key: string; value: string | null }>();
    return context.json(await target.ask((admin) => previewConfigChange(admin, resource, [{ name: key, value }])));
  });
  app.post("/api/brokers/:id/config", async (context) => {
    const name = context.req.param("id");
    const { key, value } = await context.req.json<{ key: string; value: string | null }>();
    await target.ask((admin) => alterConfigs(admin, { type: "broker", name }, [{ name: key, value }]));
    // The event omits the value, because broker configs include passwords and private keys.
    audit(feed, `${value === null ? "reset" : "set"} ${key} of broker ${name}`);
    return context.json({ key, value });
  });
}

/**
 * Returns the brokers whose processes are not running. The value for each broker is "paused" or the
 * reason why the process exited.
 */
function stoppedBrokers(target: Target): Map<number, string> {
  const stopped = new Map<number, string>();
  for (const { plan, state, lastEnd } of target.local?.brokers ?? [])
    if (state !== "running") stopped.set(plan.id, state === "paused" ? "paused" : lastEnd);
  return stopped;
}
