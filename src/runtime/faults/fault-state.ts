import type { RequestFault } from "../../core/server/front/request-faults.ts";
import type { DiskDelay } from "./faultable-disk.ts";
import type { LinkCut } from "./faultable-network.ts";

/** The faults that are currently injected into one broker. */
export interface FaultState {
  readonly cuts: readonly LinkCut[];
  /** Delay added to each disk write and sync, in ms. */
  readonly msPerWrite: number;
  /** Disk faults that hang, or that affect only some operations or one directory. */
  readonly diskDelays?: readonly DiskDelay[];
  readonly requests: readonly RequestFault[];
}

export const NO_FAULTS: FaultState = { cuts: [], msPerWrite: 0, requests: [] };

/**
 * Environment variable that a supervisor sets to enable fault injection in a broker process and
 * pass in the initial faults.
 */
export const FAULTS_VARIABLE = "HOLDFAST_FAULTS";
