import { THIS_PROCESS } from "../../admin/client/this-process.ts";
import { Service } from "../../backup/service.ts";
import { note } from "../output/output.ts";

/** `run` and `follow` keep as little garbage as a node with this memory limit, and then stay below half of it. */
export const NOMINAL_MEMORY_BYTES = 512 * 2 ** 20;

/** A second signal ends the process immediately. */
export function untilSignal(): Service {
  const service = new Service(THIS_PROCESS, note);
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => service.stop());
  return service;
}
