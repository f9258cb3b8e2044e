import type { Failure } from "../../runtime/failure.ts";
import { liveIn } from "../catalogue/catalogue.ts";
import { Damage } from "../repository.ts";
import { manifestName } from "../store.ts";
import { distinct, type KnownRounds, NOT_NEEDED, Presence } from "./presence.ts";
import type { Timeline } from "./timeline.ts";

/** Reads each object that any moment needs. Returns all problems; the first of each chain names the last good moment. */
export async function verifyTimeline(timeline: Timeline, onProgress: (bytes: number) => void): Promise<string[]> {
  const { rounds, head } = timeline;
  const groups: Damage[][] = [];
  const known: KnownRounds = new Map();
  const presence = new Presence(rounds, known, onProgress);
  for (const chain of timeline.live) {
    groups.push(await presence.missingInChain(chain));
    known.clear();
  }
  // A time can select a backup without rounds too.
  for (const { id } of liveIn(timeline.catalogue)) {
    if (timeline.live.some(({ base }) => base === id)) continue;
    const manifest = await rounds.repository.manifest(id);
    groups.push(
      manifest ? await presence.missingInBackup(manifest) : [new Damage(manifestName(id), "damaged or missing")],
    );
  }
  if (head.damage !== null) groups.push([head.damage]);
  const firsts = new Set(groups.map((group) => group[0]?.object));
  const problems: string[] = [];
  for (const damage of distinct(groups.flat())) {
    const advice = firsts.has(damage.object) ? ` ${((await timeline.explain(damage)) as Failure).advice}` : "";
    problems.push(damage.message + advice);
  }
  return [...problems, ...distinct(presence.unneeded).map(({ message }) => `${message} ${NOT_NEEDED}`)];
}
