import type { Ports } from "../ports/index.ts";
import type { Api } from "../protocol/apis.ts";
import type { Leadership, Stamp } from "../protocol/header/request-header.ts";

/** What a call adds to the stamp of its request. */
export interface StampTerms {
  /** The leaderships that the request is sent to or from. It has no effect once one of them has ended. */
  readonly leaderships?: readonly Leadership[];
  /** Time within which the request must be handled, in ms; the call's timeout by default. */
  readonly maxAgeMs?: number;
}

export interface StamperOptions {
  /** The quorum, if the requests are meant for its current leader. */
  readonly quorum?: { readonly epoch: number };
  /** The APIs whose requests get a stamp; all by default. */
  readonly apis?: readonly Api[];
}

const ID_HALF = 2 ** 26;

/**
 * Stamps the requests of one sender, so that `StampCheck` can reject those that arrive after the sender has given up on
 * them. A stamper outlives the sender's connections. A request that one on another connection overtakes is rejected.
 */
export class Stamper {
  private readonly ports: Ports;
  private readonly options: StamperOptions;
  private senderId: number | null = null;
  private sequence = 0;

  constructor(ports: Ports, options: StamperOptions = {}) {
    this.ports = ports;
    this.options = options;
  }

  /** Returns the next stamp, or null if the API gets none. Its `sentMs` is monotonic time until a link sends it. */
  next(api: Api, timeoutMs: number, { leaderships = [], maxAgeMs = timeoutMs }: StampTerms): Stamp | null {
    const { quorum, apis } = this.options;
    if (apis?.includes(api) === false) return null;
    const { random, clock } = this.ports;
    this.senderId ??= random.below(ID_HALF) * ID_HALF + random.below(ID_HALF);
    return {
      senderId: this.senderId,
      sequence: this.sequence++,
      sentMs: clock.monotonicMs(),
      maxAgeMs: Math.ceil(Math.min(timeoutMs, maxAgeMs)),
      controllerEpoch: quorum?.epoch ?? -1,
      leaderships: [...leaderships],
      isNotice: false,
    };
  }
}
