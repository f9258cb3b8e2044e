import { copiesIn, fetchHealth } from "../../admin/broker-health.ts";
import {
  listUndoable,
  purgeKept,
  restoreKept,
  type UndoEntry,
  type UndoList,
  type UndoProgress,
} from "../../admin/undo.ts";
import { formatBytes } from "../../core/base/text.ts";
import { ZERO_UUID } from "../../core/base/uuid.ts";
import { UNDO_WINDOW } from "../../core/metadata/undo-notes.ts";
import { missingText } from "../../core/undo/missing.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { confirmPlan } from "../confirm.ts";
import { withCommandPrefix } from "../invocation.ts";
import { noteUnfinished } from "../missed-target.ts";
import { setAsideText } from "../output/damage-text.ts";
import { counted, note, print, printJson, table } from "../output/output.ts";
import { type CommonOptions, withAdmin } from "../with-admin.ts";

export interface RestoreCommandOptions extends CommonOptions {
  readonly as?: string;
  readonly replace?: boolean;
  readonly acceptLoss?: boolean;
  readonly allowNewReaders?: boolean;
}

export interface PurgeOptions extends CommonOptions {
  readonly yes?: boolean;
}

const PROGRESS_MS = 2000;
const CAUSES = {
  "delete-topic": "topic deleted",
  "delete-records": "records deleted",
  retention: "retention lowered",
  compaction: "compaction enabled",
} as const;
const TURN_ON = `To keep a day from now on, run \`holdfast config alter broker ${UNDO_WINDOW}=86400000\`.`;

export async function list(options: CommonOptions): Promise<void> {
  const found = await withAdmin(options, listUndoable);
  if (options.json) return printJson(found);
  const { entries, windowMs } = found;
  if (entries.length === 0) {
    print(windowMs > 0 ? "Nothing can be undone." : withCommandPrefix(`The undo is off. ${TURN_ON}`));
  } else {
    print(entriesText(entries));
    for (const { id, missing, restoringAs, restoredAs } of entries) {
      if (restoredAs !== null) note(`${id} has been restored as ${restoredAs}.`);
      if (missing.length > 0) note(`${id} needs --accept-loss, because ${missingText(missing)}.`);
      if (restoringAs !== null) note(`${restoringAs} is not fully restored yet, and is closed to clients until it is.`);
    }
    // A topic that a restore has replaced is the newest entry, but hardly the one that its user misses.
    const restored = new Set(entries.map(({ restoredAs }) => restoredAs));
    const next = entries.find(({ restoredAs, topic }) => restoredAs === null && !restored.has(topic));
    const isAmbiguous = entries.some((entry) => entry !== next && entry.topic === next?.topic);
    if (next !== undefined)
      note(`\nTo restore one, run for example \`holdfast undo restore ${isAmbiguous ? next.id : next.topic}\`.`);
  }
  noteMissing(found, "may keep more");
}

export async function restore(target: string, options: RestoreCommandOptions): Promise<void> {
  const { entry, result } = await withAdmin(options, async (admin) => {
    const entry = choose(await listUndoable(admin), target, options.as ?? target);
    return { entry, result: await restoreKept(admin, entry, { ...options, name: options.as, onProgress: progress() }) };
  });
  const { topic, offsets, partitions, groups, undecidedTransactions, missing } = result;
  // Only the copying finds such transactions, so the command cannot refuse beforehand.
  if (undecidedTransactions > 0)
    (options.acceptLoss ? note : noteUnfinished)(
      `Transactions without a known outcome were restored as aborted (${counted(undecidedTransactions, "marker")}). With --accept-loss, that counts as success.`,
    );
  if (options.json) return printJson({ id: entry.id, ...result });
  if (entry.restoredAs === topic && !(options.replace && entry.cause !== "delete-topic"))
    return print(`${topic} has been restored already. To get another copy, choose a name with --as.`);
  print(`Restored ${topic}: ${counted(offsets, "offset")} in ${counted(partitions, "partition")}.`);
  if (missing.length > 0) note(`The restore is partial: ${missingText(missing)}.`);
  if (groups.length > 0) print(`Restored the positions of ${counted(groups.length, "group")}: ${groups.join(", ")}`);
  if (entry.cause === "delete-topic") return;
  note(`${topic} has no retention limit, so delete it when you are done. ${entry.topic} is unchanged.`);
  if (entry.cause !== "delete-records")
    note(`If you have not corrected the config of ${entry.topic} yet, it goes on removing records.`);
}

export async function purge(target: string, options: PurgeOptions): Promise<void> {
  const { found, live, reports } = await withAdmin(options, async (admin) => {
    const { topics, brokers } = await admin.metadata(null);
    const ids = brokers.map(({ nodeId }) => nodeId);
    const [found, reports] = await Promise.all([listUndoable(admin), fetchHealth(admin, ids, [])]);
    return { found, reports, live: topics.find(({ name }) => name === target) };
  });
  // A lowered retention may not have removed anything yet, and must then keep nothing.
  const topics = new Map(live === undefined ? [] : [[live.topicId, target]]);
  for (const { topicId, topic } of matching(found, target)) topics.set(topicId, topic);
  if (topics.size === 0) throw nothingKept(found, target);
  const entries = found.entries.filter(({ topicId }) => topics.has(topicId));
  const names = new Set(topics.values());
  const others = [...reports]
    .flatMap(([broker, health]) =>
      typeof health === "number" ? [] : copiesIn(health).map((copy) => ({ broker, ...copy })),
    )
    .filter(({ topic, topicId }) => (topicId === ZERO_UUID ? names.has(topic) : topics.has(topicId)));
  const plan = [
    entries.length > 0
      ? `This erases for good:\n${entriesText(entries)}`
      : `Nothing is kept of ${target} for an undo. What earlier changes of its limits remove will not be kept either.`,
    "Any other retained copies of the topic are erased too.",
    ...(others.length > 0 ? [setAsideText(others)] : []),
  ].join("\n");
  if (!options.json) print(plan);
  await confirmPlan(plan, options);
  const missing = new Set<number>();
  await withAdmin(options, async (admin) => {
    for (const [topicId, topic] of topics)
      for (const id of (await purgeKept(admin, { topic, topicId })).missingBrokers) missing.add(id);
  });
  const missingBrokers = [...missing];
  if (missingBrokers.length > 0) process.exitCode = ExitCode.failure;
  if (options.json) return printJson({ purged: entries.map(({ id }) => id), missingBrokers });
  print(missingBrokers.length === 0 ? "Purged." : "Purged on the brokers that respond.");
  noteMissing({ missingBrokers }, "will erase the data on returning, unless it runs Apache Kafka");
}

function matching({ entries }: UndoList, target: string): UndoEntry[] {
  const byId = entries.filter(({ id }) => id === target);
  return byId.length > 0 ? byId : entries.filter(({ topic }) => topic === target);
}

/** `name` is that of the new topic. An unfinished restore under that name decides between several entries. */
function choose(found: UndoList, target: string, name: string): UndoEntry {
  const entries = matching(found, target);
  const entry = entries.length === 1 ? entries[0] : entries.find(({ restoringAs }) => restoringAs === name);
  if (entry !== undefined) return entry;
  if (entries.length === 0) throw nothingKept(found, target);
  const text = `Several things are kept of ${target}:\n${entriesText(entries)}`;
  throw new Failure(text, "Give the id of one instead of the topic's name.", ExitCode.usage);
}

function nothingKept({ windowMs, missingBrokers }: UndoList, target: string): Failure {
  const text = `Nothing is kept of ${target}${missingBrokers.length > 0 ? " on the brokers that respond" : ""}.`;
  return new Failure(
    text,
    windowMs > 0
      ? "`holdfast undo` lists what is, and `holdfast undo copies` all other copies."
      : `The undo is off. ${TURN_ON}`,
  );
}

function entriesText(entries: readonly UndoEntry[]): string {
  return table(
    ["ID", "TOPIC", "WHAT", "BY", "WHEN", "OFFSETS", "ON DISK", "KEPT UNTIL"],
    entries.map(({ id, topic, cause, by, timeMs, offsets, bytes, untilMs }) => [
      id,
      topic,
      CAUSES[cause],
      by,
      timeText(timeMs),
      offsets,
      formatBytes(bytes),
      timeText(untilMs),
    ]),
  );
}

export function timeText(ms: number): string {
  const date = new Date(ms);
  return Number.isNaN(date.getTime()) ? "never" : date.toISOString().replace(/\.\d+Z$/, "Z");
}

export function noteMissing({ missingBrokers }: Pick<UndoList, "missingBrokers">, consequence: string): void {
  for (const id of missingBrokers) note(`Broker ${id} did not respond, and ${consequence}.`);
}

function progress(): (progress: UndoProgress) => void {
  let shownMs = Date.now();
  return ({ step, done, total }) => {
    if (Date.now() - shownMs < PROGRESS_MS * (step === "records" ? 1 : 2)) return;
    shownMs = Date.now();
    if (step === "records") note(`Restored ${done} of ${total} offsets…`);
    else note(`Waiting for ${counted(total, "open transaction")} to end or time out…`);
  };
}
