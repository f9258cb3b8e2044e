import type { Admin } from "../../admin/admin.ts";
import { damageText } from "../../admin/broker-health.ts";
import { applyRecovery, needsDecision, surveyCluster } from "../../admin/recovery/recovery.ts";
import { splitUnreadable } from "../../admin/recovery/recovery-plan.ts";
import { type Exclusion, planTakeover, takeOverStore } from "../../admin/recovery/store-takeover.ts";
import { brokersText } from "../../admin/recovery/unclean-election.ts";
import type { PartitionRecovery, RecoveryReport } from "../../admin/reports.ts";
import { offsetsText } from "../../core/base/offset-ranges.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { ExitCode, Failure, NoResponseFailure } from "../../runtime/failure.ts";
import { confirmPlan } from "../confirm.ts";
import { withCommandPrefix } from "../invocation.ts";
import { indent, printable, setAsideText } from "../output/damage-text.ts";
import { bold, counted, print, printJson, table } from "../output/output.ts";
import { connectToChosen } from "../which-cluster.ts";
import { otherCopiesOf } from "./other-copies.ts";
import type { RecoverOptions } from "./recover-options.ts";

type Outcome = "nothing-to-do" | "recovered" | "needs-decision" | "waiting";

const EXIT_CODES: Readonly<Record<Outcome, ExitCode>> = {
  "nothing-to-do": ExitCode.done,
  recovered: ExitCode.done,
  "needs-decision": ExitCode.failure,
  waiting: ExitCode.notReady,
};

const OFFLINE_ADVICE = "`holdfast recover --config FILE` or `--data-dir DIR` shows what a stopped node has.";

/** Shows the troubled partitions of a running cluster, and recovers them once the user agrees. */
export async function recoverCluster(options: RecoverOptions): Promise<void> {
  const admin = await connect(options);
  try {
    const { without, withoutStore } = options;
    const scope = { topics: options.topic.length === 0 ? null : options.topic, without, withoutStore };
    const report = await surveyCluster(admin, scope);
    const plans = report.controller === null ? [] : report.partitions.filter(needsDecision);
    const isWaiting =
      report.controller === null ||
      report.excludedFromStore !== undefined ||
      report.storeProblems !== undefined ||
      report.partitions.some(({ action }) => action === "wait");
    const text = reportText(report);
    if (!options.json) print(withCommandPrefix(text));
    const hasForgotten = report.unassigned !== undefined || report.forgotten !== undefined;
    const remaining = isWaiting ? "waiting" : hasForgotten ? "needs-decision" : null;
    let outcome: Outcome = plans.length > 0 ? "needs-decision" : (remaining ?? "nothing-to-do");
    let recovered: string[] = [];
    try {
      if (plans.length > 0 && options.dryRun !== true) {
        await confirmPlan(text, options);
        const done = await applyRecovery(admin, scope, plans);
        if (!options.json) for (const plan of done) print(doneText(plan));
        recovered = plans.map(nameOf);
        outcome = remaining ?? "recovered";
      }
    } finally {
      if (options.json) printJson({ outcome, recovered, ...report });
    }
    process.exitCode = EXIT_CODES[outcome];
  } finally {
    admin.close();
  }
}

const HOLD_TEXT =
  "Nothing expires, because the configs may be outdated. Check `holdfast retention show`, and then run `holdfast retention release`.";

function takeoverText({ store, laterRecords }: Exclusion): string {
  return [
    `This cluster becomes the owner of the remote store${store && ` ${bold(printable(store))}`}, and its retention and deletions then remove records there.`,
    "The previous owner can no longer upload or delete. Its records, topics and configs from after the copy was made are not used.",
    "If this cluster is a copy for tests, that must be a copy of the store.",
    ...(laterRecords === "" ? [] : [`Given up: ${printable(laterRecords)}.`]),
  ].join("\n");
}

/** Makes a cluster that has moved the owner of its remote store, once the user agrees. */
export async function recoverStore(options: RecoverOptions): Promise<void> {
  const admin = await connect(options);
  const say = (text: string): void => void (options.json || print(text));
  try {
    const plan = await planTakeover(admin, options.acceptLoss === true, options.store);
    const text =
      plan === null
        ? "Nothing needs doing: no broker reports that it is excluded from a remote store."
        : takeoverText(plan);
    say(text);
    let outcome: Outcome = plan === null ? "nothing-to-do" : "needs-decision";
    if (plan !== null && options.dryRun !== true) {
      await confirmPlan(text, options);
      await takeOverStore(admin, plan);
      say(`Broker ${plan.broker} has taken over the store for its cluster.`);
      if (plan.laterRecords !== "") say(HOLD_TEXT);
      outcome = "recovered";
    }
    if (options.json) printJson({ outcome });
    process.exitCode = EXIT_CODES[outcome];
  } finally {
    admin.close();
  }
}

async function connect(options: RecoverOptions): Promise<Admin> {
  try {
    return await connectToChosen(options);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    if (!(error instanceof NoResponseFailure) && error.code !== "NO_CLUSTER") throw error;
    throw new Failure(error.message, `${error.advice}\n${OFFLINE_ADVICE}`, error.exitCode).withCode(error.code);
  }
}

function reportText(report: RecoveryReport): string {
  const { voters, partitions, setAside, reportsDamage } = report;
  const sections = partitions.map((plan) =>
    [partitionText(plan), ...otherCopiesOf(plan, setAside).map((line) => indent(line))].join("\n"),
  );
  if (voters.length > 0) {
    const rows = voters.map(({ id, state, end, lastEpoch }) => [id, state, end ?? "-", lastEpoch ?? "-"]);
    sections.unshift(`${bold("Quorum")}\n${indent(table(["voter", "state", "end", "last epoch"], rows))}`);
  }
  if (setAside.length > 0) sections.push(setAsideText(setAside));
  const ofStore = [...(report.excludedFromStore ?? []), ...(report.storeProblems ?? [])];
  if (ofStore.length > 0) {
    const lines = ofStore.map(({ problem }) =>
      printable(problem)
        .replace(/^./, (first) => first.toUpperCase())
        .replace(/\.?$/, "."),
    );
    sections.push(`${bold("Remote store")}\n${indent(lines.join("\n"))}`);
  }
  sections.push(...forgottenSections(report));
  if (!reportsDamage)
    sections.push(
      "These brokers do not report damage, leader epochs or set-aside data; Apache Kafka's never do. So a damaged replica looks intact here,\n" +
        "and an election chooses the first running replica, which may not be the most complete one.",
    );
  return [...sections, conclusion(report)].join("\n\n");
}

function forgottenSections({ unassigned = [], forgotten = [] }: RecoveryReport): string[] {
  const section = (title: string, lines: readonly string[], advice: string): string[] =>
    lines.length === 0 ? [] : [`${bold(title)}\n${indent([...lines.map(printable), advice].join("\n"))}`];
  return [
    ...section(
      "Records that their partitions lack",
      unassigned.map((each) => `${nameOf(each)} on broker ${each.broker}: ${offsetsText([each])} in ${each.path}`),
      "The metadata has lost a reassignment, and the partition has continued without these records.\n" +
        "`holdfast recover export FOLDER` prints them, on the broker's machine. `holdfast retention release` sets the folders aside.",
    ),
    ...section(
      "Forgotten topics in the remote store",
      forgotten.map((each) => `${nameOf(each)}: ${offsetsText([each])} (topic id ${each.topicId})`),
      "To get them back, stop all nodes and run `holdfast recover quorum` again, with access to the store.\n" +
        "If a topic exists and has only stopped being tiered, `holdfast topic alter NAME --config remote.storage.enable=true` is enough.\n" +
        "Do that before you release retention or produce to these partitions, because new records would get the same offsets.",
    ),
  ];
}

function partitionText(plan: PartitionRecovery): string {
  const replicas = [...plan.replicas].sort((a, b) => a.broker - b.broker);
  const rows = replicas.map((each) => [
    each.broker,
    each.isUnassigned ? `${each.state}, unassigned` : each.state,
    each.isEligible ? "yes" : "no",
    each.start ?? "-",
    each.end ?? "-",
    each.lastEpoch ?? "-",
    each.highWatermark ?? "-",
  ]);
  const header = ["broker", "state", "ISR or ELR", "start", "end", "last epoch", "high watermark"];
  const damage = replicas
    .filter((each) => damageText(each) !== "")
    .map((each) => `Broker ${each.broker}, ${printable(damageText(each))}`);
  const title = bold(`${nameOf(plan)}: ${plan.leader === null ? "no leader" : `leader ${plan.leader}`}`);
  const says = plan.says.replace(" If that is impossible", "\nIf that is impossible");
  return `${title}\n${indent([table(header, rows), ...damage, bold(says)].join("\n"))}`;
}

function conclusion(report: RecoveryReport): string {
  const { controller, partitions, silentBrokers, reportsDamage, excludedFromStore = [] } = report;
  if (controller === null)
    return "There is no controller, so no leader can be elected. Start the missing voters; that loses nothing.\nIf a majority of the voters has lost its data, stop all nodes and use `holdfast recover quorum`.";
  const ready = partitions.filter(needsDecision).length;
  const waiting = partitions.filter(({ action }) => action === "wait");
  const lines: string[] = [];
  if (ready > 0) lines.push(`${counted(ready, "partition")} can be recovered now, as described above.`);
  if (waiting.length > 0) {
    const brokers = [...new Set(waiting.flatMap(({ waitFor }) => waitFor))].sort((a, b) => a - b);
    const awaited = brokers.length === 0 ? "the remote store" : brokersText(brokers);
    lines.push(`${counted(waiting.length, "partition")} ${waiting.length === 1 ? "waits" : "wait"} for ${awaited}.`);
  }
  if (excludedFromStore.length > 0)
    lines.push(`Nothing is uploaded by ${brokersText(excludedFromStore.map(({ broker }) => broker))}.`);
  if (report.storeProblems !== undefined)
    lines.push("Remote records may be unreadable. Repair the store, or restore the objects that it has lost.");
  if (report.unassigned !== undefined || report.forgotten !== undefined)
    lines.push("Some records are not readable through the cluster, as described above.");
  if (lines.length > 0) return lines.join(" ");
  const state =
    partitions.length > 0
      ? "the brokers repair the damage themselves"
      : `every partition has a leader${reportsDamage ? ", and no broker reports damage" : ""}`;
  const silent = silentBrokers.length === 0 ? "" : ` There was no response from ${brokersText(silentBrokers)}.`;
  const aside = report.setAside.every(({ kind }) => kind === "cut-tail")
    ? ""
    : " Clients cannot read what was set aside; export what you need.";
  return `Nothing needs doing: ${state}.${silent}${aside}`;
}

function doneText(plan: PartitionRecovery): string {
  const { action, leader, unreadable } = plan;
  const elected = action === "elect" ? [`Broker ${leader} leads ${nameOf(plan)}.`] : [];
  const replica = plan.replicas.find(({ broker }) => broker === leader);
  const { corrected, lost } = splitUnreadable(unreadable, replica);
  const restored = corrected.length === 0 ? [] : [`Corrected ${offsetsText(corrected)} of ${nameOf(plan)}.`];
  const givenUp = lost.length === 0 ? [] : [`Gave up ${offsetsText(lost)} of ${nameOf(plan)}.`];
  return [...elected, ...restored, ...givenUp].join(" ");
}
