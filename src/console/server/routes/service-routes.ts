import type { Hono } from "hono";
import type { ServedCluster } from "../served-cluster.js";
import { addAccessRoutes } from "./access-routes.js";
import { addClientRoutes } from "./client-routes.js";
import { addConnectRoutes } from "./connect-routes.js";
import { addRegistryRoutes } from "./registry-routes.js";

/** Adds the routes that brokers in a browser tab do not have. */
export function addServiceRoutes(app: Hono, cluster: ServedCluster): void {
  addRegistryRoutes(app, cluster);
  addConnectRoutes(app, cluster);
  addAccessRoutes(app, cluster);
  addClientRoutes(app, cluster);
}
