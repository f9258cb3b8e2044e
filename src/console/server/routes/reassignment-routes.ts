import type { Hono } from "hono";
import {
  cancelMoves,
  settledReplicas,
  startMoves,
  throttleRunningMoves,
} from "../../../admin/reassignments/execution.ts";
import { parseRate, RATE_RULE } from "../../../admin/reassignments/rate.ts";
import { fetchRates, removeThrottles, throttledTopics } from "../../../admin/reassignments/throttles.ts";
import { fetchReassignments, spreadReplicas } from "../../../admin/topics/reassignments.ts";
import { describeTopics } from "../../../admin/topics/topics.ts";
import { counted } from "../../../core/base/text.ts";
import type { TopicThrottle } from "../../shapes.ts";
import { audit, type ServedCluster } from "../served-cluster.ts";
import { FieldFailure } from "./request-fields.ts";
import { ThrottleWatch } from "./throttle-watch.ts";

/** Adds the routes for partition reassignment. */
export function addReassignmentRoutes(app: Hono, served: ServedCluster): void {
  const { target, feed } = served;
  const watch = new ThrottleWatch(served);
  addThrottleRoutes(app, served, watch);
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
      throttle?: unknown;
    }>();
    if (body.cancel === true) {
      const open = await target.ask((admin) => fetchReassignments(admin, name));
      await target.ask((admin) => cancelMoves(admin, open));
      const cancelled = open.length;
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
    const rate = rateOf(body.throttle);
    const moves = await target.ask(async (admin) => {
      const [{ partitions }] = await describeTopics(admin, [name]);
      const found = spreadReplicas(await settledReplicas(admin, name, partitions), brokers, replicationFactor).flatMap(
        ({ partition, replicas: after }, index) => {
          const before = partitions[index].replicas;
          return before.join() === after.join() ? [] : [{ partition, before, after }];
        },
      );
      const planned = found.map((move) => ({ ...move, topic: name }));
      if (body.dryRun === false && found.length > 0) await startMoves(admin, planned, rate);
      return found;
    });
    if (body.dryRun === false) audit(feed, `started to move ${counted(moves.length, "partition")} of topic ${name}`);
    if (body.dryRun === false && rate !== null && moves.length > 0) watch.add(name);
    return context.json(moves);
  });
}

function addThrottleRoutes(app: Hono, served: ServedCluster, watch: ThrottleWatch): void {
  const { target, feed } = served;
  const path = "/api/topics/:name/throttle";
  app.get(path, async (context) => {
    const brokers = await target.ask(async (admin) =>
      (await throttledTopics(admin, [context.req.param("name")])).size === 0 ? [] : fetchRates(admin),
    );
    const rates = brokers.flatMap(({ leader, follower }) => [leader ?? [], follower ?? []].flat());
    return context.json({ rate: rates.length === 0 ? null : Math.min(...rates) } satisfies TopicThrottle);
  });
  app.post(path, async (context) => {
    const name = context.req.param("name");
    const rate = rateOf((await context.req.json<{ throttle?: unknown }>()).throttle);
    if (rate === null) {
      const removed = await target.ask((admin) => removeThrottles(admin, [name]));
      if (removed.length > 0) audit(feed, `removed the throttle of topic ${name}`);
    } else {
      await target.ask((admin) => throttleRunningMoves(admin, name, rate));
      audit(feed, `throttled the move of topic ${name} to ${rate} bytes per second`);
      watch.add(name);
    }
    return context.json({ rate } satisfies TopicThrottle);
  });
}

/** Returns the field `throttle` in bytes per second; null if it is empty. */
function rateOf(value: unknown): number | null {
  if (value === undefined || value === null || value === "") return null;
  const rate = typeof value === "string" || typeof value === "number" ? parseRate(String(value)) : null;
  if (rate === null)
    throw new FieldFailure("throttle", `The throttle must be ${RATE_RULE}, not ${JSON.stringify(value)}.`);
  return rate;
}
