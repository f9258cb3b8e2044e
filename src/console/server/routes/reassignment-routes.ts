import type { Hono } from "hono";
import {
  cancelReassignments,
  fetchReassignments,
  reassign,
  spreadReplicas,
} from "../../../admin/topics/reassignments.js";
import { describeTopics } from "../../../admin/topics/topics.js";
import { counted } from "../../../core/base/text.js";
import { audit, type ServedCluster } from "../served-cluster.js";
import { FieldFailure } from "./request-fields.js";

/** Adds the routes for partition reassignment. */
export function addReassignmentRoutes(app: Hono, { target, feed }: ServedCluster): void {
  const path = "/api/topics/:name/reassignments";
  app.get(path, async (context) => {
    const name = context.req.param("name");
    return context.json(await target.ask((admin) => fetchReassignments(admin, name)));
  });
  app.post(path, async (context) => {
    const name = context.req.param("name");
    const body = await context.req.json<{
      brokers?: unknown;
      replicationFactor?: unknown;
      dryRun?: unknown;
      cancel?: unknown;
    }>();
    if (body.cancel === true) {
      const cancelled = await target.ask((admin) => cancelReassignments(admin, name));
      audit(feed, `cancelled the move of ${counted(cancelled, "partition")} of topic ${name}`);
      return context.json({ cancelled });
    }
    const { brokers, replicationFactor } = body;
    if (!Array.isArray(brokers) || !brokers.every((id) => Number.isSafeInteger(id) && id >= 0))
      throw new FieldFailure("brokers", "`brokers` must be a list of broker ids.");
    if (typeof replicationFactor !== "number" || !Number.isSafeInteger(replicationFactor) || replicationFactor < 1)
      throw new FieldFailure(
        "replicationFactor",
        `The replication factor must be a whole number of at least 1, not ${JSON.stringify(replicationFactor)}.`,
      );
    const moves = await target.ask(async (admin) => {
      const [{ partitions }] = await describeTopics(admin, [name]);
      const found = spreadReplicas(partitions, brokers, replicationFactor).flatMap(
        ({ partition, replicas: after }, index) => {
          const before = partitions[index].replicas;
          return before.join() === after.join() ? [] : [{ partition, before, after }];
        },
      );
      const placements = found.map(({ partition, after }) => ({ partition, replicas: after }));
      if (body.dryRun === false && found.length > 0) await reassign(admin, name, placements);
      return found;
    });
    if (body.dryRun === false) audit(feed, `started to move ${counted(moves.length, "partition")} of topic ${name}`);
    return context.json(moves);
  });
}
