import { readSync } from "node:fs";

/**
 * Messages that a supervisor sends to a broker on Windows in place of SIGTERM and SIGSTOP. They
 * arrive on Node's IPC channel.
 */
export type SupervisorMessage = "stop" | "pause";

/**
 * Environment variable that holds the descriptor used to resume a paused broker. It is set only if
 * the supervisor sends messages.
 */
export const RESUME_VARIABLE = "HOLDFAST_RESUME";

/**
 * Handles the supervisor's messages. Returns false if this process has no supervisor that sends
 * messages.
 */
export function followSupervisor(stop: () => void): boolean {
  const descriptor = Number(process.env[RESUME_VARIABLE] ?? -1);
  if (!(descriptor > 2)) return false;
  process.on("message", (message: SupervisorMessage) => {
    if (message === "stop") stop();
    else if (message === "pause") blockUntilResumed(descriptor);
  });
  // Unref the channel, because a node that cannot start would otherwise wait for messages instead
  // of exiting.
  process.channel?.unref();
  return true;
}

/**
 * Blocks the process, so that it keeps its connections but does nothing, as after SIGSTOP. The
 * process resumes when the supervisor writes a byte or exits.
 */
function blockUntilResumed(descriptor: number): void {
  readSync(descriptor, new Uint8Array(1));
}
