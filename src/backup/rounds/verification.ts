import { objectsOf } from "../../admin/backup/manifest.ts";
import type { Failure } from "../../runtime/failure.ts";
import { objectName } from "../object-files.ts";
import { inParallel } from "../parallel.ts";
import { Damage } from "../repository.ts";
import { manifestName } from "../store.ts";
import { distinct, NOT_NEEDED } from "./presence.ts";
import { type Chain, partName, positionIn, roundName } from "./round.ts";
import type { RoundStore } from "./round-store.ts";
import type { Timeline } from "./timeline.ts";

/** Reads each object that any moment needs. Returns all problems; the first of each chain names the last good moment. */
export async function verifyTimeline(timeline: Timeline, onProgress: (bytes: number) => void): Promise<string[]> {
  const { rounds, head } = timeline;
  const groups: Damage[][] = [];
  const checked = new Set<string>();
  const unneeded: Damage[] = [];
  for (const chain of timeline.live) groups.push(await verifyChain(rounds, chain, { checked, unneeded }, onProgress));
  if (head.damage !== null) groups.push([head.damage]);
  const firsts = new Set(groups.map((group) => group[0]?.object));
  const problems: string[] = [];
  for (const damage of distinct(groups.flat())) {
    const advice = firsts.has(damage.object) ? ` ${((await timeline.explain(damage)) as Failure).advice}` : "";
    problems.push(damage.message + advice);
  }
  return [...problems, ...unneeded.map(({ message }) => `${message} ${NOT_NEEDED}`)];
}

/** `checked` has the hashes of the bases' objects that have been read, and `unneeded` gets their unusable metadata. */
async function verifyChain(
  rounds: RoundStore,
  chain: Chain,
  { checked, unneeded }: { readonly checked: Set<string>; readonly unneeded: Damage[] },
  onProgress: (bytes: number) => void,
): Promise<Damage[]> {
  const { repository } = rounds;
  const { base, baseToken, first, last } = chain;
  const { lanes = 1 } = repository.store;
  const found: Damage[] = [];
  const collect = (error: unknown): null => {
    if (!(error instanceof Damage)) throw error;
    found.push(error);
    return null;
  };
  const check = (reading: Promise<Uint8Array>): Promise<unknown> =>
    reading.then(({ length }) => onProgress(length), collect);
  const manifest = await repository.manifest(base);
  if (manifest?.restoredClusterId !== baseToken) found.push(new Damage(manifestName(base), "damaged or missing"));
  else {
    await inParallel(objectsOf(manifest), lanes, async (object) => {
      if (checked.has(object.sha256)) return;
      checked.add(object.sha256);
      await check(repository.read(object, ""));
    });
  }
  const at = manifest === null ? -1 : found.findIndex(({ object }) => object === objectName(manifest.metadata));
  if (at >= 0) unneeded.push(...found.splice(at, 1));
  for (let number = first, hash = ""; number <= last; number++) {
    const round = await rounds.read(positionIn(chain, number)).catch(collect);
    if (round !== null && hash !== "" && round.previous !== hash)
      found.push(new Damage(roundName(positionIn(chain, number - 1)), "foreign"));
    hash = round?.hash ?? "";
    if (round === null) continue;
    onProgress(round.body.length);
    await inParallel(round.parts, lanes, (part) => check(repository.read(part, "", partName(round, part))));
  }
  return found;
}
