import { objectsOf } from "../../admin/backup/manifest.ts";
import { Failure } from "../../runtime/failure.ts";
import { inOrder, liveIn } from "../catalogue/catalogue.ts";
import type { StoredCatalogue } from "../catalogue/catalogue-store.ts";
import { objectName } from "../object-files.ts";
import { Damage, type Repository } from "../repository.ts";
import { manifestName } from "../store.ts";
import { lastPresentMoment } from "./presence.ts";
import {
  type Chain,
  momentText,
  positionIn,
  positionOf,
  type Round,
  roundName,
  roundNumberOf,
  type Span,
  type Stored,
} from "./round.ts";
import { type Head, RoundStore } from "./round-store.ts";

/** The moments of a continuous backup, as the catalogue and the newest round describe them. */
export class Timeline {
  readonly rounds: RoundStore;
  readonly catalogue: StoredCatalogue;
  readonly head: Head;
  /** The chains, oldest first, including those whose base has been removed. */
  readonly chains: readonly Chain[];
  /** The chains that can be restored. */
  readonly live: readonly Chain[];

  private constructor(rounds: RoundStore, catalogue: StoredCatalogue, head: Head) {
    this.rounds = rounds;
    this.catalogue = catalogue;
    this.head = head;
    const versions = inOrder([...chainsIn(catalogue), ...(head.round === null ? [] : [head.round.chain])]);
    const chains = inOrder([...new Map(versions.map((chain) => [chain.base, chain])).values()]);
    this.chains = chains.map((chain) => (chain === chains.at(-1) ? withDamagedRounds(chain, head) : chain));
    const ids = new Set(liveIn(catalogue).map(({ id }) => id));
    this.live = this.chains.filter((chain) => ids.has(chain.base) || chain === this.chains.at(-1));
  }

  static async read(repository: Repository): Promise<Timeline> {
    const rounds = new RoundStore(repository);
    const catalogue = await repository.catalogue.read();
    const recorded = chainsIn(catalogue).at(-1);
    const head = await rounds.head(recorded);
    // A writer records the end of a chain before it begins the next, which may have been a moment ago.
    const isCurrent = head.round === null || head.round.chain.base === recorded?.base;
    return new Timeline(rounds, isCurrent ? catalogue : await repository.catalogue.read(), head);
  }

  get spans(): Span[] {
    return this.live.flatMap(({ spans }) => spans);
  }

  /**
   * Returns the last round up to a time; null if there is none. Throws a `Damage` if a damaged one may be that round,
   * and a `Failure` if a wrong clock leaves more than one answer.
   */
  async at(timeMs: number, allowsIncomplete: boolean): Promise<Stored<Round> | null> {
    const { head } = this;
    if (head.damage !== null && timeMs > (head.round?.takenAt ?? this.spans.at(-1)?.to ?? 0)) throw head.damage;
    const spans = this.candidatesFor(timeMs, allowsIncomplete);
    const found: (Stored<Round> | null)[] = [];
    for (const span of spans) found.push(span && (await this.lastIn(span, timeMs)));
    if (found.length <= 1) return found.at(0) ?? null;
    const exact = found.findLast((round) => round?.takenAt === timeMs);
    if (exact) return exact;
    const times = found.flatMap((round) => (round === null ? [] : momentText(round.takenAt)));
    throw new Failure(
      `The restore point before ${momentText(timeMs)} is uncertain, because a clock was wrong while the backup was written.`,
      `Choose one with its exact time, such as --at ${times.join(" or --at ")}. \`holdfast backup list\` shows the periods in the order in which they were written.`,
    );
  }

  /**
   * Returns the spans that may have the last moment up to a time, with null if there may be no such moment. That is one
   * span if the times ascend with the rounds' numbers.
   */
  private candidatesFor(timeMs: number, allowsIncomplete: boolean): (Span | null)[] {
    const { spans } = this;
    const begun = spans.filter(({ from, isComplete }) => from <= timeMs && (isComplete || allowsIncomplete));
    const around = begun.filter(({ to }) => timeMs <= to);
    if (around.length > 0) return around;
    const last = begun.at(-1);
    if (last === undefined || timeMs === Number.POSITIVE_INFINITY) return begun.slice(-1);
    const nearest = begun.reduce((best, each) => (each.to >= best.to ? each : best));
    const firstLater = spans.find(({ from }) => from > timeMs)?.first ?? Number.POSITIVE_INFINITY;
    const before = begun.findLast(({ first }) => first < firstLater) ?? null;
    return [...new Set([before, nearest, last])];
  }

  private async lastIn(span: Span, timeMs: number): Promise<Stored<Round>> {
    const { rounds } = this;
    const own = this.live.find(({ spans }) => spans.includes(span)) as Chain;
    for (const chain of this.live.slice(this.live.indexOf(own))) {
      const { last, to } = chain.spans[chain.spans.length - 1];
      // A lost round may be the better moment.
      if (last < chain.last && to < timeMs) await rounds.read(positionIn(chain, last + 1));
    }
    if (span.to <= timeMs) return rounds.read(positionIn(own, span.last), span.to);
    let found = await rounds.read(positionIn(own, span.first), span.from);
    let damage: Damage | null = null;
    for (let above = span.last; above - found.number > 1;) {
      const middle = Math.floor((found.number + above) / 2);
      const probe = await rounds.find(positionIn(own, middle));
      if (probe instanceof Damage) [above, damage] = [middle, probe];
      else if (probe.takenAt <= timeMs) found = probe;
      else [above, damage] = [middle, null];
    }
    if (found.takenAt === timeMs) return found;
    if (damage !== null) throw damage;
    if (found.number + 1 === span.last) return found;
    // Format 1 used numbers again, so the next round may have replaced the better moment.
    const [next, after] = [
      await rounds.find(positionIn(own, found.number + 1)),
      await rounds.find(positionIn(own, found.number + 2)),
    ];
    if (next instanceof Damage || after instanceof Damage || after.previous === next.hash) return found;
    throw new Damage(roundName(next), "foreign");
  }

  /** Throws a `Failure` if `at` lies so long after the moment that was found for it that `run` had an outage. */
  requireNoOutage(takenAt: number, at = takenAt): void {
    if (!isOutage(at - takenAt, this.head.round?.intervalMs ?? 0)) return;
    throw new Failure(
      `The backup has a gap at ${momentText(at)}: \`holdfast backup run\` stored no complete restore point then.`,
      `The last restore point before it is ${momentText(takenAt)}. Choose it with --at.`,
    );
  }

  /** Adds the last good moment to a `Damage`. Returns any other error unchanged. */
  async explain(error: unknown): Promise<unknown> {
    if (!(error instanceof Damage) || this.chains.length === 0) return error;
    const timeMs = await this.lastGoodBefore(error.object);
    const advice =
      timeMs === null
        ? "No earlier restore point is known to be good. `holdfast backup verify` checks all."
        : `The last good restore point before it is ${momentText(timeMs)}. Choose it with --at.`;
    return new Failure(error.message, advice);
  }

  private async lastGoodBefore(object: string): Promise<number | null> {
    const number = roundNumberOf(object);
    if (number > 0) return lastPresentMoment(this.rounds, this.live, number);
    const earlier: Chain[] = [];
    for (const chain of this.live) {
      if (await this.needs(chain.base, object)) break;
      earlier.push(chain);
    }
    return lastPresentMoment(this.rounds, earlier);
  }

  private async needs(base: number, object: string): Promise<boolean> {
    const manifest = await this.rounds.repository.manifest(base);
    return manifest === null || [manifestName(base), ...objectsOf(manifest).map(objectName)].includes(object);
  }
}

function chainsIn({ backups }: StoredCatalogue): Chain[] {
  return inOrder(backups.flatMap(({ chain }) => chain ?? []));
}

/** Adds the unreadable rounds at the head to the newest chain, which keeps them as a gap after its last span. */
function withDamagedRounds(chain: Chain, { damage, next, mark }: Head): Chain {
  const [first, last] = [positionOf(damage?.object ?? ""), (mark ?? next).number - 1];
  if (first === null || last <= chain.last) return chain;
  const isNew = first.number > chain.last && first.generation !== positionIn(chain, first.number).generation;
  return { ...chain, last, generations: [...(chain.generations ?? []), ...(isNew ? [first] : [])] };
}

/** Time without a round that counts as an outage, beyond the writer's interval, in ms. */
const OUTAGE_MS = 90_000;

export function isOutage(pauseMs: number, intervalMs: number): boolean {
  return pauseMs > intervalMs + OUTAGE_MS;
}

/** Returns `spans` followed by `next`, which extends the last one if nothing is between them. */
export function withSpan(spans: readonly Span[], next: Span, intervalMs: number): Span[] {
  const last = spans.at(-1);
  if (last?.isComplete !== next.isComplete || last.last + 1 !== next.first) return [...spans, next];
  const isNear = next.from >= last.to && !isOutage(next.from - last.to, intervalMs);
  return isNear ? [...spans.slice(0, -1), { ...last, last: next.last, to: next.to }] : [...spans, next];
}
