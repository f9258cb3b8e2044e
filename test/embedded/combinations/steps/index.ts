import { CHECK_STEPS } from "./checks.ts";
import { CLIENT_STEPS } from "./clients.ts";
import { FAULT_STEPS } from "./faults.ts";
import { LEFTOVER_STEPS } from "./leftovers.ts";
import { LOGIN_STEPS } from "./logins.ts";
import { NAMESPACE_STEPS } from "./namespaces.ts";
import { SNAPSHOT_STEPS } from "./snapshots.ts";
import type { StepKinds } from "./step.ts";
import { TIME_STEPS } from "./time.ts";

/**
 * All kinds of steps, by name. A new feature adds its steps here, and what they promise to `Model`.
 * State that a restore brings back belongs in `StoredState`.
 */
export const STEP_KINDS: StepKinds = {
  ...CLIENT_STEPS,
  ...CHECK_STEPS,
  ...FAULT_STEPS,
  ...TIME_STEPS,
  ...SNAPSHOT_STEPS,
  ...LOGIN_STEPS,
  ...NAMESPACE_STEPS,
  ...LEFTOVER_STEPS,
};
