import type { Clock } from "../../ports/index.ts";

/** A series is an incident once it has lasted this long, with failures in five different seconds. Times are in ms. */
const MIN_SPAN_MS = 10_000;
const MIN_AFFECTED_MS = 5_000;
const FAILURE_MS = 1_000;
/** An incident ends after three of its usual gaps, within these limits. A longer gap ends any series. */
const MIN_QUIET_MS = 15_000;
const MAX_QUIET_MS = 120_000;
/** Share of the time for which a client must be throttled. Short waits are what a quota is for. */
const MIN_THROTTLED_SHARE = 0.25;
const MAX_CANDIDATES = 300;
export const MAX_INCIDENTS = 100;
const MAX_OUTDATED = 20;
const MAX_NAME_CHARS = 249;

/** The `detail` of a failed login whose connection was refused because of a limit. */
export const CONNECTION_LIMIT = "the connection limit has been reached";

export type FailureCause =
  | "denied"
  | "login-failed"
  | "tls-failed"
  | "too-large"
  | "invalid-records"
  | "schema-rejected"
  | "topic-missing"
  | "throttled"
  | "transaction-rejected"
  | "join-rejected"
  | "outdated-client";

/** A request that has failed or waited for a reason that lies with its client. */
export interface ClientFailure {
  readonly cause: FailureCause;
  /** Principal of the client; "" if it is unknown. */
  readonly user: string;
  readonly host: string;
  readonly clientId: string;
  /** An `AclResource`, with the resource's name. Both are those of the cluster if the failure concerns no other. */
  readonly resourceType: number;
  readonly resource: string;
  /** The missing operation, the error's name, the listener, the API or the request, depending on the cause. */
  readonly subject: string;
  /** The error's message. It may quote a record. */
  readonly detail: string;
}

interface Series {
  latest: ClientFailure;
  count: number;
  /** Monotonic times of the first failure, and of the end of the last one. */
  readonly firstMs: number;
  untilMs: number;
  affectedMs: number;
  gapMs: number;
}

/** Counts failures by cause, client and resource, and tells lasting ones from single ones. */
export class FailureSeries {
  private readonly clock: Pick<Clock, "monotonicMs">;
  private readonly maxQuietMs: number;
  private readonly scale: number;
  /** The two are apart, so that a flood of different failures cannot displace an incident. */
  private readonly candidates = new Map<string, Series>();
  private readonly confirmed = new Map<string, Series>();
  /** These are incidents from their first failure, because no retry can succeed. */
  private readonly outdated = new Map<string, Series>();

  /** `scale` comes from `heapPartScale`. */
  constructor(clock: Pick<Clock, "monotonicMs">, eventMs: number, scale = 1) {
    this.scale = scale;
    this.clock = clock;
    this.maxQuietMs = Math.min(MAX_QUIET_MS, eventMs);
  }

  /** Counts a failure, or a wait of `durationMs`. Returns whether it begins a series. */
  add(failure: ClientFailure, durationMs: number = FAILURE_MS): boolean {
    const nowMs = this.clock.monotonicMs();
    const latest = clipped(failure);
    const key = JSON.stringify(identityOf(latest));
    const known = this.outdated.get(key) ?? this.confirmed.get(key) ?? this.candidates.get(key);
    const isNew = known === undefined || this.hasEnded(known, nowMs);
    const series = isNew ? { latest, count: 0, firstMs: nowMs, untilMs: nowMs, affectedMs: 0, gapMs: 0 } : known;
    series.count++;
    series.gapMs = Math.max(series.gapMs, nowMs - series.untilMs);
    series.affectedMs += Math.max(0, nowMs + durationMs - Math.max(nowMs, series.untilMs));
    series.untilMs = Math.max(series.untilMs, nowMs + durationMs);
    // A client that has lost all rights is also denied the metadata, but Describe is not what it needs.
    if (failure.subject !== "Describe") series.latest = latest;
    this.confirmed.delete(key);
    this.candidates.delete(key);
    this.outdated.delete(key);
    if (failure.cause === "outdated-client") keep(this.outdated, key, series, MAX_OUTDATED);
    else if (isLasting(series)) keep(this.confirmed, key, series, MAX_INCIDENTS * this.scale);
    else keep(this.candidates, key, series, MAX_CANDIDATES * this.scale);
    return isNew;
  }

  /** With `includesBrief`, also returns the recent failures that have not lasted long enough to be incidents. */
  incidents(includesBrief = false): (ClientFailure & { count: number; lastedMs: number })[] {
    const nowMs = this.clock.monotonicMs();
    return [...this.confirmed.values(), ...this.outdated.values(), ...(includesBrief ? this.candidates.values() : [])]
      .filter((series) => !this.hasEnded(series, nowMs))
      .map(({ latest, count, firstMs }) => ({ ...latest, count, lastedMs: Math.round(nowMs - firstMs) }));
  }

  private hasEnded(series: Series, nowMs: number): boolean {
    const { latest, firstMs, untilMs, affectedMs, gapMs } = series;
    if (latest.cause === "throttled" && affectedMs < (nowMs - firstMs) * MIN_THROTTLED_SHARE) return true;
    const quietMs = isLasting(series) ? Math.max(MIN_QUIET_MS, 3 * gapMs) : MAX_QUIET_MS;
    return nowMs - untilMs > Math.min(quietMs, this.maxQuietMs);
  }
}

/** Returns what the failures of one incident have in common. */
export function identityOf(failure: Omit<ClientFailure, "cause"> & { readonly cause: string }): (string | number)[] {
  const { cause, user, host, resourceType, resource, clientId, subject } = failure;
  return [cause, user || host, resourceType, resource, ...(cause === "outdated-client" ? [clientId, subject] : [])];
}

function isLasting({ firstMs, untilMs, affectedMs }: Series): boolean {
  return untilMs - firstMs >= MIN_SPAN_MS && affectedMs >= MIN_AFFECTED_MS;
}

function keep(table: Map<string, Series>, key: string, series: Series, max: number): void {
  if (table.set(key, series).size > max) table.delete(table.keys().next().value as string);
}

function clipped(failure: ClientFailure): ClientFailure {
  const { user, clientId, resource, detail } = failure;
  return { ...failure, user: clip(user), clientId: clip(clientId), resource: clip(resource), detail: clip(detail) };
}

/** A slice alone would keep the whole string in memory. */
export function clip(text: string): string {
  return text.length > MAX_NAME_CHARS ? [...text.slice(0, MAX_NAME_CHARS), "…"].join("") : text;
}
