import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";

/** A client's connection, and the connection to the broker that continues it. */
interface Link {
  readonly client: Socket;
  readonly broker: Socket;
  /** Traffic that is discarded. Neither side of such a link learns that the other has closed it. */
  drops: "nothing" | "responses" | "everything";
}

/** A TCP proxy between the clients and one broker. Brokers reach each other directly. */
export class ClientProxy {
  /** Delay in each direction, in ms. */
  latencyMs = 0;
  delayedBytes = 0;
  droppedBytes = 0;
  private isBlocked = false;
  private readonly links = new Set<Link>();
  private readonly server: Server = createServer({ noDelay: true });

  /** Starts to forward connections to `port`. Returns the proxy's own address. */
  async listen(host: string, port: number): Promise<string> {
    this.server.on("connection", (client) => {
      const broker = connect({ host, port, noDelay: true });
      const link: Link = { client, broker, drops: this.isBlocked ? "everything" : "nothing" };
      this.links.add(link);
      this.forward(link, client, broker);
      this.forward(link, broker, client);
    });
    await once(this.server.listen(0, host), "listening");
    return `${host}:${(this.server.address() as AddressInfo).port}`;
  }

  /** Discards traffic of the existing connections. */
  drop(traffic: "responses" | "everything"): void {
    for (const link of this.links) link.drops = traffic;
  }

  /** Discards all traffic, including that of new connections. */
  block(): void {
    this.isBlocked = true;
    this.drop("everything");
  }

  /** Closes the connections that discard traffic, and forwards new ones. */
  heal(): void {
    this.isBlocked = false;
    for (const link of this.links) if (link.drops !== "nothing") this.destroy(link);
  }

  close(): void {
    this.server.close();
    for (const link of this.links) this.destroy(link);
  }

  private forward(link: Link, from: Socket, to: Socket): void {
    from.on("data", (bytes: Buffer) => {
      if (link.drops === "everything" || (link.drops === "responses" && from === link.broker))
        this.droppedBytes += bytes.length;
      else if (this.latencyMs === 0) to.write(bytes);
      else {
        this.delayedBytes += bytes.length;
        // Pausing keeps the bytes in order when the latency changes.
        from.pause();
        setTimeout(() => to.write(bytes, () => from.resume()), this.latencyMs);
      }
    });
    const onEnd = (): void => {
      if (link.drops === "nothing") this.destroy(link);
    };
    from.on("error", onEnd).on("close", onEnd);
  }

  private destroy(link: Link): void {
    this.links.delete(link);
    link.client.destroy();
    link.broker.destroy();
  }
}
