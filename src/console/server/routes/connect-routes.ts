import type { Hono } from "hono";
import { Failure } from "../../../runtime/failure.ts";
import type { ConnectClient } from "../connect/connect-client.ts";
import { audit, type ServedCluster } from "../served-cluster.ts";
import { requireTypedName } from "./request-fields.ts";

/** The actions that a page can request, each with the verb that describes it in the event feed. */
const ACTIONS = { pause: "paused", resume: "resumed", stop: "stopped", restart: "restarted" } as const;
const ACTION_NAMES = Object.keys(ACTIONS) as (keyof typeof ACTIONS)[];

/** Adds the routes that list, create, configure, control and delete Kafka Connect connectors. */
export function addConnectRoutes(app: Hono, { connect, feed }: ServedCluster): void {
  const client = (): ConnectClient => {
    if (connect !== null) return connect;
    throw new Failure("Kafka Connect is not configured.", "Start the console with --connect URL.");
  };
  const path = "/api/connectors/:name";
  app.get("/api/connectors", async (context) => context.json(await client().list()));
  app.get("/api/topics/:name/connectors", async (context) =>
    context.json(await client().listForTopic(context.req.param("name"))),
  );
  app.get("/api/connector-plugins", async (context) => context.json(await client().plugins()));
  app.get(path, async (context) => context.json(await client().describe(context.req.param("name"))));
  app.post("/api/connectors", async (context) => {
    const { name, config } = await context.req.json<{ name: string; config: Record<string, string> }>();
    const problems = await client().create(String(name), config);
    if (problems.length === 0) audit(feed, `created connector ${name}`);
    return context.json({ problems });
  });
  app.post(`${path}/config`, async (context) => {
    const name = context.req.param("name");
    const { changes } = await context.req.json<{ changes: Record<string, string | null> }>();
    const problems = await client().configure(name, changes);
    if (problems.length === 0) audit(feed, `changed configs of connector ${name}`);
    return context.json({ problems });
  });
  app.post(`${path}/act`, async (context) => {
    const name = context.req.param("name");
    const body = await context.req.json<{ action: string; task?: number }>();
    const action = ACTION_NAMES.find((each) => each === body.action);
    if (action === undefined)
      throw new Failure(`Unknown action: ${String(body.action)}.`, `Use one of ${ACTION_NAMES.join(", ")}.`);
    if (body.task === undefined) await client().act(name, action);
    else await client().restartTask(name, body.task);
    const what = body.task === undefined ? `connector ${name}` : `task ${body.task} of connector ${name}`;
    audit(feed, `${ACTIONS[action]} ${what}`);
    return context.json({ name });
  });
  app.post(`${path}/delete`, async (context) => {
    const name = context.req.param("name");
    const { typed } = await context.req.json<{ typed: string }>();
    requireTypedName(typed, name, "connector");
    await client().delete(name);
    audit(feed, `deleted connector ${name}`);
    return context.json({ deleted: name });
  });
}
