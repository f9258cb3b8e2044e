import { objectsOf } from "../../admin/backup/manifest.js";
import type { Failure } from "../../runtime/failure.js";
import { inParallel } from "../parallel.js";
import { Damage, manifestName } from "../repository.js";
import { partName, roundName } from "./round.js";
import type { Timeline } from "./timeline.js";

/** Reads each object that any moment needs. Returns the first problem of each chain. */
export async function verifyTimeline(timeline: Timeline, onProgress: (bytes: number) => void): Promise<string[]> {
  const { rounds, head } = timeline;
  const { repository } = rounds;
  const { lanes = 1 } = repository.store;
  const found = timeline.damaged.map((name) => new Damage(name, "damaged"));
  const checked = new Set<string>();
  for (const { base, baseToken, first, last } of timeline.live) {
    try {
      const manifest = await repository.manifest(base);
      if (manifest?.restoredClusterId !== baseToken) throw new Damage(manifestName(base), "damaged or missing");
      await inParallel(objectsOf(manifest), lanes, async (object) => {
        if (!checked.has(object.sha256)) onProgress((await repository.read(object, "")).length);
        checked.add(object.sha256);
      });
      for (let number = first, hash = ""; number <= last; number++) {
        const round = await rounds.read(number);
        if (hash !== "" && round.previous !== hash) throw new Damage(roundName(number - 1), "foreign");
        hash = round.hash;
        onProgress(round.body.length);
        await inParallel(round.parts, lanes, async (part) =>
          onProgress((await repository.read(part, "", partName(number, part))).length),
        );
      }
    } catch (error) {
      if (!(error instanceof Damage)) throw error;
      found.push(error);
    }
  }
  const problems = new Set<string>();
  for (const damage of found.concat(head.damage ?? [])) {
    const { message, advice } = (await timeline.explain(damage)) as Failure;
    problems.add(`${message} ${advice}`);
  }
  return [...problems];
}
