import type { Context, Hono } from "hono";
import { why } from "../../../admin/why/why.ts";
import type { ServedCluster } from "../served-cluster.ts";
import { FieldFailure, wholeNumberParam } from "./request-fields.ts";

/** Adds the route that explains why a consumer group has not received a record. */
export function addWhyRoute(app: Hono, { target }: ServedCluster): void {
  app.get("/api/why", async (context) => {
    const [group, topic] = [required(context, "group"), required(context, "topic")];
    required(context, "offset");
    const [partition, offset] = [wholeNumberParam(context, "partition", 0), wholeNumberParam(context, "offset", 0)];
    const ports = await target.recordPorts();
    return context.json(await target.ask((admin) => why(admin, ports, { group, topic, partition, offset })));
  });
}

function required(context: Context, name: string): string {
  const value = context.req.query(name) ?? "";
  if (value === "") throw new FieldFailure(name, `${name} is required.`);
  return value;
}
