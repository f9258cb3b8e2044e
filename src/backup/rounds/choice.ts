import { flawOf } from "../../admin/backup/manifest.ts";
import { Failure } from "../../runtime/failure.ts";
import { Backup } from "../backup.ts";
import { liveIn, nextIdIn, removalOf } from "../catalogue/catalogue.ts";
import { Damage } from "../repository.ts";
import { requireRestorable } from "../restored-records.ts";
import { manifestName } from "../store.ts";
import { foundationOf, Moment } from "./moment.ts";
import { endOf, MAX_TIME_MS, momentText, positionOf, type Round, type Stored } from "./round.ts";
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
  const { rounds, head, chains } = timeline;
  const { store } = rounds.repository;
  const { id, at, topic } = choice;
  const hasRounds = chains.length > 0 || head.damage !== null;
  if (id !== undefined || (at === undefined && !hasRounds)) return Backup.open(store, id, topic);
  const newest = at === undefined ? await backupAfterRounds(timeline, choice) : null;
  if (newest !== null) return Backup.open(store, newest, topic);
  const round = await lastRound(timeline, choice);
  const nearer = at === undefined ? null : await backupBetween(timeline, round, at, choice);
  if (nearer !== null) return Backup.open(store, nearer, topic);
  if (round === null) throw noMoment(timeline, choice);
  const moment = await Moment.of(rounds, await foundationOf(rounds, round), topic);
  requireRestorable(moment.image);
  return moment;
}

/** Like `openChosen`, but only among the rounds. */
export async function chosenRound(timeline: Timeline, choice: Choice): Promise<Stored<Round>> {
  const round = await lastRound(timeline, choice);
  if (round === null) throw noMoment(timeline, choice);
  if (choice.at !== undefined) await backupBetween(timeline, round, choice.at, null);
  return round;
}

function lastRound(timeline: Timeline, { at, allowIncomplete }: Choice): Promise<Stored<Round> | null> {
  return timeline.at(at ?? Number.POSITIVE_INFINITY, at === undefined || allowIncomplete === true);
}

/** Returns the id of the newest backup whose cut followed the last round; null if there is none. */
async function backupAfterRounds({ catalogue, chains, rounds }: Timeline, choice: Choice): Promise<number | null> {
  const chain = chains.at(-1);
  if (chain === undefined) return null;
  for (const entry of liveIn(catalogue).reverse()) {
    if (entry.id <= chain.base) break;
    const manifest = await rounds.repository.manifest(entry.id);
    const { after, takenAt = MAX_TIME_MS } = manifest ?? entry;
    const { to } = chain.spans[chain.spans.length - 1];
    // Format 1 has recorded nothing but the time, and it precedes all rounds of a generation.
    const isLater =
      after === undefined
        ? (manifest === null || !positionOf(endOf(chain))?.generation) && takenAt > to
        : after >= endOf(chain);
    if (!isLater) continue;
    if (manifest === null) throw new Damage(manifestName(entry.id), "damaged or missing");
    if (choice.allowIncomplete || flawOf(manifest) === null) return entry.id;
  }
  return null;
}

/**
 * Returns the id of the last backup that is nearer to `at` than a round; null if there is none, or without a `choice`.
 * Throws a `Failure` if one that is lost or removed may be nearer still.
 */
async function backupBetween(
  { catalogue, rounds, spans }: Timeline,
  round: Round | null,
  at: number,
  choice: Choice | null,
): Promise<number | null> {
  const live = new Map(liveIn(catalogue).map((entry) => [entry.id, entry]));
  let [found, foundMs, gap, isPast] = [null as number | null, round?.takenAt ?? 0, "", false];
  for (let id = (round?.chain.base ?? 0) + 1; id < nextIdIn(catalogue); id++) {
    const entry = live.get(id);
    if (entry === undefined) {
      // An import knows nothing of a backup that has left no trace.
      const { from = 0, to = MAX_TIME_MS, last = id } = removalOf(catalogue, id) ?? {};
      if (!isPast && foundMs > 0 && from <= at && to > foundMs)
        gap = `The restore point before ${momentText(at)} may be one of backup ${id}, which is no longer there.`;
      id = last;
      continue;
    }
    const manifest = await rounds.repository.manifest(id);
    const { takenAt = at } = manifest ?? entry;
    // A backup that follows one from after `at` is later too, whatever its clock said.
    isPast ||= takenAt > at;
    if (choice === null || takenAt <= (round?.takenAt ?? 0) || (isPast && manifest?.takenAt !== at)) continue;
    if (manifest === null) gap = `${manifestName(id)} is damaged or missing.`;
    else if (choice.allowIncomplete || flawOf(manifest) === null) [found, foundMs, gap] = [id, takenAt, ""];
  }
  if (gap === "" || foundMs === at || spans.some(({ from, to }) => from <= foundMs && at <= to)) return found;
  const advice = `The last good restore point before it is ${momentText(foundMs)}. Choose it with --at.`;
  throw new Failure(gap, foundMs === 0 ? "No earlier restore point is known to be good." : advice);
}

function noMoment({ rounds }: Timeline, { at }: Choice): Failure {
  const limit = at === undefined ? "" : ` up to ${momentText(at)}`;
  const text = `${rounds.repository.store.location} has no complete restore point${limit}.`;
  return new Failure(text, "`holdfast backup list` shows which times can be restored.");
}
