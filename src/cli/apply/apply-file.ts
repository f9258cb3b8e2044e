import type { Admin } from "../../admin/admin.ts";
import { likelyMistakes } from "../../admin/apply/likely-mistakes.ts";
import { type ApplyTarget, type Plan, planChanges } from "../../admin/apply/plan.ts";
import { type Problem, Review } from "../../admin/apply/review.ts";
import { type Outcome, runPlan } from "../../admin/apply/run.ts";
import type { Subjects } from "../../admin/registry/subjects.ts";
import { type ClusterFile, readClusterFile, rejectPlaceholders } from "../../embedded/seed/seed-file.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { wallMs } from "../../runtime/time/real-time.ts";
import { canConfirm, confirmPlan } from "../confirm.ts";
import { counted, note, print, printJson } from "../output/output.ts";
import type { RegistryChoice } from "../which-registry.ts";
import { type CommonOptions, withAdmin } from "../with-admin.ts";
import { type ChangeReport, outcomeLines, planLines, reportOf, summaryOf } from "./plan-report.ts";

export interface ApplyOptions extends CommonOptions, RegistryChoice {
  readonly dryRun?: boolean;
  readonly check?: boolean;
  readonly prune?: boolean;
  readonly setPasswords?: boolean;
  readonly yes?: boolean;
}

/** Time between two notes on the progress, in ms. */
const PROGRESS_MS = 5000;

export async function applyFile(path: string, options: ApplyOptions): Promise<void> {
  const file = await readClusterFile(path);
  await rejectPlaceholders(file, path);
  if (options.prune && file.wanted.owns.length === 0)
    throw new Failure(
      `--prune needs \`owns\` in ${path}.`,
      'List the prefixes of your names there, such as `owns: ["shop."]`.',
      ExitCode.usage,
    );
  await withAdmin(options, (admin) => applyTo(targetOf(admin, options), path, file, options));
}

async function applyTo(target: ApplyTarget, path: string, file: ClusterFile, options: ApplyOptions): Promise<void> {
  const { check = false, dryRun = false, setPasswords: setsPasswords = false, json } = options;
  const { wanted } = file;
  // Whatever appears among the owned names is drift too.
  const prunes = options.prune === true || check;
  const plan = await planChanges(target, wanted, { prunes, setsPasswords });
  const review = check ? null : await Review.of(target, wanted, plan);
  const textOf = async ({ change, text }: Problem): Promise<string> => {
    const line = change?.entry ? await file.lineOf(change.entry) : null;
    return line === null ? text : `${path}, line ${line}: ${text}`;
  };
  // A review often runs with fewer rights and secrets than the deployment.
  const { refused = [], unchecked = [] } = Object.groupBy(review?.problems ?? [], (each) =>
    dryRun && each.isOwnLack ? "unchecked" : "refused",
  );
  const problems = await Promise.all(refused.map(textOf));
  const notes = [
    ...likelyMistakes(wanted, plan.changes),
    ...(review?.notes ?? []),
    ...uncheckedNotes(unchecked),
    ...passwordNotes(file, plan, options),
  ];
  const reportsAfter = (outcome?: Outcome): ChangeReport[] =>
    plan.changes.map((change) => reportOf(change, review, outcome?.statuses.get(change) ?? "not done"));
  const planned = reportsAfter();
  const lines = planLines(planned).join("\n");
  const unchanged =
    prunes || wanted.owns.length === 0
      ? `The cluster matches ${path}.`
      : `The cluster has everything in ${path}. --check and --prune also find what the file lacks.`;
  if (!json) print(planned.length === 0 ? unchanged : `${lines}\n\n${summaryOf(planned)}.`);
  for (const text of notes) note(text);
  let outcome: Outcome | undefined;
  try {
    if (problems.length > 0) throw new Failure(problems.join("\n"), "Nothing was changed.");
    if (planned.length === 0) return;
    if (check)
      throw new Failure(
        `The cluster differs from ${path}.`,
        `\`holdfast apply${wanted.owns.length > 0 ? " --prune" : ""}\` makes these changes.`,
      );
    const destructive = planned.filter(({ isDestructive }) => isDestructive).length;
    const warning = `${counted(destructive, "change")} would delete or expose something`;
    if (dryRun) return note(`Nothing was changed.${destructive > 0 ? ` ${warning}, which needs --yes.` : ""}`);
    if (destructive > 0 && !canConfirm(options))
      throw new Failure(`${warning}. Nothing was changed.`, "Use --yes to confirm.", ExitCode.usage);
    if (destructive > 0) await confirmPlan(lines, options);
    outcome = await runUntilSignal(target, file, plan, prunes);
    for (const text of outcome.notes) note(text);
    if (!json) print(outcomeLines(reportsAfter(outcome)).join("\n"));
    const { failure } = outcome;
    if (failure !== null)
      throw new Failure(
        failure.message,
        `${failure.advice} Run the command again to make the remaining changes.`.trim(),
        failure.exitCode,
      ).withCode(failure.code);
  } finally {
    if (json) printJson({ changes: reportsAfter(outcome), problems, notes: [...notes, ...(outcome?.notes ?? [])] });
  }
}

async function runUntilSignal(
  target: ApplyTarget,
  { wanted }: ClusterFile,
  plan: Plan,
  prunes: boolean,
): Promise<Outcome> {
  const interruption = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => interruption.abort());
  let notedMs = wallMs();
  const onProgress = (done: number): void => {
    if (wallMs() - notedMs < PROGRESS_MS) return;
    notedMs = wallMs();
    note(`${done} of ${counted(plan.changes.length, "change")} made …`);
  };
  return runPlan(target, wanted, plan, { prunes, signal: interruption.signal, onProgress });
}

function uncheckedNotes(problems: readonly Problem[]): string[] {
  const { passwords = [], rights = [] } = Object.groupBy(problems, ({ change }) =>
    change?.type === "user" ? "passwords" : "rights",
  );
  const more = rights.length > 1 ? ` (and ${rights.length - 1} more)` : "";
  return [
    ...passwords.map(({ text }) => `${text} The run that makes the changes needs it.`),
    ...rights
      .slice(0, 1)
      .map(({ text }) => `This user may not make all changes, so the plan may hide errors and losses: ${text}${more}`),
  ];
}

/** A changed password must not seem to have been applied. */
function passwordNotes({ wanted }: ClusterFile, { changes }: Plan, { setPasswords }: ApplyOptions): string[] {
  const changed = new Set(changes.map(({ entry }) => entry));
  const kept = (wanted.users ?? []).filter((user) => user.password !== null && !changed.has(user));
  if (kept.length === 0) return [];
  if (setPasswords)
    return [
      `User ${kept[0].name} keeps its password, because this command logs in with it. \`holdfast user create\` changes it.`,
    ];
  return [`The passwords of existing users cannot be compared, and stay as they are. --set-passwords sets them.`];
}

function targetOf(admin: Admin, choice: RegistryChoice): ApplyTarget {
  const open = async (): Promise<Subjects> => {
    const [{ requireRegistry }, { SchemaRegistry }] = await Promise.all([
      import("../which-registry.ts"),
      import("../../admin/registry/schema-registry.ts"),
    ]);
    return new SchemaRegistry(await requireRegistry(choice)).subjects;
  };
  let subjects: Promise<Subjects> | undefined;
  return { admin, subjects: () => (subjects ??= open()) };
}
