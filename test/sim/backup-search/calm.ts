// What must happen once all faults have healed.
import { hasRecordValue, judgeErasure, judgeHealing } from "./claims.ts";
import type { Size } from "./clients.ts";
import { readLog } from "./contents.ts";
import type { Destination, Sites } from "./sites.ts";
import type { LogId } from "./told.ts";
import { enforce, type Program, Violation } from "./world.ts";

/** Time within which a backup must work again: a lease, a report's interval, and the pauses between bases, in ms. */
const RECOVERY_MS = 300_000;
const BASE_INTERVAL_MS = 5000;
const DAY_MS = 86_400_000;

/** Waits until each place has a new complete moment that can be restored. */
export async function requireRecovery({ world, destinations }: Sites, operator: Program): Promise<void> {
  const sinceMs = world.trueMs;
  for (const { place, inspector } of destinations) {
    if (!(await operator.waitFor(() => inspector.goodMs > sinceMs, RECOVERY_MS)))
      throw new Violation(`${place.name} has no new moment to restore, although nothing is broken.`);
  }
}

/** Requires that no flipped bit spoils the moments of a new base. These backups are so small that each reads all back. */
export async function requireHealing(sites: Sites, operator: Program): Promise<void> {
  for (const destination of sites.destinations.filter(({ place }) => place.flipped.size > 0)) {
    const { place, writer, inspector } = destination;
    for (const each of [writer, sites.rival]) each.kill();
    sites.baseIntervalMs = BASE_INTERVAL_MS;
    writer.start();
    await newBases(destination, operator);
    const isRestored = (await inspector.restore({}, true)) !== null;
    enforce(`restore ${place.name}`, judgeHealing(isRestored ? null : inspector.lastRefusal));
  }
}

/** Waits for two bases, of which the first may have begun earlier. */
async function newBases({ place, inspector }: Destination, operator: Program): Promise<void> {
  const count = inspector.bases.size + 2;
  if (!(await operator.waitFor(() => inspector.bases.size >= count, RECOVERY_MS)))
    throw new Violation(`${place.name} gets no new bases, although nothing is broken.`);
}

/** Requires that what compaction has erased is in no later base, and in no object once the earlier ones have expired. */
export async function requireErasure(sites: Sites, operator: Program): Promise<void> {
  const { world, plan } = sites;
  const [{ place, writer, inspector }] = sites.destinations;
  const awaitBases = (): Promise<void> => newBases(sites.destinations[0], operator);
  for (const each of sites.writers) each.kill();
  sites.baseIntervalMs = BASE_INTERVAL_MS;
  writer.start();
  if (plan.hasLargeValues) {
    // The record shares a chunk with large ones that compaction keeps, so later bases could reuse that chunk.
    await writeUsers(sites, operator, { dave: "small", erin: "large", frank: "large" });
    await awaitBases();
    await writeUsers(sites, operator, { dave: "tombstone", grace: "small" });
  }
  await operator.runtime.pause(world.random.pick([6000, 25_000]));
  const erased = await erasedValues(sites, operator);
  world.tell(`A consumer finds that ${erased.size} values are erased.`);
  await awaitBases();
  // Another replica may have become the leader, and have been cleaned less.
  const stillErased = await erasedValues(sites, operator);
  for (const value of erased) if (!stillErased.has(value)) erased.delete(value);
  const contents = await inspector.restore({}, true);
  if (contents !== null) enforce(`restore ${place.name}`, judgeErasure(contents, erased));
  if (plan.keepMs > 10_000) return;
  await operator.runtime.pause(plan.keepMs);
  await awaitBases();
  world.tell("Everything is switched off for a day.");
  for (const unit of [writer, ...sites.standbys.map(({ follower }) => follower)]) unit.kill();
  sites.killMain();
  await operator.runtime.pause(DAY_MS);
  sites.startMain();
  for (const unit of [writer, ...sites.standbys.map(({ follower }) => follower)]) unit.start();
  await awaitBases();
  if (writer.program?.notes.some((text) => /\bkept\b|nothing is removed/.test(text))) return;
  for (const [name, bytes] of place.contents.objects) {
    const value = [...erased].find((each) => hasRecordValue(bytes, each));
    if (value !== undefined)
      throw new Violation(`${name} still has the erased value ${value}, and \`run\` has not said why.`);
  }
}

function usersLog({ told }: Sites): LogId {
  return told.logs().find(({ topic }) => topic === "users") as LogId;
}

/** Writes each record into a segment of its own. */
function writeUsers(sites: Sites, operator: Program, sizes: Readonly<Record<string, Size>>): Promise<boolean> {
  return sites.command(operator, async (client) => {
    for (const [key, size] of Object.entries(sizes))
      await operator.runtime.pause(300).then(() => client.write(usersLog(sites), key, size));
  });
}

/** Returns the values of the compacted topic that were acknowledged, and that a consumer no longer gets. */
async function erasedValues(sites: Sites, operator: Program): Promise<Set<string>> {
  const written = sites.told.current("record").filter(({ topic }) => topic === "users");
  const erased = new Set(written.flatMap(({ value }) => value ?? []));
  const isRead = await sites.command(operator, async (client) => {
    for (const { value } of (await readLog(client, usersLog(sites))).records) erased.delete(value ?? "");
  });
  return isRead ? erased : new Set();
}
