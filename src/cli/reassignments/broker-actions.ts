import { DeniedFailure } from "../../admin/access/rights.ts";
import type { Admin } from "../../admin/admin.ts";
import {
  electPreferred,
  planMoves,
  requireBroker,
  type SizedMove,
  type Survey,
  setCordoned,
  surveyBrokers,
  unregisterBroker,
} from "../../admin/reassignments/brokers.ts";
import { addedBy } from "../../admin/reassignments/execution.ts";
import { withProgress } from "../../admin/reassignments/progress.ts";
import { fetchRates, releaseThrottles, throttledTopics } from "../../admin/reassignments/throttles.ts";
import type { Reassignment } from "../../admin/reports.ts";
import { fetchReassignments } from "../../admin/topics/reassignments.ts";
import { formatBytes } from "../../console/units.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { Failure } from "../../runtime/failure.ts";
import { type ForceOptions, noteUnfinished, refuseUnlessForced } from "../missed-target.ts";
import { counted, note, print, printJson, table } from "../output/output.ts";
import type { CommonOptions } from "../with-admin.ts";
import {
  changeThrottle,
  followMoves,
  type MoveOptions,
  noteRemoved,
  runCancel,
  runMoves,
} from "./run-reassignments.ts";

export interface BrokerOptions extends CommonOptions, MoveOptions, ForceOptions {
  readonly cancel?: boolean;
}

export async function list(admin: Admin, { json }: BrokerOptions): Promise<void> {
  const { brokers } = await surveyBrokers(admin);
  const rows = brokers.map(({ id, state, rack, isVoter, replicas, leaders, bytes }) => [
    id,
    state,
    rack ?? "-",
    isVoter ? "yes" : "no",
    replicas,
    leaders,
    bytes === null ? "-" : formatBytes(bytes),
  ]);
  if (json) printJson(brokers);
  else print(table(["broker", "state", "rack", "voter", "replicas", "leaders", "size"], rows));
}

export async function balance(admin: Admin, options: BrokerOptions): Promise<void> {
  const { json, dryRun = false, wait } = options;
  const survey = await surveyBrokers(admin);
  const moved = await planMoves(admin, survey, null);
  for (const { id } of survey.brokers.filter(({ state }) => state === "cordoned"))
    note(`Broker ${id} is cordoned and left out; \`holdfast broker drain ${id} --cancel\` brings it back.`);
  const silent = survey.brokers.filter(({ state }) => state !== "cordoned" && state !== "running");
  refuseUnlessForced(
    silent.map(({ id }) => `Broker ${id} does not respond, and gets no replicas.`),
    options,
    "balance the others",
  );
  await carryOut(admin, survey, moved, options);
  if (json) printJson({ dryRun, moved });
  else if (moved.length === 0) print("Nothing to move: the brokers are balanced.");
  else if (!dryRun) print(wait ? "Balanced the brokers." : "Balancing the brokers.");
}

export async function drain(admin: Admin, options: BrokerOptions, id: number): Promise<void> {
  const { json, dryRun = false, wait } = options;
  const survey = await surveyBrokers(admin);
  const { state, isVoter } = requireBroker(survey, id);
  const moved = await planMoves(admin, survey, id);
  let cordoned = state === "cordoned";
  if (!dryRun) {
    if (state === "running") cordoned = await setCordoned(admin, id, true);
    note(
      cordoned
        ? `Broker ${id} is cordoned: it gets no new partitions until \`holdfast broker drain ${id} --cancel\`.`
        : `Broker ${id} cannot be cordoned, so new partitions may get replicas on it until it is unregistered.`,
    );
  }
  const onRejected = async (): Promise<void> => {
    if (state !== "running" || !cordoned || (await movesOff(admin, id)).length > 0) return;
    await setCordoned(admin, id, false);
    note(`No move has started, so broker ${id} is no longer cordoned.`);
  };
  await carryOut(admin, survey, moved, { ...options, onRejected });
  const left =
    dryRun || !wait ? 0 : ((await surveyBrokers(admin)).brokers.find((each) => each.id === id)?.replicas ?? 0);
  if (left > 0)
    throw new Failure(
      `Broker ${id} got ${counted(left, "new replica")} meanwhile.`,
      `Run \`holdfast broker drain ${id}\` again.`,
    );
  if (isVoter) noteVoter(id);
  if (json) printJson({ broker: id, dryRun, cordoned, isVoter, moved });
  else if (moved.length === 0 || (wait && !dryRun)) print(`Broker ${id} has no replicas.`);
  else if (!dryRun) print(`Draining broker ${id}.`);
}

export async function cancelDrain(admin: Admin, { json }: BrokerOptions, id: number): Promise<void> {
  const { state, bytes } = requireBroker(await surveyBrokers(admin), id);
  const open = await movesOff(admin, id);
  await runCancel(admin, open);
  if (state === "cordoned") await setCordoned(admin, id, false);
  if (bytes === null)
    noteUnfinished(`Broker ${id} does not respond. If it was cordoned, repeat this command when it runs.`);
  if (json) printJson({ broker: id, cancelled: open.length });
  else
    print(`Cancelled ${counted(open.length, "move")}.${bytes === null ? "" : ` Broker ${id} accepts new partitions.`}`);
}

async function movesOff(admin: Admin, id: number): Promise<Reassignment[]> {
  return (await fetchReassignments(admin, null)).filter(({ removing }) => removing.includes(id));
}

/** Shows a plan, and runs it unless --dry-run is given. */
async function carryOut(
  admin: Admin,
  { brokers }: Survey,
  moves: readonly SizedMove[],
  options: BrokerOptions,
): Promise<void> {
  if (moves.length === 0) return;
  const show = options.dryRun && !options.json ? print : note;
  if (options.dryRun && !options.json)
    for (const move of moves) show(`${nameOf(move)}: ${move.before.join(", ")} → ${move.after.join(", ")}`);
  for (const { id, replicas } of brokers) {
    const change = moves.reduce(
      (sum, { before, after }) => sum + Number(after.includes(id)) - Number(before.includes(id)),
      0,
    );
    if (change !== 0) show(`Broker ${id}: ${replicas} → ${counted(replicas + change, "replica")}`);
  }
  const bytes = moves.reduce((sum, move) => sum + move.bytes, 0);
  show(
    `The plan changes ${counted(moves.length, "partition")} and copies ${counted(moves.flatMap(addedBy).length, "replica")} (${formatBytes(bytes)}).`,
  );
  if (options.dryRun) return note("Nothing was moved (--dry-run).");
  await runMoves(admin, moves, options);
  if (options.wait) await electPreferred(admin, moves);
}

export async function unregister(admin: Admin, { json, dryRun = false }: BrokerOptions, id: number): Promise<void> {
  const { isVoter } = await unregisterBroker(admin, id, dryRun);
  if (isVoter) noteVoter(id);
  if (json) printJson({ broker: id, dryRun, isVoter });
  else
    print(dryRun ? `Broker ${id} can be unregistered. Nothing was changed (--dry-run).` : `Unregistered broker ${id}.`);
}

function noteDenial(error: unknown): never[] {
  if (!(error instanceof DeniedFailure)) throw error;
  note(error.message);
  return [];
}

function noteVoter(id: number): void {
  note(`Node ${id} remains a voter of the controllers' quorum, which counts it as failed while it is stopped.`);
}

export async function moves(admin: Admin, { json, throttle, cancel, wait }: BrokerOptions): Promise<void> {
  if (throttle !== undefined) await changeThrottle(admin, null, throttle);
  const running = await fetchReassignments(admin, null);
  if (cancel) {
    await runCancel(admin, running);
    note(`Cancelled ${counted(running.length, "move")}.`);
  } else if (wait) {
    const goals = running.map((move) => ({
      ...move,
      after: move.replicas.filter((id) => !move.removing.includes(id)),
    }));
    if (goals.length > 0) await followMoves(admin, goals);
    noteRemoved(await releaseThrottles(admin, null));
  }
  const open = await withProgress(admin, cancel || wait ? await fetchReassignments(admin, null) : running);
  const topics = [...(await throttledTopics(admin, null)).keys()];
  const rates = topics.length === 0 ? [] : await fetchRates(admin).catch(noteDenial);
  if (json) return printJson({ moves: open, throttledTopics: topics, rates });
  const rows = open.map((move) => [
    nameOf(move),
    move.adding.join(", ") || "-",
    move.removing.join(", ") || "-",
    formatBytes(move.remainingBytes),
  ]);
  print(open.length === 0 ? "No partition is being moved." : table(["partition", "adding", "removing", "left"], rows));
  if (topics.length === 0) return;
  const text = (rate: number | null): string => (rate === null ? "-" : `${formatBytes(rate)}/s`);
  print(`\nThrottled topics: ${topics.join(", ")}`);
  if (rates.length > 0)
    print(
      table(
        ["broker", "sends", "receives"],
        rates.map(({ broker, leader, follower }) => [broker, text(leader), text(follower)]),
      ),
    );
  if (open.length === 0)
    note("A throttle also slows down recovery. `holdfast broker moves --throttle off` removes it.");
}
