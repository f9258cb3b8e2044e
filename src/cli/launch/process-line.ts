import type { ControlRequest, ProcessReport } from "../../cluster/faults/faults.ts";

/**
 * Returns a line that describes the state of a broker's process after the command `verb` has run.
 */
export function processLine(report: ProcessReport, verb: ControlRequest["verb"]): string {
  const { broker, pid, state, wasUp, corruption, powerLoss } = report;
  const name = pid === null ? `Broker ${broker}` : `Broker ${broker} (process ${pid})`;
  // The report contains the id of the process that the command terminated, if there was one.
  const wasDown = pid === null && wasUp !== true;
  if (corruption !== undefined) return `${corruption.description}\nBroker ${broker} is ${state}, and was not notified.`;
  if (powerLoss !== undefined) {
    if (wasDown) return `Broker ${broker} lost power while it was down, so nothing was discarded.`;
    const { discardedBytes: bytes, discardedFiles: files } = powerLoss;
    const result =
      files === 0
        ? "Everything was synced, so nothing was discarded."
        : `Discarded ${bytes} unsynced ${bytes === 1 ? "byte" : "bytes"} in ${files} ${files === 1 ? "file" : "files"}.`;
    return `${name} lost power. ${result}`;
  }
  if (wasDown && (verb === "kill" || verb === "stop")) return `Broker ${broker} is already down (${state}).`;
  if (verb === "hang-disk") return `${name} is ${state}, and its disk hangs until \`holdfast fault heal ${broker}\`.`;
  return `${name} is ${state}.`;
}
