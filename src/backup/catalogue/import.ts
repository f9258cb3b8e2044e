// Builds a catalogue for a place of format 1, or one that has lost its catalogue. It writes nothing.
import { inParallel } from "../parallel.ts";
import type { Repository } from "../repository.ts";
import {
  type Chain,
  isValidChain,
  MAX_TIME_MS,
  parseRound,
  positionIn,
  positionOf,
  ROUNDS_PER_FOLDER,
  roundFolder,
  unseal,
} from "../rounds/round.ts";
import { CHAINS, chainName, RETIRED } from "../store.ts";
import { type Catalogue, type Entry, inOrder, merged, removalOf, withChain } from "./catalogue.ts";
import type { Stamp } from "./stamp.ts";

/** Adds to `known` what the place's other files say, and to `faults` what they should say too. */
export async function importCatalogue(
  repository: Repository,
  stamp: Stamp,
  known: Catalogue,
  faults: string[],
): Promise<Catalogue> {
  const { store } = repository;
  const readAll = async (folder: string): Promise<Map<string, Uint8Array>> => {
    const names = [...(await store.list(folder)).keys()];
    const contents = await inParallel(names, store.lanes ?? 1, (name) => store.get(name));
    return new Map(names.flatMap((name, at) => (contents[at] === null ? [] : [[name, contents[at]]])));
  };
  const summaries: Chain[] = [];
  for (const [name, bytes] of await readAll(CHAINS)) {
    const found = unseal<Chain>(bytes, (each) => isValidChain(each) && chainName(each.base) === name);
    if (found === null && /\/\d+$/.test(name)) faults.push(`${name} is damaged.`);
    if (found === null) continue;
    const { hash: _hash, body: _body, ...chain } = found;
    summaries.push(chain);
  }
  const lists = [...(await readAll(RETIRED)).values()];
  const retired = new Set(lists.flatMap((bytes) => new TextDecoder().decode(bytes).split("\n")));
  const stamped = stamp.state === "earlier" ? stamp.backups : undefined;
  const listed = new Set(known.backups.map(({ id }) => id));
  // The stamp of a delayed writer may name bases that a rotation has removed since.
  const isLive = (id: number): boolean =>
    listed.has(id) || ((stamped?.includes(id) ?? true) && !retired.has(chainName(id)));
  const summarized = new Set(summaries.map(({ base }) => base));
  const ids = [...new Set([...listed, ...(stamped ?? []), ...summarized])];
  const backups = await inParallel(ids, store.lanes ?? 1, async (id): Promise<Entry> => {
    const manifest = summarized.has(id) && listed.has(id) ? null : await repository.manifest(id);
    // An earlier release may have added the backup a moment ago.
    if (manifest !== null) listed.add(id);
    return { id, takenAt: manifest?.takenAt, after: manifest?.after };
  });
  const seeds = backups.map(({ after = "" }) => positionOf(after)?.number ?? 0);
  const chains = await chainsInRounds(repository, summaries, seeds, new Set(ids));
  const found = merged(known, { backups }, ...chains.map(withChain));
  const removed = found.backups.flatMap(({ id, chain }) =>
    isLive(id) ? [] : { first: id, last: id, from: 0, to: chain?.spans.at(-1)?.to ?? MAX_TIME_MS },
  );
  const catalogue = merged(found, { removed });
  const gaps = chains.slice(1).flatMap((next, at) => {
    const [chain, last] = [chains[at], next.spans[0].first - 1];
    const between = catalogue.backups.filter(
      ({ id }) => chain.base <= id && id < next.base && !removalOf(catalogue, id),
    );
    // Unless a backup between two chains was removed, the numbers between them are rounds of the first.
    return last > chain.last && between.length === next.base - chain.base ? withChain({ ...chain, last }) : [];
  });
  return merged(catalogue, ...gaps);
}

/**
 * Returns the chains in their order. Each round has its chain, so this reads the rounds that no summary accounts for,
 * in the folders that adjoin a summary, one of the numbers in `seeds`, or each other.
 */
async function chainsInRounds(
  { store, clusterId }: Repository,
  summaries: readonly Chain[],
  seeds: readonly number[],
  ids: ReadonlySet<number>,
): Promise<Chain[]> {
  const chains = new Map(summaries.filter(({ spans }) => spans.length > 0).map((chain) => [chain.base, chain]));
  const ownerOf = (number: number): Chain | undefined =>
    chains.values().find(({ spans, last }) => spans[0].first <= number && number <= last);
  const [due, seen] = [new Set<number>(), new Set<number>()];
  const visitAround = (number: number): void => {
    for (const step of [-1, 0, 1]) {
      const start = number - (number % ROUNDS_PER_FOLDER) + step * ROUNDS_PER_FOLDER;
      if (start >= 0 && !seen.has(start)) due.add(start);
    }
  };
  const borders = [...chains.values()].flatMap(({ spans, last }) => [spans[0].first - 1, last + 1]);
  for (const number of [0, ...seeds, ...borders]) if (ownerOf(number) === undefined) visitAround(number);
  while (due.size > 0) {
    const start = Math.max(...due);
    due.delete(start);
    seen.add(start);
    for (const name of [...(await store.list(roundFolder(start))).keys()].sort().reverse()) {
      const position = positionOf(name);
      if (position === null) continue;
      const { number, generation } = position;
      const owner = ownerOf(number);
      if (owner !== undefined && positionIn(owner, number).generation >= generation) continue;
      visitAround(number);
      const round = parseRound((await store.get(name)) ?? new Uint8Array(0));
      if (round?.kind !== "round" || round.clusterId !== clusterId) continue;
      const { base, spans } = round.chain;
      visitAround(spans[0].first);
      // The last rounds of a removed base stay as long as the next chain needs them.
      if (ids.has(base) || !chains.values().some(({ first, last }) => first <= number && number <= last))
        chains.set(base, inOrder([chains.get(base) ?? round.chain, round.chain])[1]);
    }
  }
  return inOrder([...chains.values()]);
}
