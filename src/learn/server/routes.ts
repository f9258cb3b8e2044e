import type { Hono } from "hono";
import { describeTopics } from "../../admin/topics/topics.ts";
import { type ControlRequest, executeCommand, FAULTS, type FaultVerb } from "../../cluster/faults/faults.ts";
import type { RunningCluster } from "../../cluster/running-cluster.ts";
import type { StoryBase } from "../../console/event.ts";
import type { ConsoleFeed } from "../../console/server/feed/feed.ts";
import { fetchPartitionView } from "../../console/server/partition-view.ts";
import { wholeNumberParam } from "../../console/server/routes/request-fields.ts";
import type { MoreRoutes } from "../../console/server/routes/routes.ts";
import {
  audit,
  brokerProcesses,
  commonStatus,
  noFaultsReason,
  type ServedCluster,
} from "../../console/server/served-cluster.ts";
import type { Target } from "../../console/server/target.ts";
import { Failure } from "../../runtime/failure.ts";
import { GROUP_STEPS } from "../chapters/chapter.ts";
import {
  electUncleanly,
  eraseReplica,
  prepareChapterTopic,
  requireLessonTopics,
  requireSafeWipe,
  STALE_TOPIC,
} from "./chapter-topics.ts";
import { type KitchenRequest, runKitchen } from "./kitchen.ts";
import { LessonGroups } from "./lesson-groups.ts";
import { deleteExistingTopics, Lessons } from "./lessons.ts";
import { type PaymentRequest, runPayment } from "./payment.ts";
import { addProtocolRoutes } from "./protocol-groups.ts";
import type { Scratch } from "./scratch.ts";
import {
  ensureTopic,
  type ReadRequest,
  type RunRequest,
  readFromEach,
  runProducer,
  runReader,
} from "./story-actions.ts";
import { GroupMembers, type GroupStepRequest } from "./team.ts";

/** Delay added to each write to a slow disk, in ms. */
const SLOW_DISK_MS = 250;

interface CourseCluster extends ServedCluster<ConsoleFeed> {
  /** Second cluster for destructive experiments; null if these routes serve that cluster. */
  readonly scratch: Scratch | null;
}

/**
 * Returns a function that extends the console with the routes for the first page and the lessons.
 */
export function courseRoutes(scratch: Scratch | null): MoreRoutes<ConsoleFeed> {
  return (app, subject) => {
    const team = new GroupMembers(subject.target, subject.feed);
    addProtocolRoutes(app, subject);
    addStoryRoutes(app, { ...subject, scratch }, team);
    addFaultRoutes(app, { ...subject, scratch }, team);
  };
}

function addStoryRoutes(app: Hono, subject: CourseCluster, team: GroupMembers): void {
  const { target, feed, scratch } = subject;
  app.get("/api/story", async (context) => {
    const { topic = "breakdown" } = context.req.query();
    const partition = wholeNumberParam(context, "partition", 0);
    const seq = feed.newest;
    let view: StoryBase["view"] = null;
    let brokers: readonly number[] = target.localIds;
    try {
      const found = await target.ask(async (admin) => {
        const known = (await admin.metadata([])).brokers.map((broker) => broker.nodeId);
        const names = (await describeTopics(admin, null)).map((each) => each.name);
        return { known, view: names.includes(topic) ? await fetchPartitionView(admin, topic, partition) : null };
      });
      view = found.view;
      brokers = [...new Set([...brokers, ...found.known, ...(view?.replicas ?? [])])].sort((a, b) => a - b);
    } catch (error) {
      // If no broker responds, show only the data from the process supervisor.
      if (!(error instanceof Failure)) throw error;
    }
    const { clusterId } = target.local?.plan ?? { clusterId: "" };
    const scratchState: StoryBase["scratch"] =
      scratch === null ? "here" : scratch.noStartReason === null ? scratch.state : null;
    const base: StoryBase = {
      scratch: scratchState,
      view,
      brokers,
      clusterId,
      processes: brokerProcesses(target),
      seq,
      ...commonStatus(subject),
    };
    return context.json(base);
  });
  app.post("/api/story/topic", async (context) => {
    const { topic, replicas } = await context.req.json<{ topic: string; replicas: number }>();
    await ensureTopic(target, String(topic), Number(replicas));
    return context.json({ topic });
  });
  app.post("/api/run", async (context) =>
    context.json(await runProducer(target, feed, parseRun(await context.req.json<RunRequest>()))),
  );
  app.post("/api/read", async (context) =>
    context.json(await runReader(target, feed, await context.req.json<ReadRequest>())),
  );
  app.post("/api/kitchen", async (context) => {
    const { topic, group, saves } = await context.req.json<KitchenRequest>();
    return context.json(await runKitchen(target, feed, { topic: String(topic), group: String(group), saves }));
  });
  app.post("/api/payment", async (context) => {
    const { topic, values, runs, commits } = await context.req.json<PaymentRequest>();
    const areStringLists = [values, runs].every(
      (list) => Array.isArray(list) && list.every((each) => typeof each === "string"),
    );
    if (!areStringLists || values.length === 0 || values.length !== runs.length)
      throw new Failure("`values` and `runs` must be non-empty lists of strings with the same length.");
    return context.json(
      await runPayment(target, feed, { topic: String(topic), values, runs, commits: commits === true }),
    );
  });
  app.post("/api/team", async (context) => {
    const { topic, name, step } = await context.req.json<GroupStepRequest>();
    if (!GROUP_STEPS.includes(step))
      throw new Failure(`The step must be one of ${GROUP_STEPS.join(", ")}, not ${JSON.stringify(step)}.`);
    return context.json(await team.runStep({ topic: String(topic), name: String(name), step }));
  });
  app.post("/api/read-each", async (context) =>
    context.json(await readFromEach(target, feed, await context.req.json<ReadRequest>())),
  );
}

function parseRun(body: RunRequest): RunRequest {
  if (typeof body.value !== "string" || typeof body.topic !== "string")
    throw new Failure("The topic and the message must be strings.");
  return { ...body, acks: body.acks === 0 || body.acks === 1 ? body.acks : -1 };
}

interface FaultRequest extends LessonField {
  readonly verb: string;
  readonly broker: number | null;
}

interface LessonField {
  /**
   * Id of the lesson that undoes the request when it ends; omitted if the user acts outside a
   * lesson.
   */
  readonly lesson?: unknown;
}

interface TopicsField {
  readonly topics?: unknown;
}

function parseLessonId({ lesson }: LessonField): string | null {
  if (lesson === undefined) return null;
  if (typeof lesson === "string" && /^\w{1,64}$/.test(lesson)) return lesson;
  throw new Failure(`Invalid lesson: ${JSON.stringify(lesson)}. It must be 1 to 64 letters or digits.`);
}

function parseLessonTopics(target: Target, { topics }: TopicsField): readonly string[] {
  if (!Array.isArray(topics) || topics.some((topic) => typeof topic !== "string"))
    throw new Failure("`topics` must be a list of topic names.");
  requireLessonTopics(target, topics);
  return topics;
}

/** Returns the cluster into which faults can be injected. Throws a `Failure` if there is none. */
function breakableCluster(target: Target): RunningCluster {
  const reason = noFaultsReason(target);
  if (reason !== null || target.local === null) throw new Failure(reason ?? "");
  return target.local;
}

/** Adds the routes that inject faults, including those that lose data on purpose. */
function addFaultRoutes(app: Hono, { target, feed, scratch }: CourseCluster, team: GroupMembers): void {
  const lessons = new Lessons(target, feed);
  const groups = new LessonGroups(target, feed);
  // A lesson may still be deleting its topics when the learner opens the next one, so these
  // requests run one at a time.
  let lastWork: Promise<unknown> = Promise.resolve();
  const runInTurn = <T>(work: () => Promise<T>): Promise<T> => {
    const done = lastWork.then(work, work);
    lastWork = done;
    return done;
  };
  const inject = async (body: FaultRequest): Promise<object> => {
    const { verb, broker } = body;
    const lesson = parseLessonId(body);
    const local = breakableCluster(target);
    if (broker !== null && !target.localIds.includes(broker)) throw new Failure(`Unknown broker: ${broker}.`);
    if (!FAULTS.some((each) => each === verb)) throw new Failure(`Unknown fault: ${JSON.stringify(verb)}.`);
    if (verb === "wipe" && scratch !== null) await requireSafeWipe(target, broker);
    audit(feed, `${verb} broker ${broker ?? "all"}`);
    const others = target.localIds.filter((id) => id !== broker);
    const request: ControlRequest = {
      verb: verb as FaultVerb,
      broker,
      ...(verb === "partition" && broker !== null ? { partition: { a: [broker], b: others, oneWay: false } } : {}),
      ...(verb === "slow-disk" ? { msPerWrite: SLOW_DISK_MS } : {}),
    };
    const processes = await (lesson === null
      ? executeCommand(local, request)
      : runInTurn(() => lessons.inject(lesson, local, request)));
    for (const id of broker === null ? target.localIds : [broker]) feed.add({ broker: id, kind: "fault", cause: verb });
    return { processes };
  };
  app.post("/api/fault", async (context) => context.json(await inject(await context.req.json<FaultRequest>())));
  app.post("/api/experiment/cut-and-send", async (context) => {
    const body = await context.req.json<RunRequest & FaultRequest>();
    return context.json(await runProducer(target, feed, parseRun(body), () => inject({ ...body, verb: "partition" })));
  });
  app.post("/api/experiment/stale", async (context) => {
    const prepared = { topic: STALE_TOPIC.topic, replicas: await prepareChapterTopic(target, STALE_TOPIC) };
    audit(feed, `prepared ${prepared.topic} for the experiment with a stale replica`);
    return context.json(prepared);
  });
  app.post("/api/chapter", async (context) => {
    const body = await context.req.json<Parameters<typeof prepareChapterTopic>[1] & LessonField>();
    const topic = String(body.topic);
    const lesson = parseLessonId(body);
    team.endAll();
    await runInTurn(() =>
      prepareChapterTopic(target, { topic, copies: Number(body.copies), configs: body.configs ?? {} }, () => {
        if (lesson !== null) lessons.takeTopic(lesson, topic);
      }),
    );
    audit(feed, `created ${topic} for a chapter`);
    return context.json({ topic });
  });
  app.post("/api/lesson/begin", async (context) => {
    const body = await context.req.json<TopicsField & LessonField>();
    const topics = parseLessonTopics(target, body);
    const lesson = parseLessonId(body);
    if (lesson === null) throw new Failure("`lesson` is required: an id that the page has chosen.");
    await runInTurn(() => lessons.begin(lesson, topics));
    return context.json({ lesson });
  });
  app.post("/api/lesson/end", async (context) => {
    const body = await context.req.json<TopicsField & LessonField>();
    const lesson = parseLessonId(body);
    const topics = await (lesson === null
      ? resetCluster(parseLessonTopics(target, body))
      : runInTurn(() => lessons.end(lesson, () => team.endAll())));
    if (topics.length > 0) {
      audit(feed, `ended a lesson, and deleted ${topics.join(", ")}`);
      groups.deleteUnused();
    }
    return context.json({ topics });
  });
  /**
   * Ends all faults and deletes `topics`. Used by callers that specify topics instead of a lesson.
   */
  const resetCluster = async (topics: readonly string[]): Promise<readonly string[]> => {
    const local = breakableCluster(target);
    team.endAll();
    await runInTurn(async () => {
      const processes = await executeCommand(local, { verb: "heal", broker: null });
      for (const { broker } of processes) feed.add({ broker, kind: "fault", cause: "heal" });
      await deleteExistingTopics(target, topics);
    });
    return topics;
  };
  app.post("/api/experiment/unclean", async (context) => {
    const { topic, partition } = await context.req.json<{ topic: string; partition: number }>();
    await electUncleanly(target, String(topic), Number(partition));
    audit(feed, `requested an unclean leader election for ${topic}`);
    return context.json({ topic });
  });
  app.post("/api/experiment/erase", async (context) => {
    const { topic, broker } = await context.req.json<{ topic: string; broker: number }>();
    await eraseReplica(target, breakableCluster(target), String(topic), broker);
    audit(feed, `removed the folder of ${topic} on broker ${broker}`);
    feed.add({ broker, kind: "fault", cause: "remove-folder", topic, partition: 0 });
    return context.json({ topic });
  });
  app.post("/api/scratch", async (context) => {
    const { on } = await context.req.json<{ on: boolean }>();
    if (scratch === null)
      throw new Failure("The scratch cluster can only be started or stopped from the main cluster.");
    if (on) await scratch.start();
    else await scratch.close();
    audit(feed, on ? "started a scratch cluster" : "deleted the scratch cluster");
    return context.json({ state: scratch.state });
  });
}
