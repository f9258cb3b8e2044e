import { setTimeout as pause } from "node:timers/promises";
import { commitOffsets } from "../src/admin/groups/groups.ts";
import type { SeededRandom } from "../src/core/base/random.ts";
import { acknowledgedSends, missingProgress } from "./clients/progress.ts";
import type { Fault, Injection } from "./faults/fault.ts";
import type { Event } from "./history.ts";
import { spreadLeaders, untilInSync, untilOutOfSync } from "./replicas.ts";
import type { Testbed } from "./testbed.ts";
import type { Signs } from "./watch/signs.ts";

/** Duration of a fault that leaves no quorum, in ms. */
const OUTAGE_MS = 2_000;
/** Bookmarks are beyond the end of their log, because their lag would otherwise fire an alert in a soak. */
const BOOKMARK_BASE = 1_000_000_000;
/** Name under which the history records the faults' effects. */
export const INJECTOR = "injector";

/** Returns a function that returns the events that have happened since this call. */
function beginPhase({ load: { events } }: Testbed): () => Event[] {
  const { length } = events;
  const start = Date.now();
  return () => events.slice(length).filter(({ at }) => at > start);
}

/** Waits until every client has done new work on every partition. */
export function untilProgress(bed: Testbed): Promise<void> {
  const phase = beginPhase(bed);
  return bed.waitFor(() => missingProgress(phase(), bed.load.libraries));
}

/** Like `untilProgress`, but without waiting for the groups, which need seconds to rebalance. */
export function untilWrites(bed: Testbed): Promise<void> {
  const phase = beginPhase(bed);
  const producers = bed.load.libraries.map((library) => ({ ...library, groups: [] }));
  return bed.waitFor(() => missingProgress(phase(), producers));
}

/** Commits an offset for a new group. In the clients' groups, the next commit would hide a lost one. */
async function commitBookmark(bed: Testbed): Promise<void> {
  const [topic] = bed.load.topics;
  const offset = BOOKMARK_BASE + bed.load.events.length;
  const group = `bookmark-${offset}`;
  const commit = { member: group, partition: `${topic}-0`, offset };
  bed.load.record(group, { type: "committing-offset", ...commit });
  await bed.query("an offset commit", (admin) =>
    commitOffsets(admin, group, [{ topic, partition: 0, before: null, after: offset }]),
  );
  bed.load.record(group, { type: "committed-offset", ...commit });
}

/** Verifies that the brokers in `out` do not replicate, and that the clients work if they have a quorum. */
async function observe(bed: Testbed, out: ReadonlySet<number>): Promise<void> {
  if (out.size <= 1) {
    for (const id of out) await untilOutOfSync(bed, id);
    await untilProgress(bed);
    await commitBookmark(bed);
    return;
  }
  const phase = beginPhase(bed);
  await pause(OUTAGE_MS);
  const { length } = acknowledgedSends(phase());
  if (length > 0) throw new Error(`${length} records were acknowledged without brokers ${[...out].join(" and ")}.`);
}

/** Signs that must appear after the healing. */
export interface LaterSigns {
  readonly signs: Signs;
  readonly culprits: readonly number[];
}

export function leaveClusterHealthy(faults: readonly Fault[]): boolean {
  return faults.every(({ noticed }) => "healthyBecause" in noticed);
}

/** Verifies that the last of the injected faults is noticed, or that none is if none should be. */
async function notice({ operator }: Testbed, injected: readonly Fault[], culprits: readonly number[]): Promise<void> {
  const { noticed } = injected[injected.length - 1];
  if ("during" in noticed) {
    await operator?.untilNoticed(noticed.during, culprits);
    if (injected.length === 1) operator?.checkBlame(noticed.during, culprits);
  } else if (leaveClusterHealthy(injected)) {
    await operator?.confirmHealth();
    operator?.checkSilence();
  }
}

/** Injects each fault into its victim, one on top of the other, and heals them together. */
export async function injectAndHeal(
  bed: Testbed,
  faults: readonly Fault[],
  victims: readonly number[],
  random: SeededRandom,
): Promise<LaterSigns[]> {
  await untilInSync(bed);
  await spreadLeaders(bed);
  await commitBookmark(bed);
  await bed.operator?.beginCalm();
  const later: LaterSigns[] = [];
  const injections: Injection[] = [];
  try {
    for (const [index, fault] of faults.entries()) {
      bed.operator?.beginFault();
      const injection = await fault.inject(
        bed,
        victims[index],
        random,
        injections.flatMap((each) => each.out),
      );
      injections.push(injection);
      bed.load.record(INJECTOR, { type: "note", text: injection.effect });
      const out = new Set(injections.flatMap((each) => each.out));
      if (!injection.stopsClients) await observe(bed, out);
      const victim = [victims[index]];
      // With one broker out already, a second takes the quorum away, which hides the fault's own signs.
      const isFirstOut = injections.slice(0, -1).some((each) => each.out.length > 0);
      // An earlier build, which runs until its upgrade, may not report findings.
      if (!isFirstOut && bed.substitutes.size === 0)
        await notice(
          bed,
          faults.slice(0, index + 1),
          injection.culprits ?? (injection.out.length > 0 ? injection.out : victim),
        );
      if ("during" in fault.noticed && fault.noticed.afterwards)
        later.push({ signs: fault.noticed.afterwards, culprits: victim });
    }
  } finally {
    bed.load.record("healer", { type: "note", text: "healing" });
    await Promise.all(injections.map((injection) => injection.heal?.()));
  }
  await untilInSync(bed);
  return later;
}
