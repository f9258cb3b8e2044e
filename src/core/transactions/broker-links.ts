import { type CallHandler, PeerLink } from "../client/peer-link.ts";
import { Stamper } from "../client/stamper.ts";
import type { MetadataImage } from "../metadata/image.ts";
import type { Ports } from "../ports/index.ts";
import type { Api } from "../protocol/apis.ts";
import type { Input } from "../protocol/schema.ts";

/** Options for connections to other brokers. */
export interface BrokerLinkOptions {
  readonly clientId: string;
  readonly listener: string;
  readonly requestTimeoutMs: number;
}

/** The connections to one incarnation of a broker. */
interface BrokerConnections {
  readonly brokerEpoch: number;
  /** Never empty. Only `callConcurrently` uses more than the first link. */
  readonly links: PeerLink[];
}

/**
 * Connections to the other brokers of the cluster, at their addresses in the metadata. A broker handles the requests of
 * one connection one after the other.
 */
export class BrokerLinks {
  private readonly ports: Ports;
  private readonly options: BrokerLinkOptions;
  private readonly stamper: Stamper;
  private readonly brokers = new Map<number, BrokerConnections>();

  constructor(ports: Ports, options: BrokerLinkOptions) {
    this.ports = ports;
    this.options = options;
    this.stamper = new Stamper(ports);
  }

  /**
   * Sends a request to a broker, in the newest version that both brokers support. Fails immediately
   * with `disconnected` if the broker is unknown.
   */
  call<A extends Api>(
    brokerId: number,
    image: MetadataImage,
    api: A,
    body: Input<A["request"]>,
    handler: CallHandler<A>,
    minVersion = api.minVersion,
  ): void {
    const link = this.linkTo(brokerId, image, () => true);
    if (link === null) handler.onNoResponse("disconnected");
    else link.callNewest(api, body, handler, api.maxVersion, this.options.requestTimeoutMs, minVersion);
  }

  /**
   * Like `call`, but uses a connection that has no other call, and opens one if necessary. An earlier request that has
   * not reached the broker yet fails if this one overtakes it, because all connections share one stamper.
   */
  callConcurrently<A extends Api>(
    brokerId: number,
    image: MetadataImage,
    api: A,
    body: Input<A["request"]>,
    handler: CallHandler<A>,
  ): void {
    const link = this.linkTo(brokerId, image, ({ pendingCount }) => pendingCount === 0);
    if (link === null) handler.onNoResponse("disconnected");
    else link.callNewest(api, body, handler);
  }

  /**
   * Fails the calls to a broker that has been fenced or has restarted. If its machine is gone, they
   * would otherwise wait for their timeout.
   */
  closeIfGone(brokerId: number, image: MetadataImage): void {
    const existing = this.brokers.get(brokerId);
    const broker = image.cluster.brokers.get(brokerId);
    if (existing === undefined || (broker?.fenced === false && broker.epoch === existing.brokerEpoch)) return;
    this.brokers.delete(brokerId);
    for (const link of existing.links) link.close();
  }

  close(): void {
    const links = [...this.brokers.values()].flatMap((each) => each.links);
    this.brokers.clear();
    for (const link of links) link.close();
  }

  private linkTo(brokerId: number, image: MetadataImage, isUsable: (link: PeerLink) => boolean): PeerLink | null {
    const broker = image.cluster.brokers.get(brokerId);
    const endpoint = broker?.listeners.get(this.options.listener);
    if (broker === undefined || endpoint === undefined) return null;
    const { host, port } = endpoint;
    const existing = this.brokers.get(brokerId);
    // A restarted broker does not respond to requests that were sent to its previous incarnation,
    // so it gets a new connection.
    const isCurrent =
      existing?.brokerEpoch === broker.epoch && existing.links[0].host === host && existing.links[0].port === port;
    const usable = isCurrent ? existing.links.find(isUsable) : undefined;
    if (usable !== undefined) return usable;
    const { clientId, requestTimeoutMs } = this.options;
    const { incarnationId } = broker;
    const link = new PeerLink(this.ports, {
      host,
      port,
      clientId,
      requestTimeoutMs,
      nodeId: brokerId,
      incarnationId,
      stamper: this.stamper,
    });
    if (isCurrent) existing.links.push(link);
    else {
      this.brokers.set(brokerId, { links: [link], brokerEpoch: broker.epoch });
      for (const outdated of existing?.links ?? []) outdated.close();
    }
    return link;
  }
}
