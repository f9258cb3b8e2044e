import { type Admin, findController } from "../../admin/admin.ts";
import { alterConfigs } from "../../admin/configs.ts";
import { electLeaders } from "../../admin/topics/elections.ts";
import { createTopic, deleteTopics, describeTopics } from "../../admin/topics/topics.ts";
import { purgeKept } from "../../admin/undo.ts";
import type { RunningCluster } from "../../cluster/running-cluster.ts";
import type { Target } from "../../console/server/target.ts";
import { Failure } from "../../runtime/failure.ts";
import { findChapter } from "../chapters/chapters.ts";

/** A topic like that of the chapter `late`. The route /api/experiment/stale and shared links use it. */
export const STALE_TOPIC = { topic: "breakdown-stale", copies: 2, configs: { "min.insync.replicas": "1" } };
const TIMEOUT_MS = 15_000;
const RETRY_MS = 20;

/**
 * Deletes those of a lesson's topics that exist, and returns their names. They are purged first, because brokers
 * would keep what an unclean election has set aside, and a broker that misses the deletion would set its log aside.
 */
export async function discardTopics(target: Target, admin: Admin, topics: readonly string[]): Promise<string[]> {
  const { runtime } = admin;
  for (const deadline = runtime.wallMs() + TIMEOUT_MS; ; await runtime.pause(RETRY_MS)) {
    const found = (await describeTopics(admin, null)).filter(({ name }) => topics.includes(name));
    try {
      if (target.local?.engine.name === "holdfast")
        for (const { name, topicId } of found) await purgeKept(admin, { topic: name, topicId });
    } catch (error) {
      // Brokers that have just been restarted may not have a controller yet.
      if (error instanceof Failure && runtime.wallMs() < deadline) continue;
      throw error;
    }
    const names = found.map(({ name }) => name);
    if (names.length > 0) await deleteTopics(admin, names);
    return names;
  }
}

async function recreateTopic(
  target: Target,
  name: string,
  replicas: readonly number[],
  configs: Readonly<Record<string, string>>,
  partitions: number,
): Promise<void> {
  await target.ask(async (admin) => {
    const names = async () => (await describeTopics(admin, null)).map((each) => each.name);
    if ((await discardTopics(target, admin, [name])).length > 0)
      await waitUntil(admin, "the previous topic is deleted", async () => !(await names()).includes(name));
    // The controller assigns replicas only to registered brokers, so wait until restarted brokers
    // have registered.
    await waitUntil(admin, "the brokers are registered", async () => {
      const { brokers } = await admin.metadata([]);
      return replicas.every((id) => brokers.some(({ nodeId }) => nodeId === id));
    });
    const spec = { name, partitions: null, replicationFactor: null };
    // Each further partition has the next broker as its leader.
    const assignments = Array.from({ length: partitions }, (_, at) => [
      ...replicas.slice(at),
      ...replicas.slice(0, at),
    ]);
    await createTopic(admin, spec, { "unclean.leader.election.enable": "false", ...configs }, false, assignments);
    await waitUntil(admin, "the topic has its leader", async () => {
      const found = (await describeTopics(admin, null)).find((each) => each.name === name)?.partitions[0];
      if (found?.isr.length !== replicas.length) return false;
      if (found.leader === replicas[0]) return true;
      // A restarted broker cannot lead until the controller has unfenced it, so another replica may
      // have become the leader.
      await electLeaders(admin, "preferred", [{ topic: name, partition: 0 }]);
      return false;
    });
  });
}

/**
 * Pattern that matches the names of chapter topics. These topics are recreated for each run and
 * deleted afterwards.
 */
const CHAPTER_TOPIC = /^lesson-[a-z]+$/;
/** Pattern that matches the names of the page's own topics. Losing their data is acceptable. */
const OWN_TOPIC = /^breakdown(-|$)/;

/** Names of topics for lessons that have their own page. */
const LESSON_PAGES: ReadonlySet<string> = new Set(["story", "mine", "proof"]);

/** Returns whether the topic belongs to a lesson and may therefore be deleted afterwards. */
function isLessonTopic(topic: string): boolean {
  return CHAPTER_TOPIC.test(topic) || LESSON_PAGES.has(topic) || /^breakdown-cost-\d$/.test(topic);
}

/**
 * Throws a `Failure` unless all topics belong to lessons and the cluster is temporary. On a
 * persistent cluster, users may have their own topics with the same names.
 */
export function requireLessonTopics(target: Target, topics: readonly string[]): void {
  requireTemporaryCluster(target);
  const others = topics.filter((topic) => !isLessonTopic(topic));
  if (others.length > 0) throw new Failure(`Only lesson topics can be deleted here, not ${others.join(", ")}.`);
}

/**
 * Creates an empty topic for a chapter, with its partitions and `copies` replicas. Calls `onValid`
 * before changing anything. Returns the ids of the replicas.
 */
export async function prepareChapterTopic(
  target: Target,
  { topic, copies, configs }: { topic: string; copies: number; configs: Readonly<Record<string, string>> },
  onValid?: () => void,
): Promise<readonly number[]> {
  requireTemporaryCluster(target);
  if (topic !== STALE_TOPIC.topic && !CHAPTER_TOPIC.test(topic))
    throw new Failure(`Invalid chapter topic: ${topic}. The name must be "lesson-" followed by lowercase letters.`);
  const up = runningBrokers(target);
  if (!Number.isInteger(copies) || copies < 1 || copies > 3 || up.length < 3)
    throw new Failure("This chapter needs three running brokers.", "Start all brokers.");
  onValid?.();
  const chapter = findChapter(topic.replace(/^lesson-/, ""));
  const first = chapter?.needsQuorum ? await target.ask(awaitController) : up[0];
  const replicas = [first, ...up.filter((id) => id !== first)].slice(0, copies);
  await recreateTopic(target, topic, replicas, configs, chapter?.partitions ?? 1);
  return replicas;
}

async function awaitController(admin: Admin): Promise<number> {
  let controller = -1;
  await waitUntil(admin, "there is an active controller", async () => {
    controller = (await findController(admin)).id ?? -1;
    return controller >= 0;
  });
  return controller;
}

/** Removes the folder of a chapter's topic from a broker's disk. */
export async function eraseReplica(
  target: Target,
  cluster: RunningCluster,
  topic: string,
  broker: number,
): Promise<void> {
  requireTemporaryCluster(target);
  if (!CHAPTER_TOPIC.test(topic)) throw new Failure(`Only the files of chapter topics can be removed, not ${topic}.`);
  await cluster.corrupt(broker, { damage: "remove-folder", topic });
}

/** Runs an unclean leader election. Records that exist only on other replicas are lost. */
export async function electUncleanly(target: Target, topic: string, partition: number): Promise<void> {
  requireTemporaryCluster(target);
  if (topic !== STALE_TOPIC.topic && !CHAPTER_TOPIC.test(topic))
    throw new Failure(`An unclean election is only possible for ${STALE_TOPIC.topic} and chapter topics.`);
  await target.ask(async (admin) => {
    const changes = [{ name: "unclean.leader.election.enable", value: "true" }];
    await alterConfigs(admin, { type: "topic", name: topic }, changes);
    // Request the election explicitly, because the controller checks for leaderless partitions only
    // periodically.
    await electLeaders(admin, "unclean", [{ topic, partition }]);
  });
}

/**
 * Throws a `Failure` if wiping the disk of `broker` (null for all brokers) would lose the user's
 * data.
 */
export async function requireSafeWipe(target: Target, broker: number | null): Promise<void> {
  const advice = "Wipe it on the scratch cluster, which you can start on the Breakdown page.";
  if (broker === null)
    throw new Failure("Only the scratch cluster allows wiping all disks.", "You can start it on the Breakdown page.");
  if (target.local?.plan.ephemeral !== true)
    throw new Failure("This cluster keeps its data, so its disks cannot be wiped here.", advice);
  const others = new Set(runningBrokers(target).filter((id) => id !== broker));
  if (others.size * 2 <= target.localIds.length)
    throw new Failure(
      `Broker ${broker}'s disk can only be wiped while a majority of brokers keeps running without it.`,
      "Start the other brokers first.",
    );
  const topics = await target.ask((admin) => describeTopics(admin, null));
  const userTopics = topics.filter(({ name }) => !CHAPTER_TOPIC.test(name) && !OWN_TOPIC.test(name));
  const onlyCopies = userTopics.flatMap(({ name, partitions }) =>
    partitions
      .filter(({ replicas, isr }) => replicas.includes(broker) && !isr.some((id) => others.has(id)))
      .map(({ partition }) => `${name}-${partition}`),
  );
  if (onlyCopies.length > 0)
    throw new Failure(
      `Broker ${broker}'s disk has the only complete copy of ${onlyCopies.slice(0, 3).join(", ")}.`,
      advice,
    );
}

export function runningBrokers({ local }: Target): number[] {
  return (local?.brokers ?? []).filter(({ state }) => state === "running").map(({ plan }) => plan.id);
}

function requireTemporaryCluster(target: Target): void {
  if (target.local === null)
    throw new Failure("Experiments require a cluster that `holdfast up` started together with this console.");
  if (!target.local.plan.ephemeral)
    throw new Failure("This cluster keeps its data. Run experiments that lose data on a scratch cluster.");
}

/** Waits until `condition` holds. Throws a `Failure` that names `what` on timeout. */
export async function waitUntil({ runtime }: Admin, what: string, condition: () => Promise<boolean>): Promise<void> {
  for (const deadline = runtime.wallMs() + TIMEOUT_MS; runtime.wallMs() < deadline; await runtime.pause(RETRY_MS))
    if (await condition()) return;
  throw new Failure(
    `Timed out after ${TIMEOUT_MS / 1000} s waiting until ${what}.`,
    "Is a majority of the brokers running?",
  );
}
