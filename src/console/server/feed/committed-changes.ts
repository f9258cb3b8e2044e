import type { ConsoleEvent } from "../../event.ts";

const MAX_REPORTS = 8192;
const METADATA_KINDS: ReadonlySet<string> = new Set([
  "leader",
  "isr",
  "elr",
  "move",
  "topic",
  "config",
  "unfenced",
  "acl",
  "quota",
  "user",
]);
/** Number of times that the same change is remembered to have happened. */
const MAX_REPEATS = 16;

/**
 * Removes duplicate reports of metadata changes. Every broker reports each committed change, and
 * only the first report is kept. The others may come at any time, because a broker may be paused or
 * replay its history, so a change has happened again only if the same broker reports it again.
 */
export class CommittedChanges {
  private readonly reported = new Map<string, { readonly brokers: number[]; readonly at: number }[]>();

  /** Returns whether another broker has already reported the change. */
  wasReported(event: Omit<ConsoleEvent, "seq">): boolean {
    if (!METADATA_KINDS.has(event.kind) || event.detail?.proposed === true) return false;
    const { broker, tNs: at, ...what } = event;
    const key = JSON.stringify(what);
    const repeats = this.reported.get(key) ?? [];
    const [nearest] = repeats
      .filter(({ brokers }) => !brokers.includes(broker))
      .sort((a, b) => Math.abs(a.at - at) - Math.abs(b.at - at));
    if (nearest !== undefined) {
      nearest.brokers.push(broker);
      return true;
    }
    this.reported.delete(key);
    this.reported.set(key, [...repeats, { brokers: [broker], at }].slice(-MAX_REPEATS));
    dropOldest(this.reported, MAX_REPORTS);
    return false;
  }
}

export function dropOldest(map: Map<string, unknown>, max: number): void {
  for (const oldest of map.keys()) {
    if (map.size <= max) return;
    map.delete(oldest);
  }
}
