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

/**
 * Connections to the other brokers of the cluster. There is one connection per broker, to the
 * address in the metadata.
 */
export class BrokerLinks {
  private readonly ports: Ports;
  private readonly options: BrokerLinkOptions;
  private readonly stamper: Stamper;
  private readonly links = new Map<number, { readonly link: PeerLink; readonly brokerEpoch: number }>();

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
    const link = this.linkTo(brokerId, image);
    if (link === null) handler.onNoResponse("disconnected");
    else link.callNewest(api, body, handler, api.maxVersion, this.options.requestTimeoutMs, minVersion);
  }

  /**
   * Fails the calls to a broker that has been fenced or has restarted. If its machine is gone, they
   * would otherwise wait for their timeout.
   */
  closeIfGone(brokerId: number, image: MetadataImage): void {
    const existing = this.links.get(brokerId);
    const broker = image.cluster.brokers.get(brokerId);
    if (existing === undefined || (broker?.fenced === false && broker.epoch === existing.brokerEpoch)) return;
    this.links.delete(brokerId);
    existing.link.close();
  }

  close(): void {
    const links = [...this.links.values()];
    this.links.clear();
    for (const { link } of links) link.close();
  }

  private linkTo(brokerId: number, image: MetadataImage): PeerLink | null {
    const broker = image.cluster.brokers.get(brokerId);
    const endpoint = broker?.listeners.get(this.options.listener);
    if (broker === undefined || endpoint === undefined) return null;
    const { host, port } = endpoint;
    const existing = this.links.get(brokerId);
    // A restarted broker does not respond to requests that were sent to its previous incarnation,
    // so it gets a new connection.
    if (existing?.brokerEpoch === broker.epoch && existing.link.host === host && existing.link.port === port)
      return existing.link;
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
    this.links.set(brokerId, { link, brokerEpoch: broker.epoch });
    existing?.link.close();
    return link;
  }
}
