import type { ConsoleEvent } from "../../console/event.ts";

/** Minimum time for which a scene is shown, in ms. Shorter scenes are slowed down. */
const MIN_SCENE_MS = 3_000;
/** Minimum duration, in ms, for a scene to be shown live. */
const LIVE_MS = 1_000;
const FACTORS = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10_000];

/** Returns the slowdown factor for a scene that lasts `ms`. */
export function slowdownFactor(ms: number): number {
  if (ms >= LIVE_MS) return 1;
  return FACTORS.find((factor) => ms * factor >= MIN_SCENE_MS) ?? FACTORS[FACTORS.length - 1];
}

const PRODUCE_RESULTS: ReadonlySet<string> = new Set(["acknowledged", "refused"]);

/** The partition that the page shows, and its leader. */
export interface ShownPartition {
  readonly topic: string;
  readonly partition: number;
  readonly leader: number;
}

/**
 * Returns a predicate for the event that ends the scene started by `event`, or null if `event`
 * starts no scene. A message's scene ends when the message is acknowledged or rejected. The scene
 * of a leader's failure ends when another broker becomes leader.
 */
export function sceneEndAfter(event: ConsoleEvent, shown: ShownPartition): ((later: ConsoleEvent) => boolean) | null {
  const isOwn = (each: ConsoleEvent): boolean => each.topic === shown.topic && each.partition === shown.partition;
  if (event.kind === "produce-received" && isOwn(event)) {
    const { client } = event.detail ?? {};
    return (later) => PRODUCE_RESULTS.has(later.kind) && isOwn(later) && later.detail?.client === client;
  }
  const isGone = event.kind === "process" && !["running", "paused"].includes(String(event.detail?.state));
  if (!isGone || event.broker !== shown.leader) return null;
  return (later) => later.kind === "leader" && isOwn(later) && (later.leader ?? -1) >= 0;
}
