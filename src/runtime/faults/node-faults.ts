import type { Ports } from "../../core/ports/index.ts";
import { type RequestFault, RequestFaults } from "../../core/server/front/request-faults.ts";
import type { TimeSkip } from "../time/skipping-clock.ts";
import { FAULTS_VARIABLE, type FaultState, NO_FAULTS } from "./fault-state.ts";
import { FaultableDisk, isDiskDelay } from "./faultable-disk.ts";
import { FaultableNetwork } from "./faultable-network.ts";

/** Injects faults into a broker's ports. Created only for brokers that permit fault injection. */
export class NodeFaults {
  readonly requests: RequestFaults;
  private readonly network: FaultableNetwork;
  private readonly disk: FaultableDisk;

  /**
   * Delayed operations use the timers of `ports`. Killing an in-process broker also stops its
   * timers, so its delayed operations never run.
   */
  constructor(ports: Ports, state: FaultState) {
    this.network = new FaultableNetwork(ports.network, ports.timers);
    this.disk = new FaultableDisk(ports.disk, ports.timers);
    this.requests = new RequestFaults(ports.timers);
    this.set(state);
  }

  /** Returns `ports`, wrapped so that faults can be injected into them. */
  wrap<P extends Ports>(ports: P): P {
    return { ...ports, network: this.network, disk: this.disk };
  }

  /** Replaces all current faults. */
  set(state: FaultState): void {
    this.network.setCuts(state.cuts);
    const { msPerWrite: ms, diskDelays = [] } = state;
    this.disk.setDelays(
      ms === 0 ? diskDelays : [{ operations: ["write", "sync"], directory: null, ms }, ...diskDelays],
    );
    this.requests.set(state.requests);
  }
}

/**
 * Parses a fault state from JSON. Throws an Error that describes the problem if the state is
 * invalid.
 */
export function parseFaultState(text: string): FaultState {
  const given = JSON.parse(text) as Partial<FaultState>;
  const { cuts = [], msPerWrite = 0, diskDelays, requests = [] } = given;
  if (!Array.isArray(cuts) || !cuts.every((cut) => Array.isArray(cut.ports)))
    throw new Error("`cuts` must be a list of links");
  if (typeof msPerWrite !== "number" || !(msPerWrite >= 0))
    throw new Error("`msPerWrite` must be a number of milliseconds, 0 or more");
  if (!Array.isArray(requests) || !requests.every(isRequestFault))
    throw new Error("`requests` must be a list of request faults");
  if (diskDelays === undefined) return { cuts, msPerWrite, requests };
  if (!Array.isArray(diskDelays) || !diskDelays.every(isDiskDelay))
    throw new Error("`diskDelays` must be a list of disk faults");
  return { cuts, msPerWrite, diskDelays, requests };
}

function isRequestFault({ id, type, apiKey }: RequestFault): boolean {
  return Number.isInteger(id) && ["error", "delay", "reset"].includes(type) && Number.isInteger(apiKey);
}

/**
 * Permission to inject faults into this broker over HTTP on a loopback address. Without this
 * permission, the broker uses its ports directly.
 */
export interface FaultPermit {
  /** Bearer token that requests must include. */
  readonly token: string;
  readonly state: FaultState;
  /** All time skips applied to the cluster's clocks. */
  readonly skips: readonly TimeSkip[];
  /** Number of power losses that were injected into this broker. */
  readonly powerLosses: number;
}

/** Reads the environment variable and then deletes it so that child processes do not inherit it. */
export function takeFaultPermit(environment: NodeJS.ProcessEnv): FaultPermit | null {
  const text = environment[FAULTS_VARIABLE];
  delete environment[FAULTS_VARIABLE];
  if (text === undefined || text === "") return null;
  const { token, state, skips = [], powerLosses = 0 } = JSON.parse(text) as Partial<FaultPermit>;
  if (typeof token !== "string" || token.length < 32)
    throw new Error(`${FAULTS_VARIABLE} must contain a token of at least 32 characters`);
  return { token, state: parseFaultState(JSON.stringify(state ?? NO_FAULTS)), skips, powerLosses };
}
