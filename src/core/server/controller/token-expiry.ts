import type { NodeConfig } from "../../config/node-config.ts";
import type { ControllerHandler } from "../../metadata/controller/handler.ts";
import type { Controller } from "../../metadata/controller.ts";
import type { DelegationTokenRecord } from "../../metadata/records.ts";
import type { Ports, Timer, TimerTask } from "../../ports/index.ts";
import { Apis } from "../../protocol/apis.ts";
import { type MetadataPropagation, PROPAGATION_WAIT_MS } from "./metadata-propagation.ts";
import { isExpired, removal } from "./token-decisions.ts";

const MAX_REMOVALS_PER_BATCH = 1000;
const COMMIT_TIMEOUT_MS = 30_000;

/** Lets the active controller remove expired delegation tokens. */
export class TokenExpiry implements TimerTask {
  private readonly ports: Pick<Ports, "clock" | "timers">;
  private readonly config: NodeConfig;
  private readonly controller: Controller;
  private readonly propagation: Pick<MetadataPropagation, "wait">;
  /** Returns the time that a majority of the clocks has reached, in ms since 1970. */
  private readonly majorityTimeMs: () => number;
  private timer: Timer | null = null;
  /** Whether a removal is not committed yet, or has not reached the brokers. */
  private isRemoving = false;

  constructor(
    ports: Pick<Ports, "clock" | "timers">,
    config: NodeConfig,
    controller: Controller,
    propagation: Pick<MetadataPropagation, "wait">,
    majorityTimeMs: () => number,
  ) {
    this.ports = ports;
    this.config = config;
    this.controller = controller;
    this.propagation = propagation;
    this.majorityTimeMs = majorityTimeMs;
  }

  onActivated(): void {
    if (!this.config.optionalText("delegation.token.secret.key")) return;
    this.timer = this.ports.timers.schedule(this.config.number("delegation.token.expiry.check.interval.ms"), this);
  }

  onResigned(): void {
    this.timer?.cancel();
    this.timer = null;
  }

  onTimer(): void {
    this.onActivated();
    this.expireNow();
  }

  /** Starts removing the expired tokens. Returns whether all of them are gone. */
  expireNow(): boolean {
    if (this.isRemoving) return false;
    if (this.expiredTokens().length === 0) return true;
    this.isRemoving = true;
    const handler: ControllerHandler = {
      api: Apis.ExpireDelegationToken,
      decide: () => ({ records: this.expiredTokens().slice(0, MAX_REMOVALS_PER_BATCH).map(removal), response: {} }),
    };
    this.controller.handle({ handler, version: 1, body: {}, timeoutMs: COMMIT_TIMEOUT_MS }, (response) => {
      if ("errorCode" in (response as object)) this.isRemoving = false;
      else this.propagation.wait(this.controller.stateOffset, PROPAGATION_WAIT_MS, () => this.onRemoved());
    });
    return false;
  }

  private onRemoved(): void {
    this.isRemoving = false;
    this.expireNow();
  }

  private expiredTokens(): DelegationTokenRecord[] {
    const nowMs = Math.min(this.ports.clock.wallMs(), this.majorityTimeMs());
    return [...(this.controller.state?.delegationTokens.values() ?? [])].filter((token) => isExpired(token, nowMs));
  }
}
