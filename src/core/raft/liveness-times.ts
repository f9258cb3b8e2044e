import type { NodeConfig } from "../config/node-config.ts";

/**
 * Times in ms after which a node considers another node silent. A leader must step down by itself
 * before the controller elects another leader, so the following must hold:
 *
 *     2 × fetchWaitMs < isolatedMs ≤ nextFetchMs + responseMs
 *
 * `2 × fetchWaitMs` is the normal maximum time between two proofs of contact.
 */
export interface LivenessTimes {
  /** Maximum time that this node's fetch of the metadata log waits at the quorum's leader. */
  readonly fetchWaitMs: number;
  /** Time without a fetch response after which a voter starts an election; null if the fetch timeout is set. */
  readonly leaderResponseMs: number | null;
  /** Time without a fetch of the metadata log after which a broker is probed. */
  readonly nextFetchMs: number;
  /**
   * Time that a broker has to respond to a liveness probe before it is fenced. A broker that has
   * just started, or is waiting for the CPU, may need half a second.
   */
  readonly responseMs: number;
  /**
   * Time without a response from the controller after which a broker must assume that other brokers
   * lead its partitions.
   */
  readonly isolatedMs: number;
  /** Time for which a broker must be silent, or report broken links, before it is fenced; null if probes decide. */
  readonly fenceAfterMs: number | null;
  /** Time for which a silent follower stays in the ISR and is not probed; null if probes decide. */
  readonly followerGraceMs: number | null;
  /** Timeout of every fetch from a partition's leader; null if it starts short and doubles. */
  readonly replicaFetchMs: number | null;
}

/** Maximum time that any fetch of the metadata log waits at the quorum's leader, in ms. */
export const FETCH_WAIT_MS = 250;

/**
 * Age of the last proof of contact above which a fetch does not wait at the leader, in ms. After a
 * stall, contact is then restored within two round trips.
 */
export const STALE_CONTACT_MS = 2 * FETCH_WAIT_MS;

/** A timeout that replaces a shorter time if it is set, even to its default. It delays a failover, but prevents none. */
interface TimeoutRule {
  /** The role that uses it for failovers. */
  readonly role: "broker" | "controller";
  /** What is delayed. */
  readonly event: string;
  /** Usual time until that event if the timeout is not set, in ms. */
  readonly unsetMs: number;
  /** Factor by which the event may come later than the timeout. */
  readonly factor?: number;
}

const TIMEOUTS = {
  "controller.quorum.fetch.timeout.ms": {
    role: "controller",
    event: "a silent quorum leader is replaced",
    unsetMs: 750,
  },
  "broker.session.timeout.ms": { role: "controller", event: "a silent or cut-off broker is fenced", unsetMs: 1300 },
  "replica.lag.time.max.ms": {
    role: "broker",
    event: "writes stop waiting for a cut-off follower",
    unsetMs: 2000,
    factor: 1.5,
  },
  "replica.socket.timeout.ms": {
    role: "broker",
    event: "a follower notices a broken link to its leader",
    unsetMs: 1500,
  },
} as const satisfies Record<string, TimeoutRule>;

type TimeoutName = keyof typeof TIMEOUTS;

export interface SetTimeout {
  readonly name: string;
  readonly ms: number;
}

function setMs(config: NodeConfig, name: TimeoutName): number | null {
  return config.properties.has(name) ? config.number(name) : null;
}

/** Returns the timeouts that are set on a node, and that one of its roles uses for failovers. */
export function setTimeouts(config: NodeConfig): SetTimeout[] {
  return (Object.keys(TIMEOUTS) as TimeoutName[]).flatMap((name) => {
    const ms = setMs(config, name);
    return ms !== null && (TIMEOUTS[name].role === "broker" ? config.isBroker : config.isController)
      ? { name, ms }
      : [];
  });
}

/** Returns a sentence with the cost of each timeout that delays a failover. */
export function timeoutCosts(timeouts: readonly SetTimeout[]): string[] {
  return Object.entries<TimeoutRule>(TIMEOUTS).flatMap(([name, { role, event, unsetMs, factor = 1 }]) => {
    const values = new Set(
      timeouts.flatMap((each) => (each.name === name && each.ms * factor > unsetMs ? each.ms : [])),
    );
    return [...values].map((ms) => {
      const time = `${factor > 1 ? "up to " : ""}${(ms * factor) / 1000} s`;
      return `${name}=${ms} is set on a ${role}, so ${event} after ${time} instead of ${unsetMs / 1000} s.`;
    });
  });
}

/** Returns the times. Those that are not set shrink in proportion to `holdfast.silence.timeout.ms`. */
export function livenessTimes(config: NodeConfig): LivenessTimes {
  const responseMs = config.number("holdfast.silence.timeout.ms");
  const scale = (defaultMs: number): number => Math.floor((defaultMs * responseMs) / 1200);
  return {
    fetchWaitMs: scale(FETCH_WAIT_MS),
    leaderResponseMs: setMs(config, "controller.quorum.fetch.timeout.ms") === null ? scale(750) : null,
    nextFetchMs: scale(100),
    responseMs,
    isolatedMs: scale(1250),
    fenceAfterMs: setMs(config, "broker.session.timeout.ms"),
    followerGraceMs: setMs(config, "replica.lag.time.max.ms"),
    replicaFetchMs: setMs(config, "replica.socket.timeout.ms"),
  };
}
