import type { Admin } from "../../admin/admin.ts";
import { describeDenials } from "../../admin/applications/failed-requests.ts";
import { NotAcceptedFailure } from "../../admin/client/connection-advice.ts";
import { listGroups } from "../../admin/groups/groups.ts";
import { COORDINATOR_ADVICE, describeCoordinatorMove } from "../../admin/why/why-coordinator.ts";
import { TRANSACTION_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import { Failure, NoResponseFailure } from "../../runtime/failure.ts";
import { clearInterval, performance, setInterval } from "../../runtime/time/real-time.ts";
import { servedMs } from "../../runtime/time/served-time.ts";
import { asHoldfastError, HoldfastError, type HoldfastErrorCode } from "../error.ts";
import type { ClusterAccess } from "../lifecycle/cluster-access.ts";
import { lacksPlacement } from "../placement/placement-note.ts";
import { CHECK_MS, Deadline } from "./deadline.ts";
import { AFTERMATH_MS, type FaultHistory, type Subject } from "./fault-history.ts";
import {
  describeAbortedRecords,
  describeCompaction,
  describeDeletedRecords,
  describeOpenTransactions,
} from "./hidden-records.ts";
import type { TimeLeft } from "./test-time.ts";
import { misspellingOf } from "./topic-names.ts";

/** Most time that the brokers get to add to the message of a failed wait, in ms. */
const LOOKUP_MS = 1_000;
const MAX_GROUPS = 3;
const MAX_DENIALS = 3;
const FAULTS_HEADING = "What happened to the cluster:";

/** Returns a heading and a list of the faults that may concern `subject`; no lines if there are none. */
export function faultLines(history: FaultHistory | undefined, subject: Subject): string[] {
  const faults = history?.describe(subject) ?? [];
  return faults.length === 0 ? [] : [FAULTS_HEADING, ...faults.map((line) => `- ${line}`)];
}

/** Converts a call's failure like `asHoldfastError`, and adds the faults if they may have caused it. */
export function explainFailure(
  history: FaultHistory | undefined,
  failure: unknown,
  usageCode?: HoldfastErrorCode,
): unknown {
  const error = asHoldfastError(failure, usageCode);
  if (!lacksPlacement(error) || error.message.includes(FAULTS_HEADING)) return error;
  const lines = faultLines(history, {});
  if (lines.length === 0) return error;
  // The usual advice is about finding a cluster, but here the reason for its silence is known.
  const isSilenced =
    history?.hasOutage && failure instanceof NoResponseFailure && !(failure instanceof NotAcceptedFailure);
  const message = [isSilenced ? failure.message : error.message, ...lines].join("\n");
  return new HoldfastError(error.code, message, error.cause === undefined ? {} : { cause: error.cause });
}

/**
 * Runs the call `name`. If the test is about to time out and has caused faults, rejects with those, and leaves `work`
 * running. Without faults there is nothing to report, so the call gets all of the test's time.
 */
export async function beforeTestEnds<T>(
  history: FaultHistory | undefined,
  name: string,
  subject: Subject,
  work: () => Promise<T>,
): Promise<T> {
  const deadline = new Deadline(Infinity);
  const running = work();
  if (deadline.testTimeLeft() === Infinity) return running;
  const hasFinished = await deadline.limit(
    running.then(() => true),
    0,
  );
  const lines = hasFinished ? [] : faultLines(history, subject);
  if (lines.length === 0) return running;
  const summary = `\`${name}\` did not finish ${deadline.within}, and is still running.`;
  throw new HoldfastError("TIMEOUT", [summary, ...lines].join("\n"));
}

/** Returns the lines that end the message of a failed wait. */
export async function explainTimeout(
  access: ClusterAccess,
  subject: Subject,
  testTimeLeft: TimeLeft,
): Promise<string[]> {
  const lines: string[] = [];
  let timer: NodeJS.Timeout | undefined;
  const [servedEndMs, realEndMs] = [servedMs() + LOOKUP_MS, performance.now() + testTimeLeft() / 3];
  const isTooLate = (): boolean => servedMs() >= servedEndMs || performance.now() >= realEndMs;
  const limit = new Promise<void>((resolve) => {
    timer = setInterval(() => isTooLate() && resolve(), CHECK_MS);
  });
  try {
    await Promise.race([lookUp(access, subject, lines, isTooLate), limit]);
  } catch (error) {
    // The wait's own message matters more than the reason why the cluster cannot add to it.
    if (!(error instanceof Failure || error instanceof HoldfastError)) throw error;
  } finally {
    clearInterval(timer);
  }
  return [...faultLines(access.history, subject), ...lines];
}

/** Adds what the brokers show about a misspelt topic, moved coordinators, denied clients and hidden records to `lines`. */
async function lookUp(
  access: ClusterAccess,
  subject: Subject,
  lines: string[],
  isTooLate: () => boolean,
): Promise<void> {
  const { history } = access;
  const { topic, partition, isForRecords } = subject;
  const admin = await access.admin();
  const metadata = await admin.metadata(null);
  const meant = topic === undefined ? null : misspellingOf(topic, metadata.topics);
  if (meant !== null) lines.push(`There is a topic with a similar name: ${meant}.`);
  const lookups = [addCoordinatorMoves(admin, metadata, subject, history, lines)];
  if (admin.runtime.sasl !== undefined)
    lookups.push(describeDenials(admin).then((found) => void lines.push(...found.slice(0, MAX_DENIALS))));
  const partitions = (metadata.topics.find(({ name }) => name === topic)?.partitions ?? [])
    .filter(({ partitionIndex, leaderId }) => leaderId >= 0 && partitionIndex === (partition ?? partitionIndex))
    .map(({ partitionIndex }) => ({ topic: topic ?? "", partition: partitionIndex }));
  // A connection's user may not be allowed to see the topic of the transactions.
  const mayHaveTransactions = !history || metadata.topics.some(({ name }) => name === TRANSACTION_COORDINATOR.topic);
  if (isForRecords && partitions.length > 0) {
    const add = (found: string[]): void => void (isTooLate() || lines.unshift(...found));
    lookups.push(
      describeDeletedRecords(admin, partitions).then(add),
      describeCompaction(admin, partitions[0].topic).then(add),
    );
    if (mayHaveTransactions)
      lookups.push(
        describeOpenTransactions(admin, partitions, history).then(add),
        describeAbortedRecords(admin, partitions, isTooLate).then(add),
      );
  }
  // One lookup that fails must not cut the others short.
  await Promise.allSettled(lookups);
  await Promise.all(lookups);
}

async function addCoordinatorMoves(
  admin: Admin,
  metadata: Awaited<ReturnType<Admin["metadata"]>>,
  { group, isForRecords }: Subject,
  history: FaultHistory | undefined,
  lines: string[],
): Promise<void> {
  const all = isForRecords && history?.hasOutage ? await listGroups(admin) : [];
  const moved = (group === undefined ? all.map((each) => each.group) : [group])
    .map((name) => ({ name, move: describeCoordinatorMove(metadata, name, history?.formerCoordinator(name)) }))
    .filter(({ move }) => move !== null)
    .slice(0, MAX_GROUPS);
  if (moved.length === 0) return;
  lines.push(moved.map(({ move }) => move).join(" "));
  const listed = group === undefined ? all : await listGroups(admin);
  const empty = moved.filter(({ name }) => listed.some((each) => each.group === name && each.state === "Empty"));
  lines.push(
    ...adviseAfterMove(
      empty.map(({ name }) => name),
      history?.sinceOutageMs ?? null,
    ),
  );
}

/** Returns the advice for groups whose coordinator has moved. `sinceOutageMs` is null if the outage is not known. */
export function adviseAfterMove(emptyGroups: readonly string[], sinceOutageMs: number | null): string[] {
  const hasHadTime = sinceOutageMs !== null && sinceOutageMs >= AFTERMATH_MS;
  const cause = hasHadTime ? "have stopped or crashed" : "have stopped, crashed or not rejoined yet";
  const lines = emptyGroups.map(
    (group) => `Group ${group} has no members, so its consumers ${cause}. Look for their errors.`,
  );
  if (hasHadTime) return lines;
  lines.push(COORDINATOR_ADVICE);
  if (sinceOutageMs !== null)
    lines.push(
      'If they are still running, give the test and the wait more time, or kill a leader with the option `coordinator: "spare"`.',
    );
  return lines;
}
