import type { Socket } from "node:net";

/** One direction of a connection, whose bytes can be held back. */
export class Lane {
  isHeld = false;
  /** The bytes that wait. null stands for the end of the stream. */
  private readonly queue: (Buffer | null)[] = [];
  private readonly target: Socket;

  constructor(target: Socket) {
    this.target = target;
  }

  /** Number of chunks that wait. */
  get length(): number {
    return this.queue.length;
  }

  push(chunk: Buffer | null): void {
    this.queue.push(chunk);
    if (!this.isHeld) this.pass(this.length);
  }

  /** Passes on the first `count` chunks, and keeps holding later ones. */
  pass(count: number): void {
    for (const chunk of this.queue.splice(0, count)) {
      if (chunk === null) this.target.end();
      else if (this.target.writable) this.target.write(chunk);
    }
  }

  release(): void {
    this.isHeld = false;
    this.pass(this.length);
  }
}

/** A connection of the program, and the connection to the server that continues it. */
export class Link {
  readonly requests: Lane;
  readonly responses: Lane;
  private readonly sockets: readonly Socket[];

  constructor(client: Socket, server: Socket) {
    this.sockets = [client, server];
    this.requests = new Lane(server);
    this.responses = new Lane(client);
    server.on("data", (chunk: Buffer) => this.responses.push(chunk)).on("end", () => this.responses.push(null));
    // A held write must not reach the server after the program has given up on it, or died.
    client.on("end", () => (this.requests.isHeld ? this.cut() : this.requests.push(null)));
    for (const socket of this.sockets) socket.on("error", () => this.cut());
  }

  /** Closes both connections, and discards what was held. */
  cut(): void {
    for (const socket of this.sockets) socket.destroy();
  }
}
