import type { Admin } from "../admin.ts";
import { type Counted, failureIncidents, fetchApplicationReports, roleOf } from "../applications/failed-requests.ts";
import { groupIncident } from "../applications/group-incidents.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { CAUSES, type Cause, possibleReasonsText } from "./why-causes.ts";
import { withCoordinatorMove } from "./why-coordinator.ts";
import { GroupInquiry } from "./why-group.ts";
import { LeaderFailure, LogInquiry } from "./why-log.ts";
import { Evidence, type Explanation, type Finding, type WhyQuestion } from "./why-report.ts";

/**
 * How long to watch a group that may be reading the partition, in ms. Kafka's Java consumer commits
 * every 5 s by default.
 */
export const WATCH_MS = 6_000;
/** Time allowed for a new leader to take over, and the pause between attempts, in ms. */
const FAILOVER_MS = 5_000;
const RETRY_PAUSE_MS = 100;
/** The findings that a rejected producer or consumer can explain. */
const MAY_BE_FAILING: readonly Finding["reason"][] = [
  "not-written",
  "no-group",
  "no-members",
  "not-assigned",
  "nothing-committed",
  "rebalancing",
  "stuck",
];
const MAX_FAILURES = 3;
/** The findings to which a coordinator's verdict on the group can add something. */
const MAY_BE_JUDGED: readonly Finding["reason"][] = [
  ...MAY_BE_FAILING.filter((reason) => reason !== "not-written"),
  ...(["deleted", "behind", "undetermined"] as const),
];
/** The possible cause that a verdict confirms. */
const CONFIRMED: ReadonlyMap<string, Cause> = new Map([
  ["evicted", "evicted"],
  ["crash-loop", "failing-handler"],
]);

/**
 * Reports what the brokers show about a record that a consumer group has not received. Kafka's
 * protocol does not reveal what a consumer does with its records, or which isolation level and reset
 * policy it uses, so the explanation lists all causes that fit. Throws a `Failure` if the topic or
 * the group cannot be described.
 */
export async function why(
  admin: Admin,
  ports: RecordPorts,
  question: WhyQuestion,
  watchMs = WATCH_MS,
): Promise<Explanation> {
  const { runtime } = admin;
  for (let deadline: number | null = null; ; await runtime.pause(RETRY_PAUSE_MS)) {
    const evidence = new Evidence();
    try {
      const found = await investigate(admin, ports, question, evidence, watchMs);
      const finding = await withCoordinatorMove(admin, question, found, evidence);
      return explanationOf(await withIncidents(admin, question, finding, evidence), evidence);
    } catch (error) {
      if (!(error instanceof LeaderFailure)) throw error;
      deadline ??= runtime.wallMs() + FAILOVER_MS;
      if (runtime.wallMs() >= deadline) return explanationOf({ reason: "no-leader", message: error.message }, evidence);
    }
  }
}

/** Examines the log and the group once. Throws a `LeaderFailure` if the leader does not serve the partition. */
export async function investigate(
  admin: Admin,
  ports: RecordPorts,
  question: WhyQuestion,
  evidence: Evidence,
  watchMs: number,
): Promise<Finding> {
  const log = new LogInquiry(admin, ports, question, evidence);
  const inLog = await log.explain();
  if (inLog !== null) return inLog;
  const group = new GroupInquiry(admin, ports, question, log, evidence);
  const inGroup = await group.explain(watchMs);
  const causes: Cause[] = [...(inGroup.causes ?? []), ...log.unexcluded];
  if (log.stable > question.offset) return { ...inGroup, causes };
  // A transaction was open before the record. Whether it still is, and how it ended, may have changed.
  const nowInLog = await log.explain();
  if (nowInLog !== null) return nowInLog;
  // A consumer that has committed beyond the last stable offset does not wait for transactions.
  if ((group.committed ?? 0) > log.stable || (group.committed ?? 0) > question.offset) return { ...inGroup, causes };
  causes.unshift("transaction-open");
  if (log.stable > question.offset) return { ...inGroup, causes };
  const transaction = await log.describeOpenTransaction();
  return { reason: "transaction-open", message: `${transaction.message} ${inGroup.message}`, causes, transaction };
}

/** Adds the requests for this topic or group that keep failing, and the verdicts on the group, as `status` reports them. */
async function withIncidents(
  admin: Admin,
  { topic, partition, group }: WhyQuestion,
  finding: Finding,
  evidence: Evidence,
): Promise<Finding> {
  const [mayBeFailing, mayBeJudged] = [MAY_BE_FAILING, MAY_BE_JUDGED].map((each) => each.includes(finding.reason));
  if (!mayBeFailing && !mayBeJudged) return finding;
  const [reports, nowMs] = [[...(await fetchApplicationReports(admin)).values()], admin.runtime.wallMs()];
  // A producer's failures explain only a missing record, and a consumer's only what its group does.
  const isOfRole = (failure: Counted): boolean =>
    roleOf(failure) !== (finding.reason === "not-written" ? "consumer" : "producer");
  const relevant = reports.map((report) => report && { ...report, failures: report.failures.filter(isOfRole) });
  const failures = failureIncidents(mayBeFailing ? relevant : [], nowMs)
    .filter((each) => each.topic === topic || each.group === group)
    .slice(0, MAX_FAILURES);
  const verdicts = (mayBeJudged ? reports : [])
    .flatMap((report) => report?.groups ?? [])
    // That the group stands still is known already.
    .filter(
      ({ groupId, cause, times }) => groupId === group && (times > 0 || !["", "stuck", "no-members"].includes(cause)),
    )
    .flatMap((verdict) => {
      const partitions = verdict.partitions.filter((each) => each.topic === topic && each.partition === partition);
      return partitions.length === 0 && verdict.cause !== "evicted"
        ? []
        : groupIncident({ ...verdict, partitions }, nowMs);
    });
  for (const { headline } of [...failures, ...verdicts]) evidence.add("DescribeCluster", headline);
  const confirmed = finding.causes === undefined ? [] : verdicts.flatMap(({ cause }) => CONFIRMED.get(cause) ?? []);
  const sentences = [
    ...[finding, ...failures].map(({ message }) => message),
    ...verdicts.map(({ headline, message, advice }) => `${headline}. ${message} ${advice}`),
  ];
  return { ...finding, message: sentences.join(" "), ...(confirmed.length === 0 ? {} : { causes: confirmed }) };
}

function explanationOf({ reason, message, causes = [] }: Finding, { found, unavailable }: Evidence): Explanation {
  const possible = causes.map((cause) => ({ cause, description: CAUSES[cause] }));
  const sentences = [
    message,
    ...(possible.length === 0 ? [] : [possibleReasonsText(possible)]),
    ...unavailable.map(({ request, problem }) => `No evidence from ${request}: ${problem}.`),
  ];
  return { reason, message: sentences.join(" "), possible, evidence: found, unavailable };
}
