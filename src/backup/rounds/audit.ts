import { counted } from "../../core/base/text.ts";
import { Failure } from "../../runtime/failure.ts";
import type { StoredCatalogue } from "../catalogue/catalogue-store.ts";
import type { Damage } from "../repository.ts";
import type { Service } from "../service.ts";
import { fits } from "../store.ts";
import { distinct, type KnownRounds, lastPresentMoment, NOT_NEEDED, Presence } from "./presence.ts";
import { type Chain, momentText, type Round, roundNumberOf } from "./round.ts";
import type { RoundStore } from "./round-store.ts";
import { Timeline } from "./timeline.ts";

/** Limits of the time between two checks, in ms. */
const PAUSE_MS = { min: 60_000, max: 120_000 } as const;
/** Number of rounds over which each request of a check is spread, within these limits. */
const ROUNDS_PER_REQUEST = 2.5;
/** Two look at the catalogue, and two record the progress. */
const OTHER_REQUESTS = 4;
/** Number of earlier chains that are checked after each base. */
const EARLIER_CHAINS = 8;
const MAX_NAMED = 3;

/** Thrown if `run` ends with a moment that cannot be restored. */
export class LastMomentLost extends Failure {}

export interface AuditContext {
  readonly service: Service;
  readonly intervalMs: number;
  /** Publishes the time of the newest complete moment whose objects exist; null if there is none. */
  report(takenAt: number | null): Promise<unknown>;
  /** Called with what the newest moments lack. */
  onMissing(missing: readonly Damage[]): void;
}

/** Checks that the place still has what its writer has stored. Only a moment that has passed is reported. */
export class Audit {
  private readonly context: AuditContext;
  private readonly rounds: RoundStore;
  private readonly known: KnownRounds;
  private dueMs = Number.NEGATIVE_INFINITY;
  /** The base of the chain that failed the last check; 0 if it passed. */
  private brokenBase = 0;
  /** The base of the earlier chain that was checked last. */
  private earlierBase = 0;

  constructor(context: AuditContext, rounds: RoundStore, known: KnownRounds) {
    this.known = known;
    this.context = context;
    this.rounds = rounds;
  }

  isDue({ chain }: Round): boolean {
    return this.context.service.monotonicMs() >= this.dueMs || (this.brokenBase > 0 && chain.base !== this.brokenBase);
  }

  /** Checks a round's moment, and reports it or the last one that is left. */
  async check(round: Round): Promise<void> {
    const { service, report, onMissing } = this.context;
    const missing = await this.missingIn(round.chain);
    this.brokenBase = missing.length === 0 ? 0 : round.chain.base;
    if (missing.length === 0) {
      service.resolve(
        "missing",
        `The restore points can be restored again from ${momentText(round.chain.spans[0].from)} on.`,
      );
      if (round.flaw === null) await report(round.takenAt);
      return;
    }
    service.warn(
      "missing",
      `${missingText(missing)} The newest restore points cannot be restored, so a new full backup follows.`,
    );
    onMissing(missing);
    await this.reportWhatIsLeft(missing);
  }

  /** Throws a `LastMomentLost` unless the objects of a writer's last round exist. */
  async checkLast({ chain, takenAt }: Round): Promise<void> {
    const missing = await this.missingIn(chain);
    if (missing.length === 0) return;
    await this.reportWhatIsLeft(missing);
    throw new LastMomentLost(
      `Stopped. The last restore point, ${momentText(takenAt)}, cannot be restored. ${missingText(missing)}`,
      "Start `holdfast backup run` again, and it makes a new full backup.",
    );
  }

  /** `found` has what a check has shown. A listing alone would not show that a round was replaced. */
  async reportWhatIsLeft(found: readonly Damage[] = []): Promise<void> {
    const below = Math.min(...found.map(({ object }) => roundNumberOf(object) || Number.POSITIVE_INFINITY));
    const { live } = await Timeline.read(this.rounds.repository);
    await this.context.report(await lastPresentMoment(this.rounds, live, below));
  }

  /** Records how far a chain has got. Otherwise nothing would show that its last rounds are missing. */
  async recordProgress(chain: Chain): Promise<void> {
    try {
      await this.rounds.repository.catalogue.recordProgress(chain);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      this.context.service.warn("progress", error);
    }
  }

  /** Checks the next few of the earlier chains. */
  async checkEarlier(): Promise<void> {
    const { service } = this.context;
    const { repository } = this.rounds;
    const { live, catalogue } = await Timeline.read(repository);
    await this.repair(catalogue);
    const earlier = live.slice(0, -1);
    const next = earlier.filter(({ base }) => base > this.earlierBase);
    const chosen = [...next, ...earlier.filter((chain) => !next.includes(chain))].slice(0, EARLIER_CHAINS);
    const presence = new Presence(this.rounds);
    for (const chain of chosen) {
      const missing = await presence.missingInChain(chain);
      this.earlierBase = chain.base;
      // An operator may have removed the backup meanwhile.
      if (missing.length > 0 && (await repository.ids()).includes(chain.base))
        service.warn(
          `missing in ${chain.base}`,
          `${missingText(missing)} The restore points after backup ${chain.base} cannot be restored. \`holdfast backup list\` shows those that can.`,
        );
    }
    if (presence.unneeded.length > 0) service.warn("metadata", unneededText(distinct(presence.unneeded)));
  }

  private async missingIn(chain: Chain): Promise<Damage[]> {
    const { service, intervalMs } = this.context;
    const startMs = service.monotonicMs();
    [this.dueMs, this.brokenBase] = [startMs + PAUSE_MS.min, 0];
    for (const number of this.known.keys()) if (number < chain.first) this.known.delete(number);
    const { catalogue } = this.rounds.repository;
    if (!(await catalogue.seemsWhole())) await this.repair(await catalogue.read());
    const presence = new Presence(this.rounds, this.known);
    const missing = await presence.missingInChain(chain);
    if (presence.unneeded.length > 0) {
      service.warn("metadata", unneededText(presence.unneeded));
      this.context.onMissing(presence.unneeded);
    }
    const spreadMs = (presence.requests + OTHER_REQUESTS) * ROUNDS_PER_REQUEST * intervalMs;
    this.dueMs = Math.max(this.dueMs, startMs + Math.min(spreadMs, PAUSE_MS.max));
    return distinct(missing);
  }

  private async repair({ faults }: StoredCatalogue): Promise<void> {
    if (faults.length > 0 && (await fits(this.rounds.repository.catalogue.record())))
      this.context.service.say(`${faults.join(" ")} The catalogue has been stored again.`);
  }
}

function missingText(missing: readonly Damage[]): string {
  const named = missing.slice(0, MAX_NAMED).map(({ message }) => message);
  const more = missing.length - named.length;
  return [...named, ...(more > 0 ? [`The same goes for at least ${counted(more, "more object")}.`] : [])].join(" ");
}

function unneededText(missing: readonly Damage[]): string {
  return `${missingText(missing)} ${NOT_NEEDED}`;
}
