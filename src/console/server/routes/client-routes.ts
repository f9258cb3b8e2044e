import type { Hono } from "hono";
import { reportClientMetrics, reportClients } from "../../../admin/clients/connected-clients.ts";
import type { ServedCluster } from "../served-cluster.ts";

/** Adds the routes that list the connected clients and their metrics. */
export function addClientRoutes(app: Hono, { target }: ServedCluster): void {
  app.get("/api/clients", async (context) => context.json(await target.ask(reportClients)));
  app.get("/api/clients/metrics", async (context) => {
    const { clientId = "", software = "", host = "", user = "" } = context.req.query();
    return context.json(await target.ask((admin) => reportClientMetrics(admin, { clientId, software, host, user })));
  });
}
