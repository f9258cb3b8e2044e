import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { momentText } from "../../backup/rounds/round.ts";
import { formatBytes } from "../../console/units.ts";
import { wallMs } from "../../runtime/time/real-time.ts";
import { note } from "../output/output.ts";

const INTERVAL_MS = 5_000;
const COLLECTION_BYTES = 2 * 1024 * 1024;

/** Returns a function that counts bytes, and prints their sum every few seconds while `isShown`. */
export function progress(verb: string, isShown = (): boolean => true): (bytes: number, timeMs?: number) => void {
  // On its own, V8 lets tens of megabytes of used buffers pile up before it collects them.
  setFlagsFromString("--expose-gc");
  const collectGarbage = runInNewContext("globalThis.gc") as ((options: { type: "minor" }) => void) | undefined;
  let [total, collected, reportedMs] = [0, 0, wallMs()];
  return (bytes, timeMs) => {
    total += bytes;
    if (total - collected >= COLLECTION_BYTES) {
      collected = total;
      collectGarbage?.({ type: "minor" });
    }
    if (wallMs() < reportedMs + INTERVAL_MS || !isShown()) return;
    reportedMs = wallMs();
    note(`${verb} ${formatBytes(total)} so far${timeMs === undefined ? "" : `, up to ${momentText(timeMs)}`}.`);
  };
}
