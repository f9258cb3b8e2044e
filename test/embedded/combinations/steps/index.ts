import { CHECK_STEPS } from "./checks.js";
import { CLIENT_STEPS } from "./clients.js";
import { FAULT_STEPS } from "./faults.js";
import { LOGIN_STEPS } from "./logins.js";
import { NAMESPACE_STEPS } from "./namespaces.js";
import { SNAPSHOT_STEPS } from "./snapshots.js";
import type { StepKinds } from "./step.js";
import { TIME_STEPS } from "./time.js";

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
};
