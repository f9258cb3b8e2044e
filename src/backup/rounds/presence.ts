import { type Manifest, objectsOf, type StoredObject } from "../../admin/backup/manifest.ts";
import { ObjectFiles, objectName } from "../object-files.ts";
import { inParallel } from "../parallel.ts";
import { Damage } from "../repository.ts";
import { manifestName, OBJECTS } from "../store.ts";
import {
  type Chain,
  type Position,
  partName,
  partSum,
  positionIn,
  ROUNDS_PER_FOLDER,
  type Round,
  roundFolder,
  roundName,
  roundNumberOf,
  type Span,
  type Stored,
} from "./round.ts";
import type { RoundStore } from "./round-store.ts";

/** Number of missing objects after which the search in a base, or in its rounds, ends. Each costs a request. */
const MAX_FOUND = 20;
const NAMES_PER_REQUEST = 1000;

export const NOT_NEEDED =
  "Only a restore of the full backup itself needs that, and the restore points after it do not.";

export interface PresentMoments {
  /** The moments whose objects all exist. */
  readonly spans: readonly Span[];
  readonly missing: readonly Damage[];
}

/** What a writer remembers of a round that it has stored or read. */
export interface KnownRound extends Pick<Stored<Round>, "hash" | "previous" | "parts"> {
  readonly bytes: number;
}

export type KnownRounds = Map<number, KnownRound>;

/** One look at whether the objects of backups and moments exist. It lists each folder once, and reads few objects. */
export class Presence {
  /** Estimated number of the requests that another look would repeat. */
  requests = 0;
  /** The missing metadata of the chains' bases. Rounds have their own, so no moment needs it. */
  readonly unneeded: Damage[] = [];
  private readonly rounds: RoundStore;
  private readonly known: KnownRounds | null;
  private readonly onRead: ((bytes: number) => void) | null;
  private readonly limit: number;
  /** What is wrong with each of the backups' objects that has been read. */
  private readonly read = new Map<string, Promise<Damage[]>>();
  private readonly listings = new Map<string, Map<string, number>>();

  /**
   * With `known`, each round that it lacks is read once and added, and must belong to its successor. Otherwise only the
   * chain's summary is compared with the listings. With `onRead`, it trusts no listing, and reads every object.
   */
  constructor(rounds: RoundStore, known: KnownRounds | null = null, onRead: Presence["onRead"] = null) {
    this.onRead = onRead;
    this.limit = onRead === null ? MAX_FOUND : Number.POSITIVE_INFINITY;
    this.rounds = rounds;
    this.known = known;
  }

  /** Returns the objects that a backup lacks. */
  async missingInBackup(manifest: Manifest): Promise<Damage[]> {
    const sizes = await this.listing(OBJECTS);
    let count = 0;
    const found = await inParallel(objectsOf(manifest), this.rounds.repository.store.lanes ?? 1, async (object) => {
      const name = objectName(object);
      if (count >= this.limit || sizes.get(name) === object.bytes) return [];
      const damage = await this.read.getOrInsertComputed(name, () => this.confirm(name, object));
      count += damage.length;
      return damage;
    });
    return found.flat();
  }

  /** Returns the objects that a chain's moments lack: first those of its base, and then the rounds in order. */
  async missingInChain(chain: Chain): Promise<Damage[]> {
    this.requests++;
    const base = await this.rounds.repository.manifest(chain.base);
    const inBase =
      base?.restoredClusterId === chain.baseToken
        ? await this.missingInBackup(base)
        : [new Damage(manifestName(chain.base), base === null ? "damaged or missing" : "foreign")];
    if (base !== null && inBase[0]?.object === objectName(base.metadata)) this.unneeded.push(...inBase.splice(0, 1));
    const inRounds: Damage[] = [];
    for (let from = chain.first; from <= chain.last && inRounds.length < this.limit;) {
      const to = Math.min(chain.last + 1, from - (from % ROUNDS_PER_FOLDER) + ROUNDS_PER_FOLDER);
      inRounds.push(...(await this.missingInFolder(chain, from, to)));
      from = to;
    }
    return [...inBase, ...inRounds];
  }

  async momentsOf(chain: Chain): Promise<PresentMoments> {
    const missing = await this.missingInChain(chain);
    return { spans: missing.length === 0 ? chain.spans : await this.spansBefore(missing[0], chain), missing };
  }

  private async spansBefore({ object }: Damage, chain: Chain): Promise<Span[]> {
    const number = roundNumberOf(object) || 0;
    const whole = chain.spans.filter(({ last }) => last < number);
    const broken = chain.spans.find(({ first, last }) => first < number && number <= last);
    if (broken === undefined) return whole;
    const before = await this.rounds.find(positionIn(chain, number - 1));
    if (before instanceof Damage) return this.spansBefore(before, chain);
    return [...whole, { ...broken, last: before.number, to: before.takenAt }];
  }

  /** Checks the rounds `[from, to)`, which share a folder. */
  private async missingInFolder(chain: Chain, from: number, to: number): Promise<Damage[]> {
    const sizes = await this.listing(roundFolder(from));
    const numbers = Array.from({ length: to - from }, (_, at) => from + at);
    const found = new Map<number, Damage[]>();
    await inParallel(numbers, this.rounds.repository.store.lanes ?? 1, async (number) => {
      if (this.known !== null || !seemsWhole(number, chain, sizes))
        found.set(number, await this.missingInRound(positionIn(chain, number), sizes));
    });
    return numbers.flatMap((number) => [
      ...(number > chain.first && this.isReplaced(number - 1)
        ? [new Damage(roundName(positionIn(chain, number - 1)), "foreign")]
        : []),
      ...(found.get(number) ?? []),
    ]);
  }

  /** In format 1, another writer may have taken the number of a lost round. Only the successor shows that. */
  private isReplaced(number: number): boolean {
    const [round, next] = [this.known?.get(number), this.known?.get(number + 1)];
    return round !== undefined && next !== undefined && next.previous !== round.hash;
  }

  private async missingInRound(position: Position, sizes: ReadonlyMap<string, number>): Promise<Damage[]> {
    const { number } = position;
    const bytes = sizes.get(roundName(position)) ?? 0;
    let round = this.known?.get(number);
    if (round?.bytes !== bytes || bytes === 0) {
      const read = await this.rounds.find(position);
      if (read instanceof Damage) return [read];
      if (read.hash !== (round ?? read).hash) return [new Damage(roundName(position), "foreign")];
      this.onRead?.(read.body.length);
      round = { bytes, hash: read.hash, previous: read.previous, parts: read.parts };
      this.known?.set(number, round);
    }
    const found = await inParallel(round.parts, this.rounds.repository.store.lanes ?? 1, async (part) => {
      const name = partName(position, part);
      return sizes.get(name) === part.bytes ? [] : this.confirm(name, part);
    });
    return found.flat();
  }

  /** A listing may be behind, so only a read shows that an object is missing. */
  private async confirm(name: string, object: StoredObject): Promise<Damage[]> {
    this.requests++;
    try {
      await this.rounds.repository.read(object, "", { name });
      this.onRead?.(object.bytes);
      return [];
    } catch (error) {
      if (error instanceof Damage) return [error];
      throw error;
    }
  }

  private async listing(folder: string): Promise<Map<string, number>> {
    const listed = this.onRead === null ? this.listings.get(folder) : new Map();
    if (listed !== undefined) return listed;
    const { store } = this.rounds.repository;
    const sizes = folder === OBJECTS ? (await ObjectFiles.list(store)).sizes : await store.list(folder);
    this.requests += Math.max(1, Math.ceil(sizes.size / NAMES_PER_REQUEST));
    // Rounds are visited in order, so their earlier folders only take memory.
    for (const each of this.listings.keys()) if (each !== OBJECTS) this.listings.delete(each);
    this.listings.set(folder, sizes);
    return sizes;
  }
}

/** Returns whether a listing has a round, and the parts that its chain has summarized. */
function seemsWhole(number: number, chain: Chain, sizes: ReadonlyMap<string, number>): boolean {
  const [{ parts }, own] = [chain, roundName(positionIn(chain, number))];
  if (!sizes.get(own)) return false;
  if (parts === undefined || number < parts.since) return true;
  const prefix = `${own}.`;
  const listed = [...sizes].flatMap(([name, bytes]) =>
    name.startsWith(prefix) ? { sha256: name.slice(prefix.length), bytes } : [],
  );
  return partSum(listed) === (parts.sums[number] ?? 0);
}

/** Returns the moments of a place whose objects exist, and what the others lack. */
export async function presentMoments(
  { live, rounds }: { readonly live: readonly Chain[]; readonly rounds: RoundStore },
  presence = new Presence(rounds),
): Promise<PresentMoments> {
  const found: PresentMoments[] = [];
  for (const chain of live) found.push(await presence.momentsOf(chain));
  return { spans: found.flatMap(({ spans }) => spans), missing: distinct(found.flatMap(({ missing }) => missing)) };
}

/** Returns the time of the newest complete moment below the round `number` whose objects exist; null if there is none. */
export async function lastPresentMoment(
  rounds: RoundStore,
  chains: readonly Chain[],
  number = Number.POSITIVE_INFINITY,
): Promise<number | null> {
  const presence = new Presence(rounds);
  for (const chain of chains.toReversed()) {
    if (!chain.spans.some(({ first, isComplete }) => isComplete && first < number)) continue;
    const { spans } = await presence.momentsOf(chain);
    const span = spans.findLast(({ first, isComplete }) => isComplete && first < number);
    if (span === undefined) continue;
    if (span.last < number) return span.to;
    const before = await rounds.find(positionIn(chain, number - 1));
    return before instanceof Damage ? lastPresentMoment(rounds, chains, number - 1) : before.takenAt;
  }
  return null;
}

/** Backups share objects, and chains share their first rounds. */
export function distinct(damages: readonly Damage[]): Damage[] {
  return [...new Map(damages.map((damage) => [damage.object, damage])).values()];
}
