// The rules for what the commands say about a backup. They know only what was announced, what faults have removed, and true time.
import { momentText } from "../../../src/backup/rounds/round.ts";
import type { Contents, Window } from "./judge.ts";

/** Time by which a claim may be off, because asking takes time, in ms. */
export const SLACK_MS = 50;

/** A moment as a command names it. `round` is 0 for a base. */
export interface Named {
  readonly round: number;
  readonly takenAt: number;
}

type Timed = Named & { readonly window: Window };

/** Judges the time that a moment is listed with. */
export function judgeTime(takenAt: number, { fromMs, toMs }: Window): string | null {
  if (takenAt >= fromMs - SLACK_MS && takenAt <= toMs + SLACK_MS) return null;
  return `its time is ${momentText(takenAt)}, but it was taken between ${momentText(fromMs)} and ${momentText(toMs)}`;
}

/**
 * Returns the announced moments that a place has, or whose loss it must notice, because it has a later one. They are
 * in the order of one history.
 */
export function withoutUnseenLosses<T>(announced: readonly T[], has: (moment: T) => boolean): T[] {
  return announced.slice(0, announced.findLastIndex(has) + 1);
}

/** Judges the newest moment, whatever the clocks said. `owed` are as in `judgeChoice`. */
export function judgeNewest(chosen: Timed, owed: readonly Timed[]): string | null {
  const best = owed.at(-1);
  if (best === undefined || (chosen.round > 0 ? chosen.round >= best.round : chosen.window.toMs >= best.window.toMs))
    return null;
  return `it selects the moment ${momentText(chosen.takenAt)} of round ${chosen.round} instead of round ${best.round}`;
}

/** Judges a refusal because of a removed backup. No owed moment may need that backup, and the advice must be right. */
export function judgeGap(
  at: number,
  text: string,
  owed: readonly (Named & { readonly base: number })[],
): string | null {
  const [, id, time] = /one of backup (\d+), which is no longer there.* before it is (\S+)\. /.exec(text) ?? [];
  const best = owed.findLast(({ takenAt }) => takenAt <= at)?.takenAt ?? 0;
  const isRight = best < at && best <= Date.parse(time) && Date.parse(time) < at;
  return isRight && owed.every(({ base }) => base !== Number(id)) ? null : `it refuses without a gap: ${text}`;
}

/** Judges what a time has selected. `owed` are the complete moments that the place must still have, oldest first. */
export function judgeChoice(at: number, chosen: Named, owed: readonly Named[]): string | null {
  const text = `it selects the moment ${momentText(chosen.takenAt)}`;
  if (chosen.takenAt > at) return `${text}, which is later`;
  const best = owed.findLast(({ takenAt }) => takenAt === at) ?? owed.findLast(({ takenAt }) => takenAt <= at);
  if (best === undefined || chosen.round === best.round) return null;
  const isNewer =
    chosen.round === 0
      ? chosen.takenAt >= best.takenAt
      : chosen.round > best.round && (best.takenAt < at || chosen.takenAt === at);
  return isNewer
    ? null
    : `${text} of round ${chosen.round} instead of ${momentText(best.takenAt)} of round ${best.round}`;
}

/** Judges a command that could not read a moment which was listed or announced. */
export function judgeRefusal(message: string, lost: ReadonlySet<string>): string | null {
  return [...lost].some((name) => message.includes(name)) ? null : `it fails without naming a lost object: ${message}`;
}

/** Judges the newest moment once new bases have followed the last flipped bit. `refusal` is null if it was restored. */
export function judgeHealing(refusal: string | null): string | null {
  return refusal === null ? null : `new bases have inherited damage: ${refusal}`;
}

/** Judges the age that a broker reports. `goodMs` has the true time of each place's newest moment that could be restored. */
export function judgeAge(ageMs: number | null, nowMs: number, goodMs: ReadonlyMap<string, number>): string | null {
  for (const [place, ms] of goodMs) {
    const text = `${place} has had no moment to restore for ${Math.round((nowMs - ms) / 1000)} s`;
    if (ageMs === null) return `it is unknown, although ${text}`;
    if (nowMs - ageMs > ms + SLACK_MS) return `it is ${Math.round(ageMs / 1000)} s, but ${text}`;
  }
  return null;
}

/** Judges a moment whose base was made after the cluster had erased these values. */
export function judgeErasure({ logs }: Contents, erased: ReadonlySet<string | null>): string | null {
  const found = logs.flatMap(({ records }) => records).find(({ value }) => erased.has(value));
  return found === undefined
    ? null
    : `it has ${found.key}=${found.value}, which the cluster had erased before its base`;
}

/**
 * Returns whether an object has a record with this value. A value is so short that compressed bytes may contain it by
 * chance, so it must stand between its length and an empty list of headers, or before the padding of a large value.
 */
export function hasRecordValue(object: Uint8Array, value: string): boolean {
  const bytes = Buffer.from(object.buffer, object.byteOffset, object.length);
  return bytes.includes(`${String.fromCharCode(2 * value.length)}${value}\0`) || bytes.includes(`${value}    `);
}

/** Judges the cluster ids that the promoted nodes have, by node. */
export function judgeClusterIds(ids: ReadonlyMap<number, string>): string | null {
  if (new Set(ids.values()).size <= 1) return null;
  return `the nodes have different cluster ids: ${[...ids].map(([node, id]) => `${node} has ${id}`).join(", ")}`;
}

/** Returns the brokers that a new cluster needs: those that had replicas or were running. */
export function neededBrokers(
  brokers: ReadonlyMap<number, { readonly fenced: boolean }>,
  replicas: readonly number[],
): number[] {
  const running = [...brokers].flatMap(([id, { fenced }]) => (fenced ? [] : id));
  return [...new Set([...running, ...replicas])].sort((a, b) => a - b);
}

/** Judges what was said before a promotion without some of the moment's brokers. */
export function judgeMissingBrokers(missing: readonly number[], notes: readonly string[]): string | null {
  const isNamed = (id: number): boolean =>
    notes.some((text) => new RegExp(`(broker|node)s? (\\d+(, | and ))*${id}\\b`, "i").test(text));
  const unnamed = missing.find((id) => !isNamed(id));
  return unnamed === undefined ? null : `broker ${unnamed} has no standby, and no command has said so`;
}
