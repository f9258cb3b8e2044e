import type { Hono } from "hono";
import { reportClients } from "../../../admin/clients/connected-clients.js";
import type { ServedCluster } from "../served-cluster.js";

/** Adds the route that lists the connected clients. */
export function addClientRoutes(app: Hono, { target }: ServedCluster): void {
  app.get("/api/clients", async (context) => context.json(await target.ask(reportClients)));
}
