import { Apis, type RequestOf, type ResponseOf } from "../core/protocol/apis.ts";
import { ErrorCode, errorMessage } from "../core/protocol/errors.ts";
import { Failure, NoResponseFailure } from "../runtime/failure.ts";
import type { Admin } from "./admin.ts";
import type { BrokerLink } from "./client/broker-link.ts";
import type { UndoEntry, UndoList, UndoProgress, UndoResult } from "./undo-reports.ts";

export type { UndoEntry, UndoList, UndoProgress, UndoResult };

type Order = NonNullable<RequestOf<typeof Apis.DescribeCluster>["undo"]>;
type Answer = NonNullable<ResponseOf<typeof Apis.DescribeCluster>["undo"]>;

const POLL_MS = 100;
/** Response timeout, in ms. A broker waits for the others, and for the controller. */
const RESPONSE_TIMEOUT_MS = 20_000;
/** A broker responds to the requests of a restore immediately. */
const POLL_TIMEOUT_MS = 5000;

export interface RestoreOptions {
  /** Name of the new topic; `defaultRestoreName` by default. */
  readonly name?: string;
  /** Whether a topic with that name is deleted first. It is then kept like any other. */
  readonly replace?: boolean;
  readonly acceptLoss?: boolean;
  /** Whether clients that could not read the records may read the new topic. */
  readonly allowNewReaders?: boolean;
  readonly onProgress?: (progress: UndoProgress) => void;
}

const ADVICE: Readonly<Record<number, string>> = {
  [ErrorCode.TOPIC_ALREADY_EXISTS]:
    "Choose another name with --as. With --replace, the restore deletes that topic, which is then kept too.",
  [ErrorCode.NOT_ENOUGH_REPLICAS]:
    "Start any brokers that are down, or use --accept-loss to restore what is available.",
  [ErrorCode.KAFKA_STORAGE_ERROR]:
    "Free some space, for example with `holdfast undo purge` of another topic. Then run the command again to continue.",
  [ErrorCode.REQUEST_TIMED_OUT]: "Check `holdfast status`, and run the command again to continue.",
};

export async function listUndoable(admin: Admin): Promise<UndoList> {
  const what = "Cannot list what can be undone";
  const { windowMs, missingBrokers, entries } = await askAny(admin, { action: "list" }, what, RESPONSE_TIMEOUT_MS);
  return {
    windowMs,
    missingBrokers,
    entries: entries.map((entry) => ({
      ...entry,
      cause: entry.cause as UndoEntry["cause"],
      offsets: entry.partitions.reduce((sum, { from, to }) => sum + to - from, 0),
      partitions: entry.partitions.map((range, partition) => ({ partition, ...range })),
      isComplete: entry.partitions.every(({ isComplete }) => isComplete),
    })),
  };
}

/** Returns the name of an unfinished restore, or a deleted topic's own name, or else `TOPIC-restored`. */
export function defaultRestoreName({ topic, cause, restoringAs }: UndoEntry): string {
  return restoringAs ?? (cause === "delete-topic" ? topic : `${topic.slice(0, 240)}-restored`);
}

/** Restores an entry as a new topic. One broker does the work; if it fails, another one continues. */
export async function restoreKept(admin: Admin, entry: UndoEntry, options: RestoreOptions = {}): Promise<UndoResult> {
  const { runtime } = admin;
  const { name = defaultRestoreName(entry), replace: replaces, acceptLoss: acceptsLoss, onProgress } = options;
  const attempt = `${runtime.wallMs()}-${runtime.below(2 ** 30)}`;
  const choices = { name, replaces, acceptsLoss, allowsNewReaders: options.allowNewReaders };
  const order = { action: "restore", attempt, id: entry.id, topicId: entry.topicId, ...choices };
  const what = `Cannot restore ${entry.topic}`;
  const session: Session = { link: null };
  for (; ; await runtime.pause(POLL_MS)) {
    const answer = await askAny(admin, order, what, POLL_TIMEOUT_MS, session);
    const { step, done, total, partitions, groups, undecidedTransactions, missing } = answer;
    if (step === "done") return { topic: name, partitions, offsets: total, groups, undecidedTransactions, missing };
    if (total > 0) onProgress?.({ step: step as UndoProgress["step"], done, total });
  }
}

/** Erases everything that is kept of a topic. The brokers that are missing erase theirs when they return. */
export async function purgeKept(
  admin: Admin,
  { topic, topicId }: Pick<UndoEntry, "topic" | "topicId">,
): Promise<{ readonly missingBrokers: readonly number[] }> {
  const what = `Cannot purge ${topic}`;
  const { missingBrokers } = await askAny(admin, { action: "purge", topicId }, what, RESPONSE_TIMEOUT_MS);
  return { missingBrokers };
}

/** The broker that got the previous request, which gets the next one too while it responds. */
interface Session {
  link: BrokerLink | null;
}

async function askAny(
  admin: Admin,
  undo: Order,
  what: string,
  timeoutMs: number,
  session: Session = { link: null },
): Promise<Answer> {
  const { runtime } = admin;
  for (const deadline = runtime.wallMs() + admin.retryLimitMs; ; await runtime.pause(POLL_MS)) {
    try {
      session.link ??= await admin.any();
      return await ask(session.link, undo, what, timeoutMs);
    } catch (error) {
      if (!(error instanceof NoResponseFailure) || runtime.wallMs() >= deadline) throw error;
      session.link = null;
    }
  }
}

async function ask(link: BrokerLink, undo: Order, what: string, timeoutMs: number): Promise<Answer> {
  const isKnown = (link.versionOf(Apis.DescribeCluster) ?? 0) >= 2;
  const response = isKnown ? await link.call(Apis.DescribeCluster, { undo }, timeoutMs) : null;
  if (response !== null && response.errorCode !== ErrorCode.NONE) {
    const { errorCode, errorMessage: message } = response;
    const text = `${what}: ${(message || errorMessage(errorCode)).replace(/\.$/, "")}.`;
    const failure = new Failure(text, ADVICE[errorCode]);
    throw errorCode === ErrorCode.POLICY_VIOLATION ? failure.withCode("POLICY_VIOLATION") : failure;
  }
  if (response?.undo == null)
    throw new Failure(`${what}: the broker is Apache Kafka or an earlier release of Holdfast, which keeps nothing.`);
  return response.undo;
}
