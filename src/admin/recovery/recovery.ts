import { subtractRanges } from "../../core/base/offset-ranges.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { DeniedFailure, onCluster } from "../access/rights.ts";
import { type Admin, findController, type QuorumView, throwIfError } from "../admin.ts";
import { fetchHealth, type HealthReports, summarizeDamage } from "../broker-health.ts";
import type { OffsetRange, PartitionRecovery, RecoveryReport, VoterState } from "../reports.ts";
import { electLeaders } from "../topics/elections.ts";
import { alterReassignments } from "../topics/reassignments.ts";
import { describeTopics } from "../topics/topics.ts";
import { findForgottenTopics, findUnassignedRecords, withUnassigned } from "./forgotten.ts";
import { planRecovery } from "./recovery-plan.ts";
import { fetchEvidence } from "./replica-evidence.ts";
import { exclusionsIn } from "./store-takeover.ts";

export interface RecoveryScope {
  /** Topics to examine; null for all topics. */
  readonly topics: readonly string[] | null;
  /** Brokers that will not come back. */
  readonly without: readonly number[];
  /** Whether the plans ignore what the remote store has. */
  readonly withoutStore?: boolean;
}

/** Time without a fetch after which a voter counts as not responding, in ms. */
const VOTER_SILENCE_MS = 3_000;

/** Examines the voters, and each partition that has no leader or has a damaged replica. */
export async function surveyCluster(admin: Admin, scope: RecoveryScope): Promise<RecoveryReport> {
  const { brokers } = await admin.metadata([]);
  const all = (await describeTopics(admin, scope.topics)).flatMap(({ name, partitions }) =>
    partitions.map((each) => ({ ...each, topic: name })),
  );
  const ids = [...new Set([...brokers.map(({ nodeId }) => nodeId), ...all.flatMap(({ replicas }) => replicas)])];
  const [reports, controller] = await Promise.all([fetchHealth(admin, ids, []), findController(admin)]);
  if (controller.isDenied) throw new DeniedFailure("Could not describe the quorum", onCluster("describe"));
  for (const [id, health] of reports)
    if (typeof health === "number")
      throwIfError(health, null, `Broker ${id} did not describe its replicas`, onCluster("describe"));
  const { damaged, setAside } = summarizeDamage(reports, true);
  const damagedNames = new Set(damaged.map(nameOf));
  const visible = new Set(all.map(({ topic }) => topic));
  const hidden = scope.topics === null ? damaged.find(({ topic }) => !visible.has(topic)) : undefined;
  if (hidden !== undefined)
    throw new Failure(
      `A replica of ${nameOf(hidden)} is damaged, but this user may not describe its topic.`,
      "Grant DESCRIBE on all topics, or choose topics with --topic.",
    );
  const troubled = all.filter((each) => each.leader === null || damagedNames.has(nameOf(each)));
  const usesStore = scope.withoutStore !== true;
  const evidence = (await fetchEvidence(admin, troubled, usesStore)).map((each) => withUnassigned(each, reports));
  requireBrokers(scope.without, [...ids, ...evidence.flatMap(({ replicas }) => replicas.map(({ broker }) => broker))]);
  const unassigned = await findUnassignedRecords(admin, all, reports);
  const forgotten = usesStore && scope.topics === null ? await findForgottenTopics(admin, reports) : [];
  const forgottenNames = new Set(forgotten.map(nameOf));
  const excludedFromStore = exclusionsIn(reports).map(({ broker, problem }) => ({ broker, problem }));
  const storeProblems = usesStore ? storeProblemsIn(reports) : [];
  return {
    reportsDamage: [...reports.values()].some((health) => typeof health !== "number"),
    controller: controller.id,
    voters: voterStates(reports, controller.quorum, ids),
    partitions: evidence.map((each) => planRecovery(each, scope.without, forgottenNames.has(nameOf(each)))),
    setAside: setAside.filter(({ topic }) => scope.topics?.includes(topic) ?? true),
    silentBrokers: ids.filter((id) => !reports.has(id)).sort((a, b) => a - b),
    ...(excludedFromStore.length > 0 && { excludedFromStore }),
    ...(storeProblems.length > 0 && { storeProblems }),
    ...(unassigned.length > 0 && { unassigned }),
    ...(forgotten.length > 0 && { forgotten }),
  };
}

function storeProblemsIn(reports: HealthReports): NonNullable<RecoveryReport["storeProblems"]> {
  return [...reports].flatMap(([broker, health]) =>
    (typeof health === "number" ? [] : (health.findings ?? []))
      .filter(({ cause }) => cause === "store-failing")
      .map(({ message: problem }) => ({ broker, problem })),
  );
}

function requireBrokers(without: readonly number[], known: readonly number[]): void {
  const unknown = without.find((id) => !known.includes(id));
  if (unknown === undefined) return;
  const ids = [...new Set(known)].sort((a, b) => a - b).join(", ");
  throw new Failure(`--without ${unknown}: unknown broker. The brokers are ${ids}.`, "", ExitCode.usage);
}

function voterStates(reports: HealthReports, quorum: QuorumView["partition"] | null, brokers: number[]): VoterState[] {
  const ids =
    quorum?.currentVoters.map(({ replicaId }) => replicaId) ??
    [...reports.values()].flatMap((health) => (typeof health === "number" ? [] : health.voterIds));
  const latestFetch = Math.max(...(quorum?.currentVoters.map(({ lastFetchTimestamp }) => lastFetchTimestamp) ?? []));
  return [...new Set(ids)]
    .sort((a, b) => a - b)
    .map((id): VoterState => {
      const health = reports.get(id);
      const role = quorum === null ? "no leader" : quorum.leaderId === id ? "leader" : "follower";
      if (typeof health === "object") {
        const state = health.standing === "whole" ? role : "catching up";
        return { id, state, end: health.metadataEndOffset, lastEpoch: health.metadataLastEpoch };
      }
      const seen = quorum?.currentVoters.find(({ replicaId }) => replicaId === id);
      if (seen === undefined)
        return { id, state: brokers.includes(id) ? "no response" : "unknown", end: null, lastEpoch: null };
      const isSilent =
        seen.lastFetchTimestamp < latestFetch - VOTER_SILENCE_MS || (brokers.includes(id) && health === undefined);
      const end = seen.logEndOffset < 0 ? null : seen.logEndOffset;
      return { id, state: isSilent && role !== "leader" ? "no response" : role, end, lastEpoch: null };
    });
}

/** Returns whether a plan changes the cluster. */
export function needsDecision({ action }: PartitionRecovery): boolean {
  return action === "elect" || action === "give-up";
}

/**
 * Carries out plans that an operator has confirmed, and returns them with their resulting
 * leaders. Throws a `Failure` before it changes anything if a plan no longer applies.
 */
export async function applyRecovery(
  admin: Admin,
  scope: RecoveryScope,
  confirmed: readonly PartitionRecovery[],
): Promise<PartitionRecovery[]> {
  // The operator may have taken a long time to answer.
  const current = new Map((await surveyCluster(admin, scope)).partitions.map((each) => [nameOf(each), each]));
  const plans = confirmed.map((plan) => {
    const now = current.get(nameOf(plan));
    if (now !== undefined && losesNoMore(now, plan)) return now;
    throw new Failure(
      `The state of ${nameOf(plan)} has changed, so nothing was done.`,
      "Run `holdfast recover` again.",
    );
  });
  // A replica may be unable to lead while it has holes, so they go first.
  for (const plan of plans) await giveUpUnreadable(admin, plan);
  const elections = plans.filter(({ action }) => action === "elect");
  await assignElected(admin, elections);
  const elected = await electLeaders(admin, "unclean", elections);
  const leaders = new Map(elected.map((each) => [nameOf(each), each.leader]));
  return plans.map((plan) => ({ ...plan, leader: leaders.get(nameOf(plan)) ?? plan.leader }));
}

/** Adds each broker that is to lead to its partition's replicas, if the metadata has forgotten it. */
async function assignElected(admin: Admin, elections: readonly PartitionRecovery[]): Promise<void> {
  const changes = elections.flatMap(({ topic, partition, replicas, elects }) => {
    const assigned = replicas.flatMap(({ broker, isUnassigned }) => (isUnassigned ? [] : broker));
    return elects === null || assigned.includes(elects) ? [] : { topic, partition, replicas: [elects, ...assigned] };
  });
  if (changes.length > 0) await alterReassignments(admin, changes);
}

function losesNoMore(now: PartitionRecovery, confirmed: PartitionRecovery): boolean {
  const lost = ({ lostEnd, unreadable }: PartitionRecovery): readonly OffsetRange[] =>
    lostEnd === null ? unreadable : [...unreadable, lostEnd];
  return (
    now.action === confirmed.action &&
    now.elects === confirmed.elects &&
    subtractRanges(lost(now), lost(confirmed)).length === 0
  );
}

const ACCEPT_TIMEOUT_MS = 120_000;

/** Makes each replica that has one of the unreadable ranges give it up, the leader first. */
async function giveUpUnreadable(admin: Admin, plan: PartitionRecovery): Promise<void> {
  const leader = plan.elects ?? plan.leader;
  const affected = plan.replicas
    .filter(({ holes }) =>
      holes.some((hole) => plan.unreadable.some(({ from, to }) => from < hole.to && hole.from < to)),
    )
    .sort((a, b) => Number(b.broker === leader) - Number(a.broker === leader));
  const request = { dirs: [], acceptLoss: [{ name: plan.topic, partitions: [plan.partition] }] };
  for (const { broker } of affected) {
    const { results } = await (await admin.broker(broker)).call(Apis.AlterReplicaLogDirs, request, ACCEPT_TIMEOUT_MS);
    const what = `Broker ${broker} did not give up the damaged records of ${nameOf(plan)}`;
    const [result] = results.flatMap(({ partitions }) => partitions);
    if (result === undefined) throw new Failure(`${what}, because it does not support the request.`);
    throwIfError(result.errorCode, null, what, onCluster("alter"));
  }
}
