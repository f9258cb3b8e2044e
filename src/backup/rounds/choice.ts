import { flawOf, type Manifest } from "../../admin/backup/manifest.ts";
import { Failure } from "../../runtime/failure.ts";
import { Backup } from "../backup.ts";
import { requireRestorable } from "../restored-records.ts";
import { foundationOf, Moment } from "./moment.ts";
import { momentText, type Round, type Stored } from "./round.ts";
import type { Timeline } from "./timeline.ts";

export interface Choice {
  readonly id?: number;
  /** The latest time to restore, in ms since 1970. */
  readonly at?: number;
  readonly allowIncomplete?: boolean;
  /** The topics to restore. Default: all. */
  readonly topic?: readonly string[];
}

/** Opens the backup or moment that `choice` names. Without an id or a time, that is the newest, even if it is incomplete. */
export async function openChosen(timeline: Timeline, choice: Choice): Promise<Backup> {
  const { rounds, head } = timeline;
  const { store } = rounds.repository;
  const { id, at, topic } = choice;
  if (id !== undefined || (at === undefined && head.number === 0)) return Backup.open(store, id, topic);
  const round = await chosenRound(timeline, choice);
  const backup = await newerBackup(timeline, round, choice);
  if (backup !== null) return Backup.open(store, backup.id, topic);
  if (round === null) throw noMoment(timeline, choice);
  const moment = await Moment.of(rounds, await foundationOf(rounds, round), topic);
  requireRestorable(moment.image);
  return moment;
}

export function chosenRound(timeline: Timeline, { at, allowIncomplete }: Choice): Promise<Stored<Round> | null> {
  return timeline.at(at ?? Number.POSITIVE_INFINITY, at === undefined || allowIncomplete === true);
}

async function newerBackup(
  { rounds: { repository } }: Timeline,
  round: Round | null,
  choice: Choice,
): Promise<Manifest | null> {
  const { at = Number.POSITIVE_INFINITY, allowIncomplete = false } = choice;
  let found: Manifest | null = null;
  let isPast = false;
  for (const id of (await repository.ids()).filter((each) => each > (round?.chain.base ?? 0))) {
    const manifest = await repository.manifest(id);
    if (manifest === null) continue;
    // A backup that follows one from after `at` is later too, whatever its clock said.
    isPast ||= manifest.takenAt > at;
    const isNewer = manifest.takenAt > (round?.takenAt ?? 0) && (!isPast || manifest.takenAt === at);
    if (isNewer && (allowIncomplete || flawOf(manifest) === null)) found = manifest;
  }
  return found;
}

export function noMoment({ rounds }: Timeline, { at }: Choice): Failure {
  const limit = at === undefined ? "" : ` up to ${momentText(at)}`;
  const text = `${rounds.repository.store.location} has no complete moment${limit}.`;
  return new Failure(text, "`holdfast backup list` shows which times can be restored.");
}

/** Returns the error for an incomplete moment that the user has not accepted. */
export function incompleteMoment({ spans }: Timeline, takenAt: number, flaw: string): Failure {
  const complete = spans.findLast(({ isComplete }) => isComplete);
  const other = complete === undefined ? "" : `, or the last complete one with --at ${momentText(complete.to)}`;
  return new Failure(
    `The moment ${momentText(takenAt)} is incomplete, because ${flaw}. It may lack records and split transactions.`,
    `Choose it with --allow-incomplete${other}.`,
  );
}
