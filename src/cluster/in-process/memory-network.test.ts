import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { describe, type TestContext, test } from "node:test";
import type { Connection, ConnectionHandler, Network, NetworkError } from "../../core/ports/index.ts";
import { NodeNetwork } from "../../runtime/network/network.ts";
import { NodeLoop } from "../../runtime/time/loop.ts";
import { SkippingClock } from "../../runtime/time/skipping-clock.ts";
import { NodeTimers } from "../../runtime/time/timers.ts";
import { MemoryNetwork } from "./memory-network.ts";

const HOST = "127.0.0.1";

class End extends EventEmitter implements ConnectionHandler {
  readonly connection: Connection;
  readonly chunks: Uint8Array[] = [];
  readonly closed = once(this, "close").then(([error]) => error as NetworkError | null);

  constructor(open: (handler: End) => Connection) {
    super();
    this.connection = open(this);
  }

  get received(): Buffer {
    return Buffer.concat(this.chunks);
  }

  onOpen(): void {}

  onData(bytes: Uint8Array): void {
    this.chunks.push(bytes);
    this.emit("data");
  }

  onDrain(): void {
    this.emit("drain");
  }

  onClose(error: NetworkError | null): void {
    this.emit("close", error);
  }
}

// Real sockets define the behaviour, so each test runs on them too.
for (const kind of ["sockets", "memory"]) {
  async function listen(context: TestContext) {
    const clock = new SkippingClock();
    const loop = new NodeLoop(clock);
    const sockets = new NodeNetwork(loop, new NodeTimers(clock));
    const network: Network = kind === "memory" ? new MemoryNetwork(sockets, loop) : sockets;
    const events = new EventEmitter();
    const keep = (end: End): End => {
      context.after(() => end.connection.destroy());
      return end;
    };
    const listener = network.listen(HOST, 0, {
      onListening: (port) => events.emit("listening", port),
      onListenError: (error) => events.emit("error", error),
      onAccept: (connection) => {
        const end = keep(new End(() => connection));
        events.emit("accept", end);
        return end;
      },
    });
    context.after(() => listener.close());
    const [port] = await once(events, "listening");
    return {
      listener,
      connect: () => keep(new End((handler) => network.connect(HOST, port, handler))),
      accept: async () => (await once(events, "accept"))[0] as End,
    };
  }

  describe(`connections through ${kind}`, () => {
    test("data that is sent before the connection opens, or before `end`, arrives in order", async (context) => {
      const { connect, accept } = await listen(context);
      const client = connect();
      client.connection.send([Buffer.from("a"), Buffer.from("b")]);
      const server = await accept();
      assert.equal(server.connection.remotePort < 1024, kind === "memory");
      await once(server, "data");
      client.connection.send([Buffer.from("c")]);
      client.connection.end();
      client.connection.send([Buffer.from("too late")]);
      assert.deepEqual(await Promise.all([client.closed, server.closed]), [null, null]);
      assert.equal(server.received.toString(), "abc");
    });

    test("`destroy` drops unsent data and closes both ends", async (context) => {
      const { connect, accept } = await listen(context);
      const client = connect();
      const server = await accept();
      server.connection.send([Buffer.from("unsent")]);
      server.connection.destroy();
      await Promise.all([client.closed, server.closed]);
      assert.equal(client.received.length, 0);
    });

    test("a paused receiver makes the sender wait, which may reuse its memory after the drain", async (context) => {
      const { connect, accept } = await listen(context);
      const client = connect();
      const server = await accept();
      server.connection.pause();
      const block = Buffer.alloc(1 << 20, 7);
      let sent = 0;
      do {
        client.connection.send([block]);
        sent += block.length;
        for (let turn = 0; turn < 5; turn++) await new Promise(setImmediate);
      } while (client.connection.bufferedBytes === 0);
      assert.equal(server.received.length, 0);
      server.connection.resume();
      await once(client, "drain");
      block.fill(0);
      client.connection.end();
      await server.closed;
      assert.ok(server.received.equals(Buffer.alloc(sent, 7)));
    });

    test("a closed listener refuses connections, including one that it has not accepted yet", async (context) => {
      const { connect, listener } = await listen(context);
      const early = connect();
      listener.close();
      const errors = await Promise.all([early.closed, connect().closed]);
      assert.deepEqual(
        errors.map((error) => error?.code),
        ["ECONNREFUSED", "ECONNREFUSED"],
      );
    });
  });
}
