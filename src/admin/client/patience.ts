import { hostPortText } from "../../core/base/network-address.ts";
import type { HostPort } from "../../core/config/node-config.ts";
import { type Api, Apis } from "../../core/protocol/apis.ts";
import type { ClientRuntime, ClientTimeouts, ScheduledCall } from "./client-runtime.ts";

/** The defaults of Kafka's admin client, in ms. */
const REQUEST_MS = 30_000;
export const TOTAL_MS = 60_000;
/** Time after which a response counts as late, in ms. */
const LATE_MS = 2_000;
/** Least time that a broker gets to respond to a probe after another broker has, in ms. */
const GRACE_MS = 500;
const POLL_MS = 50;

/** Requests that a healthy broker holds while there is no controller. Their timeout is how the caller finds that out. */
const HELD_WITHOUT_CONTROLLER: readonly number[] = [Apis.DescribeQuorum.key, Apis.ListPartitionReassignments.key];
/** Requests that wait for records or for other members, and so are not late. */
const LONG_POLLS: readonly number[] = [Apis.Fetch.key, Apis.ShareFetch.key, Apis.JoinGroup.key, Apis.SyncGroup.key];

export interface WatchedRequest {
  readonly address: HostPort;
  readonly api: Api;
  readonly timeoutMs: number;
  isThrottled(): boolean;
}

export interface Watch extends ScheduledCall {
  /** The time that the request has in all, in ms. */
  readonly limitMs: number;
  /** Returns how long to wait before asking again, in ms; 0 if the request has timed out. */
  extraMs(): number;
}

interface Probe {
  readonly opened: Promise<unknown>;
  close(): void;
}

/** What a client's `Patience` needs of the client. */
export interface Probed {
  /** Returns the addresses of several brokers. */
  addresses(): readonly HostPort[];
  /** Opens a connection that is not watched. */
  open(address: HostPort, timeoutMs: number): Probe;
}

/**
 * Extends the timeouts of a client while the cluster is slow. The timeouts of requests are short, so that the client
 * soon turns away from a paused broker. To tell the two apart, a late response makes it probe the brokers on new
 * connections:
 *
 * - If no broker responds, the cluster or the network is slow, and the request waits for `totalMs`.
 * - If the request's broker responds, it is busy, and the request waits for `requestMs`.
 * - If only others respond, the request keeps its own timeout.
 */
export class Patience {
  readonly requestMs: number;
  readonly totalMs: number;
  private readonly runtime: ClientRuntime;
  private readonly client: Probed;
  /** The probes that have no response yet, by address. Late requests share them. */
  private readonly probes = new Map<string, Probe>();
  private readonly onWait: NonNullable<ClientRuntime["onWait"]>;
  private hasReported = false;
  private isClosed = false;

  constructor(runtime: ClientRuntime, client: Probed, onWait: Patience["onWait"]) {
    const { requestMs, totalMs = Math.max(TOTAL_MS, requestMs ?? 0) }: ClientTimeouts = runtime.timeouts ?? {};
    this.requestMs = Math.min(requestMs ?? REQUEST_MS, totalMs);
    this.totalMs = totalMs;
    this.runtime = runtime;
    this.client = client;
    this.onWait = onWait;
  }

  /** Watches a request that has just been sent, until the result is cancelled. */
  watch(request: WatchedRequest): Watch {
    const { runtime } = this;
    const { api, timeoutMs } = request;
    const sentMs = runtime.wallMs();
    let isProbing = false;
    let isOver = false;
    let limitMs = timeoutMs;
    const report = (brokers: readonly HostPort[]): void => {
      if (isOver || this.hasReported || request.isThrottled()) return;
      this.hasReported = true;
      this.onWait(brokers.map(nameOf), limitMs);
    };
    const onLate = async (): Promise<void> => {
      isProbing = true;
      limitMs = Math.max(timeoutMs, this.totalMs);
      const isAlive = await this.probe(request.address, report);
      const waitedMs = runtime.wallMs() - sentMs;
      // A caller that allows less than `LATE_MS` can do without the response.
      const isWorthWaiting = isAlive && timeoutMs >= LATE_MS && !HELD_WITHOUT_CONTROLLER.includes(api.key);
      const busyMs = Math.min(this.totalMs, Math.max(this.requestMs, waitedMs + LATE_MS));
      limitMs = Math.max(timeoutMs, isWorthWaiting ? busyMs : Math.min(waitedMs, this.totalMs));
      isProbing = false;
      if (isWorthWaiting && !LONG_POLLS.includes(api.key)) report([request.address]);
    };
    const timer = runtime.later(Math.max(Math.min(timeoutMs, LATE_MS) - GRACE_MS, 0), () => void onLate(), false);
    return {
      get limitMs() {
        return limitMs;
      },
      extraMs() {
        const remainingMs = Math.max(sentMs + limitMs - runtime.wallMs(), 0);
        if (limitMs === timeoutMs) return 0;
        return isProbing ? Math.min(remainingMs, POLL_MS) : remainingMs;
      },
      cancel() {
        isOver = true;
        timer.cancel();
      },
    };
  }

  close(): void {
    this.isClosed = true;
    for (const link of this.probes.values()) link.close();
  }

  /**
   * Waits until some broker responds or all have failed, and returns whether the broker at `address` responds too.
   * Calls `onSilence` if none responds soon.
   */
  private async probe(address: HostPort, onSilence: (brokers: readonly HostPort[]) => void): Promise<boolean> {
    if (this.isClosed) return false;
    const { runtime } = this;
    const brokers = this.client.addresses();
    const startMs = runtime.wallMs();
    const probes = [address, ...brokers].map((each) => this.probeOne(each));
    const silence = runtime.later(GRACE_MS, () => onSilence(brokers), false);
    const hasResponded = await Promise.any(probes).then(
      () => true,
      () => false,
    );
    silence.cancel();
    if (!hasResponded) return false;
    // The slower the first broker was, the more the others may differ from it. Meanwhile, a response that was only as
    // slow as the probe arrives.
    const graceMs = Math.min(Math.max(runtime.wallMs() - startMs, GRACE_MS), LATE_MS);
    let isAlive = false;
    probes[0].then(
      () => {
        isAlive = true;
      },
      () => undefined,
    );
    await new Promise<void>((resolve) => runtime.later(graceMs, resolve, false));
    return isAlive;
  }

  private probeOne(address: HostPort): Promise<unknown> {
    const key = nameOf(address);
    const pending = this.probes.get(key);
    if (pending !== undefined) return pending.opened;
    const link = this.client.open(address, this.totalMs);
    this.probes.set(key, link);
    return link.opened.finally(() => {
      this.probes.delete(key);
      link.close();
    });
  }
}

function nameOf({ host, port }: HostPort): string {
  return hostPortText(host, port);
}
