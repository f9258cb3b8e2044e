import type { Hono } from "hono";
import { DeniedFailure } from "../../../admin/access/rights.ts";
import { Failure, messageOf } from "../../../runtime/failure.ts";
import { READ_ONLY_POSTS } from "../../shapes.ts";
import { LastKnown, OutdatedFailure } from "../last-known.ts";
import { audit, type RouteFeed, type ServedCluster } from "../served-cluster.ts";
import { addBrokerRoutes } from "./broker-routes.ts";
import { addDeadLetterRoutes } from "./dead-letter-routes.ts";
import { addGroupRoutes } from "./group-routes.ts";
import { addMessageRoutes } from "./message-routes.ts";
import { addReassignmentRoutes } from "./reassignment-routes.ts";
import { FieldFailure } from "./request-fields.ts";
import { addTopicRoutes } from "./topic-routes.ts";
import { addTransactionRoutes } from "./transaction-routes.ts";
import { addUndoRoutes } from "./undo-routes.ts";
import { UnknownNameFailure } from "./unknown-name.ts";
import { addWhyRoute } from "./why-route.ts";

/** A function that adds more routes for the same cluster, such as the lessons' routes. */
export type MoreRoutes<Feed extends RouteFeed> = (app: Hono, cluster: ServedCluster<Feed>) => void;

/**
 * Path of a POST route that does not change the cluster, but whose reads appear in the event feed.
 */
const READ_EACH_PATH = "/api/read-each";
const READ_ONLY_ADVICE =
  "To make changes, start the console without --read-only, and without read.only in its clusters file.";

/**
 * Adds the console's API. All responses are JSON. Errors have the form `{error, code, advice, field}`,
 * where `field` is present only if the error concerns a single request field. An error about
 * an unknown topic or group also has `similar`: the name that the user probably meant, or null.
 * If brokers do not respond, `lastKnown` has the route's previous response and its time.
 */
export function addRoutes<Feed extends RouteFeed>(
  app: Hono,
  cluster: ServedCluster<Feed>,
  addMore: MoreRoutes<Feed> = () => {},
): void {
  const { target, feed } = cluster;
  const known = cluster.recorder?.lastKnown ?? new LastKnown(target);
  app.onError((error, context) => {
    if (error instanceof DeniedFailure) known.onDenied(error);
    if (error instanceof Failure) {
      const field = error instanceof FieldFailure ? error.field : undefined;
      const similar = error instanceof UnknownNameFailure ? error.similar : undefined;
      const lastKnown = error instanceof OutdatedFailure ? error.lastKnown : undefined;
      return context.json(
        { error: error.message, code: error.code, advice: error.advice, field, similar, lastKnown },
        409,
      );
    }
    if (error instanceof SyntaxError)
      return context.json({ error: "The request is not valid JSON.", code: "INVALID_REQUEST", advice: "" }, 400);
    return context.json(
      { error: `Internal error in the console: ${messageOf(error)}`, code: "INTERNAL_ERROR", advice: "" },
      500,
    );
  });
  app.post("*", async (context, next) => {
    const { path } = context.req;
    if (target.readOnly && !READ_ONLY_POSTS.has(path) && path !== READ_EACH_PATH)
      return context.json({ error: "This console is read-only.", code: "READ_ONLY", advice: READ_ONLY_ADVICE }, 403);
    await next();
    return undefined;
  });
  addBrokerRoutes(app, cluster, known);
  addTopicRoutes(app, cluster, known);
  addReassignmentRoutes(app, cluster);
  addGroupRoutes(app, cluster, known);
  addDeadLetterRoutes(app, cluster);
  addTransactionRoutes(app, cluster);
  addUndoRoutes(app, cluster);
  addWhyRoute(app, cluster);
  addMessageRoutes(app, cluster, (action) => audit(feed, action));
  addMore(app, cluster);
  app.all("/api/*", (context) =>
    context.json({ error: `Unknown route: ${context.req.path}`, code: "UNKNOWN_ROUTE", advice: "" }, 404),
  );
}
