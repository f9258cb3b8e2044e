import { readInt16 } from "../../core/base/bytes.ts";
import type { SeededRandom } from "../../core/base/random.ts";
import type { Machine } from "../kernel/machine.ts";

/** The timing of TCP, which differs between kernels and their settings. All times are in µs. */
export interface TcpTimes {
  /** Time after which a connection fails if sent data is not acknowledged. */
  readonly giveUpUs: number;
  /** Longest pause between two retransmissions. Below it, the pause grows with the outage. */
  readonly backoffUs: number;
  /** Longest further delay of the data on a connection that a node has abandoned. */
  readonly abandonedUs: number;
}

export const PROMPT_TCP: TcpTimes = { giveUpUs: 20_000_000, backoffUs: 1_000_000, abandonedUs: 0 };

/** A request that a proxy keeps, together with all that follows on its connection, including the end. */
export interface KeptRequest {
  /** Resets the connection for its sender only. */
  disconnectSender(): void;
  deliver(): void;
}

/** Decides which requests between nodes are kept. */
export interface RequestTrap {
  matches(apiKey: number, from: Machine, to: Machine): boolean;
  onKept(request: KeptRequest, apiKey: number): void;
}

/** Position of the API key in a request's frame. */
const API_KEY_AT = 4;

/** Decides how late data arrives, apart from the network's latency. */
export class Lateness {
  tcp: TcpTimes = PROMPT_TCP;
  /** Time after which open connections recover promptly, so that progress can be required, in µs. */
  healedUs: number = Number.POSITIVE_INFINITY;
  readonly traps = new Set<RequestTrap>();
  /** The machines of the nodes. A client's late request is beyond what Kafka's protocol can make harmless. */
  readonly nodes = new Set<Machine>();
  private readonly random: SeededRandom;

  constructor(random: SeededRandom) {
    this.random = random;
  }

  private areNodes(from: Machine, to: Machine): boolean {
    return this.nodes.has(from) && this.nodes.has(to);
  }

  /** Returns the longest pause before the next retransmission, after an outage of `waitedUs`. */
  backoffUs(waitedUs: number, nowUs: number): number {
    return Math.min(waitedUs, this.tcp.backoffUs, Math.max(PROMPT_TCP.backoffUs, this.healedUs - nowUs));
  }

  /** Draws the further delay of the data on a connection that its sender has closed. */
  abandonedUs(from: Machine, to: Machine): number {
    const { abandonedUs } = this.tcp;
    return abandonedUs > 0 && this.areNodes(from, to) ? drawDelayUs(this.random, abandonedUs) : 0;
  }

  /** Offers the requests of one turn to the traps, which see the first. `keep` is called if one matches. */
  inspect(bytes: Uint8Array, from: Machine, to: Machine, keep: () => KeptRequest): void {
    if (this.traps.size === 0 || from === to || !this.areNodes(from, to)) return;
    const apiKey = readInt16(bytes, API_KEY_AT);
    [...this.traps].find((trap) => trap.matches(apiKey, from, to))?.onKept(keep(), apiKey);
  }
}

/** Draws a delay of up to `mostUs`, in which each order of magnitude down to a 256th is equally likely. */
export function drawDelayUs(random: SeededRandom, mostUs: number): number {
  return 1 + random.below(Math.ceil(mostUs / 2 ** random.below(9)));
}
