import type { ControlRequest, ProcessReport } from "../cluster/faults.js";

/**
 * Returns a line that describes the state of a broker's process after the command `verb` has run.
 */
export function processLine(report: ProcessReport, verb: ControlRequest["verb"]): string {
  const { broker, pid, state, corruption, powerLoss } = report;
  if (corruption !== undefined) return `${corruption.description}\nBroker ${broker} is ${state}, and was not notified.`;
  if (powerLoss !== undefined) {
    if (pid === null) return `Broker ${broker} lost power while it was down, so nothing was discarded.`;
    const { discardedBytes: bytes, discardedFiles: files } = powerLoss;
    const result =
      files === 0
        ? "Everything was synced, so nothing was discarded."
        : `Discarded ${bytes} unsynced ${bytes === 1 ? "byte" : "bytes"} in ${files} ${files === 1 ? "file" : "files"}.`;
    return `Broker ${broker} (process ${pid}) lost power. ${result}`;
  }
  // The report contains the id of the process that the command terminated. Without an id, no
  // process was running.
  if (pid === null && (verb === "kill" || verb === "stop")) return `Broker ${broker} is already down (${state}).`;
  return `Broker ${broker} (process ${pid ?? "none"}) is ${state}.`;
}
