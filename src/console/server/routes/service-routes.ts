import type { Hono } from "hono";
import type { ServedCluster } from "../served-cluster.ts";
import { addAccessRoutes } from "./access-routes.ts";
import { addClientRoutes } from "./client-routes.ts";
import { addConnectRoutes } from "./connect-routes.ts";
import { addRegistryRoutes } from "./registry-routes.ts";

/** Adds the routes that brokers in a browser tab do not have. */
export function addServiceRoutes(app: Hono, cluster: ServedCluster): void {
  addRegistryRoutes(app, cluster);
  addConnectRoutes(app, cluster);
  addAccessRoutes(app, cluster);
  addClientRoutes(app, cluster);
}
