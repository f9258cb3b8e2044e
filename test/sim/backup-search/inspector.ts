import { flawOf } from "../../../src/admin/backup/manifest.ts";
import type { Backup } from "../../../src/backup/backup.ts";
import { Repository } from "../../../src/backup/repository.ts";
import { type Choice, openChosen } from "../../../src/backup/rounds/choice.ts";
import { Moment } from "../../../src/backup/rounds/moment.ts";
import { momentText, positionIn, type Round, roundName } from "../../../src/backup/rounds/round.ts";
import { Timeline } from "../../../src/backup/rounds/timeline.ts";
import { verifyTimeline } from "../../../src/backup/rounds/verification.ts";
import { manifestName } from "../../../src/backup/store.ts";
import { Failure } from "../../../src/runtime/failure.ts";
import {
  judgeChoice,
  judgeGap,
  judgeNewest,
  judgeRefusal,
  judgeTime,
  type Named,
  SLACK_MS,
  withoutUnseenLosses,
} from "./claims.ts";
import { contentsOfBackup } from "./contents.ts";
import { type Contents, judgeContents, type Window } from "./judge.ts";
import type { Origin, Place } from "./place.ts";
import type { Told } from "./told.ts";
import { enforce, orFailure, type World } from "./world.ts";

/** A moment, and the name of its round or manifest. */
export interface Located extends Named {
  readonly name: string;
}

export function locate(backup: Backup): Located {
  const { round, manifest } = backup;
  const name = backup instanceof Moment ? roundName(backup.foundation.round) : manifestName(manifest.id);
  return { round, takenAt: manifest.takenAt, name };
}

/** A complete moment that a writer has announced. */
interface Announced extends Located {
  readonly base: number;
  readonly window: Window;
  readonly origin: Origin | undefined;
}

/** Restores the moments of one place while time stands still, and hands them to the judge. */
export class Inspector {
  readonly place: Place;
  /** The latest true time of a complete moment that could be restored when it was announced. */
  goodMs = 0;
  /** The same, but also of a moment that only a flipped bit has spoilt. A writer finds that only with a new base. */
  seeminglyGoodMs = 0;
  /** The message of the last restore that has failed. */
  lastRefusal = "";
  /** The bases of the announced moments, oldest first. */
  readonly bases = new Set<number>();
  /** The bases that the operator has removed. */
  readonly removed = new Set<number>();
  /** Whether some clock can tell the writers the true time. */
  hasTrueTimes = true;
  /** Time for which each moment must stay, in ms. */
  keepMs: number;
  restores = 0;
  private readonly world: World;
  private readonly told: Told;
  private announced: Announced[] = [];
  /** The windows of all announced rounds, by name. */
  private readonly windows = new Map<string, Window>();

  constructor(world: World, told: Told, place: Place, keepMs: number) {
    this.world = world;
    this.told = told;
    this.place = place;
    this.keepMs = keepMs;
  }

  async timeline(): Promise<Timeline> {
    return Timeline.read(await Repository.open(this.place.contents));
  }

  /** Returns the complete moments that no rotation may have removed yet. */
  owed(): Announced[] {
    const { contents, origins } = this.place;
    // A handover may have the name of a lost round.
    const has = ({ name, origin }: Announced): boolean => contents.objects.has(name) && origins.get(name) === origin;
    return withoutUnseenLosses(this.announced, has).filter(
      ({ base, window }) => !this.removed.has(base) && window.fromMs >= this.world.trueMs - this.keepMs,
    );
  }

  async onAnnounced(announced: Round): Promise<void> {
    const { number: round, takenAt, flaw, chain } = announced;
    const [{ base }, name] = [chain, roundName(announced)];
    const window = this.windowOf({ round, takenAt, name });
    this.windows.set(name, window);
    this.bases.add(base);
    const isLeftOut = (each: Announced): boolean =>
      each.round >= chain.first && each.name !== roundName(positionIn(chain, each.round));
    for (const each of this.announced.filter(isLeftOut))
      enforce(name, this.place.lost.has(each.name) ? null : `it does not follow ${each.name}, which was announced`);
    this.announced = this.announced.filter((each) => !isLeftOut(each));
    if (flaw === null)
      this.announced.push({ round, takenAt, name, base, window, origin: this.place.origins.get(name) });
    const restored = await this.restore({ at: takenAt, allowIncomplete: flaw !== null }, true);
    if (flaw !== null) return;
    if (restored !== null) this.goodMs = Math.max(this.goodMs, window.toMs);
    if (restored !== null || judgeRefusal(this.lastRefusal, this.place.flipped) === null)
      this.seeminglyGoodMs = Math.max(this.seeminglyGoodMs, window.toMs);
  }

  /** Restores the newest moment, both ends of each listed period, and times in between. */
  async audit(): Promise<void> {
    const { random } = this.world;
    const timeline = await orFailure(this.timeline());
    if (timeline instanceof Failure) return this.requireName("The list", timeline);
    const failed: number[] = [];
    for (const { from, to, isComplete } of timeline.spans) {
      for (const at of new Set([from, this.hasTrueTimes ? random.between(from, to) : to, to]))
        if ((await this.restore({ at, allowIncomplete: !isComplete }, true, timeline)) === null) failed.push(at);
    }
    const owed = this.owed();
    for (const { takenAt } of random.shuffle([...owed]).slice(0, 3))
      await this.restore({ at: takenAt + (this.hasTrueTimes ? random.pick([0, 500]) : 0) }, true, timeline);
    await this.restore({}, owed.length > 0, timeline);
    const problems = await verifyTimeline(timeline, () => undefined);
    for (const problem of problems) enforce(`verify ${this.place.name}`, judgeRefusal(problem, this.place.lost));
    if (problems.length === 0 && failed.length > 0)
      enforce(`verify ${this.place.name}`, `it passes, but ${momentText(failed[0])} cannot be restored`);
  }

  /** Returns what a choice restores; null if that fails for a good reason. */
  async restore(choice: Choice, mustExist: boolean, known?: Timeline): Promise<Contents | null> {
    const subject = `restore ${this.place.name}${choice.at === undefined ? "" : ` --at ${momentText(choice.at)}`}`;
    const read = async (): Promise<Contents> => {
      const backup = await openChosen(known ?? (await this.timeline()), choice);
      const contents = await contentsOfBackup(backup);
      this.judge(subject, choice, locate(backup), contents, flawOf(backup.manifest));
      return contents;
    };
    this.restores++;
    const result = await orFailure(read());
    if (!(result instanceof Failure)) return result;
    this.lastRefusal = result.message;
    if (choice.at !== undefined && result.message.includes("no longer there"))
      enforce(subject, judgeGap(choice.at, `${result.message} ${result.advice}`, this.owed()));
    else if (mustExist) this.requireName(subject, result);
    return null;
  }

  judge(
    subject: string,
    { at }: Choice,
    moment: Located,
    contents: Contents,
    flaw: string | null,
    owed = this.owed(),
  ): void {
    const window = this.windowOf(moment);
    if (at === undefined) enforce(subject, judgeNewest({ ...moment, window }, owed));
    // Wrong times have no order, so each can only select its own moment.
    const known = this.hasTrueTimes ? owed : owed.filter(({ takenAt }) => takenAt === at);
    enforce(subject, judgeChoice(at ?? Number.POSITIVE_INFINITY, moment, known));
    const what = `${subject} (${moment.name})`;
    enforce(what, judgeContents(this.told.facts, contents, window, flaw === null));
  }

  requireName(subject: string, { message }: Failure): void {
    enforce(subject, judgeRefusal(message, this.place.lost));
  }

  private windowOf({ round, takenAt, name }: Located): Window {
    const announced = this.windows.get(name);
    if (announced !== undefined) return announced;
    const { startedMs, announcedMs, sentMs: toMs } = this.place.origins.get(name) as Origin;
    const window = { fromMs: round > 0 ? announcedMs : startedMs, toMs };
    if (!this.hasTrueTimes) return window;
    enforce(`${name} in ${this.place.name}`, judgeTime(takenAt, window));
    return { fromMs: Math.max(window.fromMs, takenAt - SLACK_MS), toMs };
  }
}
