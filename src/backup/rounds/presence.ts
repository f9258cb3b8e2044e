import { type Manifest, objectsOf, type StoredObject } from "../../admin/backup/manifest.js";
import { Damage, manifestName, objectName } from "../repository.js";
import { OBJECTS } from "../store.js";
import { type Chain, partName, partSum, roundFolder, roundName, roundNumberOf, type Span } from "./round.js";
import type { RoundStore } from "./round-store.js";

/** Number of missing objects after which the search in a base, or in its rounds, ends. Each costs a request. */
const MAX_FOUND = 20;
const NAMES_PER_REQUEST = 1000;

export interface PresentMoments {
  /** The moments whose objects all exist. */
  readonly spans: readonly Span[];
  readonly missing: readonly Damage[];
}

/** One look at whether the objects of backups and moments exist. It lists each folder once, and reads few objects. */
export class Presence {
  /** Estimated number of requests so far. */
  requests = 0;
  private readonly rounds: RoundStore;
  private readonly readParts: Map<number, readonly StoredObject[]> | null;
  private readonly listings = new Map<string, Map<string, number>>();

  /**
   * Earlier releases did not summarize a round's parts. Such rounds are read only if `readParts` is given, which
   * remembers the parts from one look to the next.
   */
  constructor(rounds: RoundStore, readParts: Presence["readParts"] = null) {
    this.rounds = rounds;
    this.readParts = readParts;
  }

  /** Returns the objects that a backup lacks. */
  async missingInBackup(manifest: Manifest): Promise<Damage[]> {
    const found: Damage[] = [];
    const sizes = await this.listing(OBJECTS);
    for (const object of objectsOf(manifest)) {
      const name = objectName(object);
      if (found.length < MAX_FOUND && sizes.get(name) !== object.bytes)
        found.push(...(await this.confirm(name, object)));
    }
    return found;
  }

  /** Returns the objects that a chain's moments lack: first those of its base, and then the rounds in order. */
  async missingInChain(chain: Chain): Promise<Damage[]> {
    this.requests++;
    const base = await this.rounds.repository.manifest(chain.base);
    const inBase =
      base?.restoredClusterId === chain.baseToken
        ? await this.missingInBackup(base)
        : [new Damage(manifestName(chain.base), base === null ? "damaged or missing" : "foreign")];
    const inRounds: Damage[] = [];
    for (let number = chain.first; number <= chain.last && inRounds.length < MAX_FOUND; number++)
      inRounds.push(...(await this.missingInRound(number, chain)));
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
    const before = await this.rounds.find(number - 1);
    if (before instanceof Damage) return this.spansBefore(before, chain);
    return [...whole, { ...broken, last: before.number, to: before.takenAt }];
  }

  private async missingInRound(number: number, { parts: summary }: Chain): Promise<Damage[]> {
    const sizes = await this.listing(roundFolder(number));
    const prefix = `${roundName(number)}.`;
    const listed = [...sizes].flatMap(([name, bytes]) =>
      name.startsWith(prefix) ? { sha256: name.slice(prefix.length), bytes } : [],
    );
    const isListed = sizes.has(roundName(number));
    const isSummarized = summary !== undefined && summary.since <= number;
    if (isListed && (isSummarized ? partSum(listed) === (summary.sums[number] ?? 0) : this.readParts === null))
      return [];
    let parts = isListed ? this.readParts?.get(number) : undefined;
    if (parts === undefined) {
      this.requests++;
      const round = await this.rounds.find(number);
      if (round instanceof Damage) return [round];
      if (round.kind === "end") return [new Damage(roundName(number), "foreign")];
      parts = round.parts;
      this.readParts?.set(number, parts);
    }
    const found: Damage[] = [];
    for (const part of parts) {
      const name = partName(number, part);
      if (sizes.get(name) !== part.bytes) found.push(...(await this.confirm(name, part)));
    }
    return found;
  }

  /** A listing may be behind, so only a read shows that an object is missing. */
  private async confirm(name: string, object: StoredObject): Promise<Damage[]> {
    this.requests++;
    try {
      await this.rounds.repository.read(object, "", name);
      return [];
    } catch (error) {
      if (error instanceof Damage) return [error];
      throw error;
    }
  }

  private async listing(folder: string): Promise<Map<string, number>> {
    const known = this.listings.get(folder);
    if (known !== undefined) return known;
    const sizes = await this.rounds.repository.store.list(folder);
    this.requests += Math.max(1, Math.ceil(sizes.size / NAMES_PER_REQUEST));
    // Rounds are visited in order, so their earlier folders only take memory.
    for (const each of this.listings.keys()) if (each !== OBJECTS) this.listings.delete(each);
    this.listings.set(folder, sizes);
    return sizes;
  }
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
    const before = await rounds.find(number - 1);
    return before instanceof Damage ? lastPresentMoment(rounds, chains, number - 1) : before.takenAt;
  }
  return null;
}

/** Backups share objects, and chains share their first rounds. */
export function distinct(damages: readonly Damage[]): Damage[] {
  return [...new Map(damages.map((damage) => [damage.object, damage])).values()];
}
