import type { Throttling } from "../../admin/client/client-runtime.ts";

/** Total delay that is too short to mention, in ms. */
const UNNOTICED_MS = 500;
/** Total delay between two notes, in ms. */
const NOTE_INTERVAL_MS = 10_000;

/** Returns a function that reports delays by quotas to `note`, without flooding it. */
export function throttleReporter(note: (text: string) => void): (throttling: Throttling) => void {
  let silentMs = UNNOTICED_MS;
  return ({ broker, api, ms }) => {
    silentMs -= ms ?? NOTE_INTERVAL_MS;
    if (silentMs > 0) return;
    silentMs = NOTE_INTERVAL_MS;
    const wait = ms === null ? "" : ` for ${ms < 1000 ? `${ms} ms` : `${Math.round(ms / 1000)} s`}`;
    note(`Throttled by broker ${broker}, because ${api} requests exceed a quota. Waiting${wait}.`);
  };
}
