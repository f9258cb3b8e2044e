import { access } from "node:fs/promises";
import { setImmediate, setTimeout } from "../../runtime/time/real-time.ts";
import { HoldfastError } from "../error.ts";
import type { ResolvedOptions } from "../options.ts";

/** Number of event loop turns, which take far longer than the shortest timer. */
const MAX_TURNS = 20_000;

/** Throws if the timers were fakes at import and their originals are unknown, because no timeout would ever fire. */
export async function requireRealTimers(): Promise<void> {
  let pending = 2;
  setTimeout(() => pending--, 0);
  setImmediate(() => pending--);
  // File operations turn the event loop without a timer. Their results do not matter.
  for (let turn = 0; pending > 0 && turn < MAX_TURNS; turn++) await Promise.allSettled([access(".")]);
  // Until the next turn, checks for leaks would still see the last file operation.
  if (pending === 0) return new Promise((resolve) => setImmediate(resolve));
  const text = "Holdfast was imported under fake timers, so its brokers cannot run. Import it before you enable them.";
  throw new HoldfastError("UNSUPPORTED", text);
}

/** Throws if an option needs a part of Node that Bun or Deno lacks. */
export function requireRuntimeSupport({ mode, engine, dataDir }: ResolvedOptions, isSecure: boolean): void {
  const { bun, deno } = process.versions;
  const refuse = (option: string, lack: string): never => {
    const text = `${option} does not work in ${bun ? "Bun" : "Deno"}, which lacks ${lack}. Use Node, or run the tests under \`holdfast exec\`.`;
    throw new HoldfastError("UNSUPPORTED", text);
  };
  if ((bun || deno) && isSecure) refuse("`secure`", "a part of Node's TLS");
  if (deno && dataDir !== null) refuse("`dataDir`", "Node's means to lock a directory");
  if (deno && mode === "processes" && engine === "holdfast")
    refuse('`mode: "processes"`', "Node's means to lock a directory");
}
