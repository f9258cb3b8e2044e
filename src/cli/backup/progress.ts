import { momentText } from "../../backup/rounds/round.ts";
import { formatBytes } from "../../console/units.ts";
import { limitUsedBuffers } from "../../runtime/objects/used-buffers.ts";
import { wallMs } from "../../runtime/time/real-time.ts";
import { note } from "../output/output.ts";

const INTERVAL_MS = 5_000;

/** Returns a function that counts bytes, and prints their sum every few seconds while `isShown`. */
export function progress(verb: string, isShown = (): boolean => true): (bytes: number, timeMs?: number) => void {
  let [total, reportedMs] = [0, wallMs()];
  return (bytes, timeMs) => {
    total += bytes;
    limitUsedBuffers();
    if (wallMs() < reportedMs + INTERVAL_MS || !isShown()) return;
    reportedMs = wallMs();
    note(`${verb} ${formatBytes(total)} so far${timeMs === undefined ? "" : `, up to ${momentText(timeMs)}`}.`);
  };
}
