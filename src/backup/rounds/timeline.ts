import { objectsOf } from "../../admin/backup/manifest.ts";
import { Failure } from "../../runtime/failure.ts";
import { objectName } from "../object-files.ts";
import { inParallel } from "../parallel.ts";
import { Damage, manifestName, type Repository } from "../repository.ts";
import { lastPresentMoment } from "./presence.ts";
import {
  CHAINS,
  type Chain,
  chainName,
  isValidChain,
  momentText,
  type Round,
  roundName,
  roundNumberOf,
  type Span,
  type Stored,
  unseal,
} from "./round.ts";
import { type Head, RoundStore } from "./round-store.ts";

const MAX_SKIPPED_ROUNDS = 5;

type Summaries = Pick<Timeline, "chains" | "damaged" | "recovered">;

/** The moments of a continuous backup, as the chains' summaries and the newest round describe them. */
export class Timeline {
  readonly rounds: RoundStore;
  readonly head: Head;
  /** The chains, oldest first, including those whose base has been removed. */
  readonly chains: readonly Chain[];
  /** Names of the damaged summaries. */
  readonly damaged: readonly string[];
  /** The chains that can be restored. */
  readonly live: readonly Chain[];
  /** The chains whose summary is missing. Their last round has it too. */
  readonly recovered: readonly Chain[];

  private constructor(rounds: RoundStore, head: Head, { chains, damaged, recovered }: Summaries, ids: number[]) {
    this.recovered = recovered;
    this.rounds = rounds;
    this.head = head;
    this.chains = chains;
    this.damaged = damaged;
    this.live = chains.filter((chain) => ids.includes(chain.base) || chain === head.round?.chain);
  }

  /** `retired` are removed bases whose rounds are still there, so that their lost summaries are recovered too. */
  static async read(repository: Repository, retired: readonly number[] = []): Promise<Timeline> {
    const { store } = repository;
    const byBase = new Map<number, Chain>();
    const damaged: string[] = [];
    const names = [...(await store.list(CHAINS)).keys()].filter((name) => /\/\d+$/.test(name));
    await inParallel(names, store.lanes ?? 1, async (name) => {
      const bytes = await store.get(name);
      const chain = bytes && unseal<Chain>(bytes, (each) => isValidChain(each) && chainName(each.base) === name);
      if (chain !== null) byBase.set(chain.base, chain);
      else if (bytes !== null) damaged.push(name);
    });
    const rounds = new RoundStore(repository);
    const head = await rounds.head(Math.max(0, ...[...byBase.values()].map(({ last }) => last)));
    if (head.round !== null) byBase.set(head.round.chain.base, head.round.chain);
    const ids = byBase.size === 0 ? [] : await repository.ids();
    const chains = [...byBase.values()].sort(byLastRound);
    const unsummarized = [...ids, ...retired].filter((id) => !names.includes(chainName(id)));
    for (let at = chains.length - 1; at >= 0; at--) {
      const unknown = unsummarized.filter((id) => !chains.some(({ base }) => base === id));
      const before = await Timeline.chainBetween(rounds, chains, at, unknown);
      if (before === null) continue;
      const outdated = chains.findIndex(({ base }) => base === before.base);
      chains.splice(at, 0, before);
      if (outdated >= 0) chains.splice(outdated, 1);
      else at++;
    }
    chains.sort(byLastRound);
    const whole = chains.map((chain, at) => Timeline.withLostRounds(chain, chains.at(at + 1), ids));
    const recovered = whole.filter(({ base }) => unsummarized.includes(base));
    return new Timeline(rounds, head, { chains: whole, damaged, recovered }, ids);
  }

  /**
   * Returns the chain that ends just before `chains[at]`, if those before it end earlier; otherwise null. It is one of
   * the `candidates`, or the whole of an earlier chain, whose summary a delayed writer has replaced.
   */
  static async chainBetween(
    rounds: RoundStore,
    chains: readonly Chain[],
    at: number,
    candidates: readonly number[],
  ): Promise<Chain | null> {
    // A base that never got a round accounts for none of the numbers before it.
    const above = chains.slice(0, at).findLast(({ spans }) => spans.length > 0)?.last ?? 0;
    const last = firstOwnRound(chains[at]) - 1;
    if (last <= above) return null;
    const bases = candidates.concat(chains.slice(0, at).map(({ base }) => base));
    // The last rounds may be missing too.
    for (let number = last; bases.length > 0 && number > Math.max(above, last - MAX_SKIPPED_ROUNDS); number--) {
      const found = await rounds.find(number);
      if (found instanceof Damage) continue;
      return found.kind === "round" && bases.includes(found.chain.base) ? found.chain : null;
    }
    return null;
  }

  /** If no backup between two chains has been removed, the numbers between them are rounds that the first has lost. */
  static withLostRounds(chain: Chain, next: Chain | undefined, ids: readonly number[]): Chain {
    // A writer that is killed before a chain's first round continues the chain before it.
    if (next === undefined || chain.spans.length === 0 || firstOwnRound(next) <= chain.last + 1) return chain;
    const between = ids.filter((id) => id > chain.base && id < next.base);
    return between.length === next.base - chain.base - 1 ? { ...chain, last: firstOwnRound(next) - 1 } : chain;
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
    if (spans.length === 0) this.requireSummaryAfter(undefined);
    const found: (Stored<Round> | null)[] = [];
    for (const span of spans) found.push(span && (await this.lastIn(span, timeMs)));
    if (found.length <= 1) return found.at(0) ?? null;
    const exact = found.findLast((round) => round?.takenAt === timeMs);
    if (exact) return exact;
    const times = found.flatMap((round) => (round === null ? [] : momentText(round.takenAt)));
    throw new Failure(
      `The moment before ${momentText(timeMs)} is uncertain, because a clock was wrong while the backup was written.`,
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
    if (span.to < timeMs) this.requireSummaryAfter(span);
    for (const { spans, last } of this.live) {
      const end = spans.at(-1);
      // A lost round may be the better moment.
      if (end !== undefined && end.last < last && end.last >= span.last && end.to < timeMs) await rounds.read(last);
    }
    if (span.to <= timeMs) return rounds.readTakenAt(span.last, span.to);
    let found = await rounds.readTakenAt(span.first, span.from);
    let damage: Damage | null = null;
    for (let above = span.last; above - found.number > 1;) {
      const middle = Math.floor((found.number + above) / 2);
      const probe = await rounds.find(middle);
      if (probe instanceof Damage) [above, damage] = [middle, probe];
      else if (probe.kind === "round" && probe.takenAt <= timeMs) found = probe;
      else [above, damage] = [middle, null];
    }
    if (found.takenAt === timeMs) return found;
    if (damage !== null) throw damage;
    if (found.number + 1 < span.last) await this.requireContinued(found.number + 1);
    return found;
  }

  /** Throws a `Damage` if the next round continues another of this number, which may have been the better moment. */
  private async requireContinued(number: number): Promise<void> {
    const [own, next] = [await this.rounds.find(number), await this.rounds.find(number + 1)];
    if (own instanceof Damage || next instanceof Damage || next.kind !== "round") return;
    if (next.previous !== own.hash) throw new Damage(roundName(number), "foreign");
  }

  /** Throws a `Damage` if the summary that follows a span is damaged, because it may have a better moment. */
  private requireSummaryAfter(span: Span | undefined): void {
    const at = this.live.findIndex(({ spans }) => span !== undefined && spans.includes(span));
    const [own, next] = [this.live[at], this.live[at + 1]].map((chain) => chainName(chain?.base ?? 0));
    const name = this.damaged.find((each) => each > own && each < next);
    if (name !== undefined) throw new Damage(name, "damaged");
  }

  /** Adds the last good moment to a `Damage`. Returns any other error unchanged. */
  async explain(error: unknown): Promise<unknown> {
    if (!(error instanceof Damage) || this.chains.length === 0) return error;
    const timeMs = await this.lastGoodBefore(error.object);
    const advice =
      timeMs === null
        ? "No earlier moment is known to be good. `holdfast backup verify` checks all."
        : `The last good moment before it is ${momentText(timeMs)}. Choose it with --at.`;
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
    if (object.startsWith(CHAINS)) return chainName(base) >= object;
    const manifest = await this.rounds.repository.manifest(base);
    return manifest === null || [manifestName(base), ...objectsOf(manifest).map(objectName)].includes(object);
  }
}

/** Of two writers, the one with the earlier base may have outlasted the other. */
function byLastRound(a: Chain, b: Chain): number {
  return a.last - b.last || a.base - b.base;
}

function firstOwnRound({ spans, last }: Chain): number {
  return spans.at(0)?.first ?? last + 1;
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
