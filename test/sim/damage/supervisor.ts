import type { Api, ResponseOf } from "../../../src/core/protocol/apis.ts";
import { errorName } from "../../../src/core/protocol/errors.ts";
import type { Input } from "../../../src/core/protocol/schema.ts";
import { StorageError } from "../../../src/core/storage/storage-error.ts";
import { StoryCluster } from "../story/cluster.ts";
import type { StoryOptions } from "../story/options.ts";

/** In a `reboot`, all data reaches the disk by luck, but the broker cannot know that. A `remount` is the opposite. */
export type StopKind = "clean" | "kill" | "power-loss" | "remount" | "reboot";

const RESTART_DELAY_MS = 1000;
const SHUTDOWN_LIMIT_MS = 30_000;
const MAX_RETRY_DELAY_MS = 400;
const RESPONSE_TIMEOUT_MS = 1500;
/** Simulated time within which a cluster must recover without an operator. */
const PATIENCE_MS = 60_000;

/** A request, with the function that finds the error code in its response. */
export interface Call<A extends Api> {
  readonly api: A;
  readonly version: number;
  readonly body: Input<A["request"]>;
  readonly errorOf: (response: ResponseOf<A>) => number;
}

/** Runs a simulated cluster, and restarts each node that stops by itself. */
export class Supervisor {
  readonly cluster: StoryCluster;
  /** The most recent reason why a request or a check did not succeed. */
  obstacle = "";
  /** The last reason why each node stopped by itself. */
  readonly exits = new Map<number, string>();
  /** Whether an operator restarts a node with an offline directory, which nothing else brings back. */
  restartsIfOffline = false;
  /** Nodes that should be running, each with the time of its next start; null while it runs. */
  private readonly supervised = new Map<number, number | null>();

  constructor(options: StoryOptions) {
    const observer = {
      // A broker would only close the connection, which would hide the bug behind a retry.
      onHandlerFailed(error: unknown): void {
        throw error;
      },
    };
    this.cluster = new StoryCluster({ ...options, observer, afterRun: () => this.supervise() });
  }

  start(id: number): void {
    this.supervised.set(id, null);
    try {
      this.cluster.start(id);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.onExit(id, error.message);
    }
  }

  /** Stops the nodes at the same time. */
  stop(ids: readonly number[], how: StopKind): void {
    const { cluster } = this;
    cluster.note(`stop node ${ids.join(", ")}: ${how}`);
    for (const id of ids) this.supervised.delete(id);
    if (how === "clean") {
      const isRunning = (id: number): boolean => cluster.running().includes(id);
      for (const id of ids.filter(isRunning)) cluster.beginShutdown(id);
      const deadlineMs = cluster.nowMs + SHUTDOWN_LIMIT_MS;
      while (ids.some(isRunning) && cluster.nowMs < deadlineMs) {
        cluster.run(5);
        for (const id of ids) if (!isRunning(id)) cluster.kill(id);
      }
    }
    for (const id of ids) cluster.kill(id, how === "power-loss" || how === "remount", how !== "remount");
    if (how === "reboot") for (const id of ids) cluster.disk(id).machine.boot++;
  }

  private supervise(): void {
    for (const [id, startMs] of this.supervised) {
      const reason = this.cluster.stopReason(id) ?? this.offlineReason(id);
      if (startMs === null && reason !== null) this.onExit(id, reason);
      else if (startMs !== null && this.cluster.nowMs >= startMs) this.start(id);
    }
  }

  private offlineReason(id: number): string | null {
    if (!this.restartsIfOffline || !this.cluster.running().includes(id)) return null;
    const offline = this.cluster
      .node(id)
      .logs?.directories()
      .find(({ online }) => !online);
    return offline === undefined ? null : `the operator restarts it, because ${offline.path} is offline`;
  }

  private onExit(id: number, reason: string): void {
    this.cluster.note(`node ${id} exited: ${reason}`);
    this.exits.set(id, reason);
    this.cluster.kill(id);
    this.supervised.set(id, this.cluster.nowMs + RESTART_DELAY_MS);
  }

  /** Repeats `attempt` until it returns a result. Returns null if `limitMs` passes first. */
  within<T>(limitMs: number, attempt: () => T | null): T | null {
    const deadlineMs = this.cluster.nowMs + limitMs;
    for (let delayMs = 10; ; delayMs = Math.min(2 * delayMs, MAX_RETRY_DELAY_MS)) {
      const result = attempt();
      if (result !== null || this.cluster.nowMs >= deadlineMs) return result;
      this.cluster.run(delayMs);
    }
  }

  /** Repeats `attempt` until it returns a result. Throws if that takes too long. */
  eventually<T>(what: string, attempt: () => T | null): T {
    const result = this.within(PATIENCE_MS, attempt);
    if (result !== null) return result;
    const down = [...this.exits].filter(([id]) => !this.cluster.running().includes(id));
    const exits = down.map(([id, reason]) => `; node ${id} exited: ${reason}`).join("");
    throw new Error(`timed out waiting until ${what} (${this.obstacle})${exits}`);
  }

  /** Sends a request to each of the nodes in turn. Returns the first successful response, or null. */
  send<A extends Api>({ api, version, body, errorOf }: Call<A>, ids = this.cluster.running()): ResponseOf<A> | null {
    const errors: string[] = [];
    for (const id of ids) {
      const response = this.cluster.tryRequest(id, api, version, body, RESPONSE_TIMEOUT_MS);
      if (typeof response !== "string" && errorOf(response) === 0) return response;
      errors.push(`node ${id}: ${typeof response === "string" ? response : errorName(errorOf(response))}`);
    }
    this.obstacle = `${api.name} to ${errors.join(", ")}`;
    return null;
  }

  /** Repeats a request until one of the running nodes accepts it. */
  insist<A extends Api>(call: Call<A>): ResponseOf<A> {
    return this.eventually(`${call.api.name} succeeds`, () => this.send(call));
  }
}
