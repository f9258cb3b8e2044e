import { rmSync } from "node:fs";
import { isHeld } from "../disk/held-files.ts";
import { block } from "../time/block.ts";
import type { VolatileDisk } from "./volatile-disk.ts";

/** Time that a process without power waits for its supervisor to kill it, in ms. */
const KILL_WAIT_MS = 60_000;

/**
 * Discards the unsynced data of this process, and passes the result to `respond`, which must call
 * `onSent` before any other event is handled. The process then freezes with its connections open,
 * so that other brokers that are about to lose power do not react to its death.
 */
export async function cutPower(
  disk: VolatileDisk,
  respond: (status: number, text: string, onSent: () => void) => void,
): Promise<void> {
  await disk.turnOff();
  try {
    respond(200, JSON.stringify(disk.discard(removeDirectory)), freeze);
  } catch (error) {
    respond(500, (error as Error).message, freeze);
  }
}

function removeDirectory(path: string): void {
  try {
    rmSync(path, { recursive: true, force: true });
  } catch (error) {
    // Windows keeps the directory while its deleted files are open, but it is empty afterwards.
    if (!isHeld(error)) throw error;
  }
}

function freeze(): void {
  block(KILL_WAIT_MS);
  process.kill(process.pid, "SIGKILL");
}
