import type { Hono } from "hono";
import type { Admin } from "../../../admin/admin.ts";
import { alterConfigs } from "../../../admin/configs.ts";
import { type DeletionTarget, deleteRecords, planDeletion } from "../../../admin/records/delete-records.ts";
import { previewConfigChange } from "../../../admin/retention/change-preview.ts";
import { electLeaders, planElections } from "../../../admin/topics/elections.ts";
import { setProtection } from "../../../admin/topics/protection.ts";
import { fetchTopicGroups, topicFigures } from "../../../admin/topics/topic-figures.ts";
import { addPartitions, createTopic, deleteTopicAndWait, describeTopics } from "../../../admin/topics/topics.ts";
import { counted } from "../../../core/base/text.ts";
import { GROUP_COORDINATOR } from "../../../core/metadata/coordinator-types.ts";
import { Failure } from "../../../runtime/failure.ts";
import type { ElectionKind, RecordDeletion, Topic, TopicGroups } from "../../shapes.ts";
import { sumEndOffsetsByTopic } from "../end-offsets.ts";
import type { LastKnown } from "../last-known.ts";
import { audit, type ServedCluster } from "../served-cluster.ts";
import { fetchTopicDetail } from "../topic-detail.ts";
import { FieldFailure, requireTypedName } from "./request-fields.ts";
import { suggestingNames } from "./unknown-name.ts";

/** Adds the routes that list, show and change topics, and elect their leaders. */
export function addTopicRoutes(app: Hono, { target, feed, recorder }: ServedCluster, known: LastKnown): void {
  const fetchTopics = known.follow<readonly Topic[]>((admin) => describeTopics(admin, null));
  app.get("/api/topics", async (context) => context.json(await fetchTopics()));
  app.get("/api/topic-figures", async (context) => context.json(await known.ask("figures", topicFigures)));
  app.get("/api/topics/:name", async (context) => {
    const name = context.req.param("name");
    const listNames = async () => (await target.ask((admin) => describeTopics(admin, null))).map((each) => each.name);
    return context.json(
      await suggestingNames(
        name,
        "UNKNOWN_TOPIC_OR_PARTITION",
        () => known.ask(`topic ${name}`, (admin) => fetchTopicDetail(admin, name)),
        listNames,
      ),
    );
  });
  app.get("/api/ends", async (context) => context.json(await target.ask(sumEndOffsetsByTopic)));
  if (recorder !== undefined) app.get("/api/throughput", async (context) => context.json(await recorder.throughput()));
  app.post("/api/topics", async (context) => {
    const body = await context.req.json<{
      name: string;
      partitions: number;
      replicas: number;
      configs: Record<string, string>;
    }>();
    const spec = { name: String(body.name), partitions: body.partitions, replicationFactor: body.replicas };
    const made = await target.ask((admin) => createTopic(admin, spec, body.configs ?? {}, false));
    audit(feed, `created topic ${made.name}`);
    return context.json(made);
  });
  app.get("/api/topics/:name/groups", async (context) => {
    const name = context.req.param("name");
    const found: TopicGroups = await target.ask((admin) => fetchTopicGroups(admin, name));
    if (context.req.query("problems") !== "1") return context.json(found.groups);
    return context.json({ ...found, offlinePartitions: await target.ask(countOfflineOffsetsPartitions) });
  });
  app.post("/api/topics/:name/partitions", async (context) => {
    const name = context.req.param("name");
    const { count } = await context.req.json<{ count: unknown }>();
    if (typeof count !== "number" || !Number.isSafeInteger(count) || count < 1)
      throw new FieldFailure("count", "The partition count must be a whole number of at least 1.");
    await target.ask((admin) => addPartitions(admin, name, count));
    audit(feed, `raised the number of partitions of topic ${name} to ${count}`);
    return context.json({ name, partitions: count });
  });
  app.post("/api/topics/:name/delete-records", async (context) => {
    const name = context.req.param("name");
    const body = await context.req.json<{
      partition: unknown;
      target: unknown;
      previewed: unknown;
      typed: string;
      dryRun: unknown;
    }>();
    const [partitions, wanted] = [parsePartitions(body.partition), parseDeletionTarget(body.target)];
    const current = await target.ask((admin) => planDeletion(admin, name, partitions, wanted));
    const plan = body.previewed === undefined ? current : limitToPreview(current, body.previewed);
    if (body.dryRun !== false) return context.json({ plan, done: false });
    requireTypedName(body.typed, name, "topic");
    await target.ask((admin) => deleteRecords(admin, plan));
    const count = plan.reduce((sum, { start, before }) => sum + before - start, 0);
    audit(feed, `deleted ${counted(count)} from topic ${name}`);
    return context.json({ plan, done: true });
  });
  app.post("/api/topics/:name/delete", async (context) => {
    const name = context.req.param("name");
    const { typed } = await context.req.json<{ typed: string }>();
    requireTypedName(typed, name, "topic");
    await target.ask((admin) => deleteTopicAndWait(admin, name));
    audit(feed, `deleted topic ${name}`);
    return context.json({ deleted: name });
  });
  app.post("/api/topics/:name/config", async (context) => {
    const name = context.req.param("name");
    const { key, value } = await context.req.json<{ key: string; value: string | null }>();
    await target.ask((admin) => alterConfigs(admin, { type: "topic", name }, [{ name: key, value }]));
    audit(feed, value === null ? `reset ${key} of topic ${name}` : `set ${key} of topic ${name} to ${value}`);
    return context.json({ key, value });
  });
  app.post("/api/topics/:name/config-preview", async (context) => {
    const resource = { type: "topic", name: context.req.param("name") } as const;
    const { key, value } = await context.req.json<{ key: string; value: string | null }>();
    return context.json(await target.ask((admin) => previewConfigChange(admin, resource, [{ name: key, value }])));
  });
  app.post("/api/topics/:name/protection", async (context) => {
    const name = context.req.param("name");
    const { isProtected } = await context.req.json<{ isProtected: unknown }>();
    if (typeof isProtected !== "boolean") throw new Failure("`isProtected` must be true or false.");
    await target.ask((admin) => setProtection(admin, name, isProtected));
    audit(feed, `${isProtected ? "protected" : "lifted the protection of"} topic ${name}`);
    return context.json({ name, isProtected });
  });
  app.get("/api/topics/:name/elections", async (context) => {
    const name = context.req.param("name");
    const kind = parseElectionKind(context.req.query("kind"));
    return context.json(await target.ask((admin) => planElections(admin, name, null, kind)));
  });
  app.post("/api/topics/:name/elections", async (context) => {
    const topic = context.req.param("name");
    const body = await context.req.json<{ kind: string; typed: string; partitions: number[] }>();
    const kind = parseElectionKind(body.kind);
    if (kind === "unclean") requireTypedName(body.typed, topic, "topic");
    if (!Array.isArray(body.partitions)) throw new Failure("`partitions` must be a list of partition numbers.");
    const places = body.partitions.map((partition) => ({ topic, partition: Number(partition) }));
    const elected = await target.ask((admin) => electLeaders(admin, kind, places));
    for (const { partition, leader } of elected)
      audit(feed, `${kind} election of ${topic}-${partition}: broker ${leader} leads`);
    return context.json(elected);
  });
}

/**
 * Returns the number of leaderless partitions of `__consumer_offsets`. The groups in these
 * partitions have no coordinator, so no broker lists them.
 */
async function countOfflineOffsetsPartitions(admin: Admin): Promise<number> {
  const { topics } = await admin.metadata([GROUP_COORDINATOR.topic]);
  return topics.flatMap(({ partitions }) => partitions).filter(({ leaderId }) => leaderId < 0).length;
}

/** Returns the partition that a page requested, as a list, or null for all partitions. */
function parsePartitions(partition: unknown): number[] | null {
  if (partition === undefined || partition === null) return null;
  if (typeof partition !== "number" || !Number.isSafeInteger(partition) || partition < 0)
    throw new FieldFailure("partition", "Invalid partition number.");
  return [partition];
}

/**
 * Validates the offset or time up to which a page wants to delete records. Throws a `Failure` that
 * names the invalid field.
 */
function parseDeletionTarget(target: unknown): DeletionTarget {
  const { kind, offset, ms } = (target ?? {}) as { kind?: unknown; offset?: unknown; ms?: unknown };
  if (kind === "all") return { kind };
  if (kind === "offset") {
    if (typeof offset !== "number" || !Number.isSafeInteger(offset) || offset < 0)
      throw new FieldFailure("value", "The offset must be a whole number.");
    return { kind, offset };
  }
  if (kind !== "time") throw new FieldFailure("target", 'The target must be "all", "offset" or "time".');
  if (typeof ms !== "number" || !Number.isSafeInteger(ms) || ms < 0)
    throw new FieldFailure("value", "Enter a date and time.");
  return { kind, ms };
}

/**
 * Limits a deletion plan to the previewed records, so that records produced after the preview are
 * kept.
 */
function limitToPreview(plan: readonly RecordDeletion[], previewed: unknown): RecordDeletion[] {
  if (!Array.isArray(previewed) || !previewed.every((each) => Number.isSafeInteger(each?.before)))
    throw new Failure("`previewed` must be the plan that a dry run returned.");
  const limits = new Map<number, number>(previewed.map(({ partition, before }) => [partition, before]));
  return plan
    .map((each) => ({ ...each, before: Math.min(each.before, limits.get(each.partition) ?? 0) }))
    .filter(({ start, before }) => before > start);
}

function parseElectionKind(text: string | undefined): ElectionKind {
  if (text === "preferred" || text === "unclean") return text;
  throw new Failure(`Unknown election kind: ${text ?? "(none)"}.`, 'Use "preferred" or "unclean".');
}
