import type { Hono } from "hono";
import { connectToBroker } from "../../../admin/admin.ts";
import { fetchVersions } from "../../../admin/client/broker-versions.ts";
import { configsWithFallbacks } from "../../../admin/config-fallbacks.ts";
import { alterConfigs } from "../../../admin/configs.ts";
import { previewConfigChange } from "../../../admin/retention/change-preview.ts";
import { clusterStatus } from "../../../admin/status.ts";
import { Failure } from "../../../runtime/failure.ts";
import type { BrokerReport, Status } from "../../shapes.ts";
import { fetchBrokerReports } from "../brokers.ts";
import { type LastKnown, OutdatedFailure } from "../last-known.ts";
import { audit, brokerProcesses, commonStatus, type ServedCluster } from "../served-cluster.ts";
import type { Target } from "../target.ts";

/** Adds the routes that show the cluster's state and its brokers. */
export function addBrokerRoutes(app: Hono, cluster: ServedCluster, known: LastKnown): void {
  const { target, feed, history } = cluster;
  const fetchStatus = known.follow(
    (admin) => clusterStatus(admin, stoppedBrokers(target), target.local?.losses),
    "status",
  );
  app.get("/api/status", async (context) => {
    let status: Status["status"] = null;
    let problem = "";
    let lastKnown: Status["lastKnown"];
    try {
      status = await fetchStatus();
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      problem = error.message;
      if (error instanceof OutdatedFailure) lastKnown = error.lastKnown as Status["lastKnown"];
    }
    const response: Status = {
      status,
      problem,
      lastKnown,
      processes: brokerProcesses(target),
      ...commonStatus(cluster),
    };
    return context.json(response);
  });
  const withProcesses = (brokers: readonly BrokerReport[]): object => ({
    brokers,
    processes: brokerProcesses(target).map((each) => ({ ...each, history: history.of(each.broker) })),
  });
  const fetchBrokers = known.follow(async (admin) => withProcesses(await fetchBrokerReports(admin, target)));
  app.get("/api/brokers", async (context) => {
    const areAllStopped = stoppedBrokers(target).size === target.local?.brokers.length;
    return context.json(areAllStopped ? withProcesses([]) : await fetchBrokers());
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
