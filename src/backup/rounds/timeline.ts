import { objectsOf } from "../../admin/backup/manifest.js";
import { Failure } from "../../runtime/failure.js";
import { inParallel } from "../parallel.js";
import { Damage, manifestName, objectName, type Repository } from "../repository.js";
import {
  CHAINS,
  type Chain,
  chainName,
  isValidChain,
  momentText,
  type Round,
  roundNumberOf,
  type Span,
  type Stored,
  unseal,
} from "./round.js";
import { type Head, RoundStore } from "./round-store.js";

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

  private constructor(rounds: RoundStore, head: Head, chains: Chain[], damaged: string[], ids: readonly number[]) {
    this.rounds = rounds;
    this.head = head;
    this.chains = chains;
    this.damaged = damaged;
    this.live = chains.filter((chain) => ids.includes(chain.base) || chain === head.round?.chain);
  }

  static async read(repository: Repository): Promise<Timeline> {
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
    const chains = [...byBase.values()].sort((a, b) => a.base - b.base);
    return new Timeline(rounds, head, chains, damaged, chains.length === 0 ? [] : await repository.ids());
  }

  get spans(): Span[] {
    return this.live.flatMap(({ spans }) => spans);
  }

  /** Returns the last round up to a time; null if there is none. Throws a `Damage` if a damaged one may be that round. */
  async at(timeMs: number, allowsIncomplete: boolean): Promise<Stored<Round> | null> {
    const { head, rounds } = this;
    if (head.damage !== null && timeMs > (head.round?.takenAt ?? 0)) throw head.damage;
    const span = this.spans.findLast(({ from, isComplete }) => from <= timeMs && (isComplete || allowsIncomplete));
    if (span === undefined || span.to < timeMs) this.requireSummaryAfter(span);
    if (span === undefined) return null;
    if (span.to <= timeMs) return rounds.read(span.last);
    let found = await rounds.read(span.first);
    let damage: Damage | null = null;
    for (let above = span.last; above - found.number > 1; ) {
      const middle = Math.floor((found.number + above) / 2);
      const probe = await rounds.find(middle);
      if (probe instanceof Damage) [above, damage] = [middle, probe];
      else if (probe.kind === "round" && probe.takenAt <= timeMs) found = probe;
      else [above, damage] = [middle, null];
    }
    if (damage !== null && found.takenAt < timeMs) throw damage;
    return found;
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
    const number = roundNumberOf(object) || Number.POSITIVE_INFINITY;
    let good: Span | undefined;
    for (const { base, spans } of this.live) {
      if (number === Number.POSITIVE_INFINITY && (await this.needs(base, object))) break;
      good = spans.findLast(({ first, isComplete }) => isComplete && first < number) ?? good;
    }
    if (good === undefined || good.last < number) return good?.to ?? null;
    const before = await this.rounds.find(number - 1);
    return before instanceof Damage ? this.lastGoodBefore(before.object) : before.takenAt;
  }

  private async needs(base: number, object: string): Promise<boolean> {
    if (object.startsWith(CHAINS)) return chainName(base) >= object;
    const manifest = await this.rounds.repository.manifest(base);
    return manifest === null || [manifestName(base), ...objectsOf(manifest).map(objectName)].includes(object);
  }
}

/** Time without a round that counts as an outage, beyond the writer's interval, in ms. */
const OUTAGE_MS = 90_000;

/** Returns `spans` followed by `next`, which extends the last one if nothing is between them. */
export function withSpan(spans: readonly Span[], next: Span, intervalMs: number): Span[] {
  const last = spans.at(-1);
  if (last?.isComplete !== next.isComplete || last.last + 1 !== next.first) return [...spans, next];
  const isNear = next.from >= last.to && next.from - last.to <= intervalMs + OUTAGE_MS;
  return isNear ? [...spans.slice(0, -1), { ...last, last: next.last, to: next.to }] : [...spans, next];
}
