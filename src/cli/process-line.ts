import type { ControlRequest, ProcessReport } from "../cluster/faults.js";

/**
 * Returns a line that describes the state of a broker's process after the command `verb` has run.
 */
export function processLine({ broker, pid, state }: ProcessReport, verb: ControlRequest["verb"]): string {
  // The report contains the id of the process that the command terminated. Without an id, no
  // process was running.
  if (pid === null && (verb === "kill" || verb === "stop")) return `Broker ${broker} is already down (${state}).`;
  return `Broker ${broker} (process ${pid ?? "none"}) is ${state}.`;
}
