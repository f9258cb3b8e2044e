import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { createConnection, createServer, type Socket } from "node:net";
import { test } from "node:test";
import { nodeConfigOf } from "../../core/config/node-config-from.ts";
import type {
  Connection,
  ConnectionHandler,
  ListenHandler,
  NetworkError,
  NetworkListener,
} from "../../core/ports/index.ts";
import { FrameReader } from "../../core/protocol/frames.ts";
import { NodeClock } from "../time/clock.ts";
import { NodeLoop } from "../time/loop.ts";
import { NodeTimers } from "../time/timers.ts";
import { NodeNetwork, networkSettings } from "./network.ts";

const clock = new NodeClock();
const loop = new NodeLoop(clock);
const network = new NodeNetwork(loop, new NodeTimers(clock));

/** Records the events at one end of a connection and lets a test wait for them. */
class TestEnd implements ConnectionHandler {
  connection: Connection | null = null;
  readonly pieces: Uint8Array[] = [];
  bytes = 0;
  opened = false;
  drained = 0;
  closed = false;
  error: NetworkError | null = null;
  onBytes: ((bytes: Uint8Array) => void) | null = null;
  private waiting: { holds: () => boolean; resolve: () => void }[] = [];

  onOpen(): void {
    this.opened = true;
    this.resolveWaiters();
  }
  onData(bytes: Uint8Array): void {
    this.pieces.push(bytes);
    this.bytes += bytes.length;
    this.onBytes?.(bytes);
    this.resolveWaiters();
  }
  onDrain(): void {
    this.drained++;
    this.resolveWaiters();
  }
  onClose(error: NetworkError | null): void {
    assert.equal(this.closed, false, "onClose must be called only once");
    this.closed = true;
    this.error = error;
    this.resolveWaiters();
  }
  get received(): Buffer {
    return Buffer.concat(this.pieces);
  }
  waitUntil(holds: () => boolean): Promise<void> {
    if (holds()) return Promise.resolve();
    return new Promise((resolve) => this.waiting.push({ holds, resolve }));
  }
  private resolveWaiters(): void {
    const due = this.waiting.filter(({ holds }) => holds());
    this.waiting = this.waiting.filter((each) => !due.includes(each));
    for (const { resolve } of due) resolve();
  }
}

class TestListener implements ListenHandler {
  readonly ends: TestEnd[] = [];
  readonly port: Promise<number>;
  readonly listener: NetworkListener;
  onEnd: ((end: TestEnd) => void) | null = null;
  private resolvePort: (port: number) => void = () => {};
  private rejectPort: (error: NetworkError) => void = () => {};
  private waiting: ((end: TestEnd) => void)[] = [];

  constructor(host = "127.0.0.1", port = 0) {
    this.port = new Promise((resolve, reject) => {
      this.resolvePort = resolve;
      this.rejectPort = reject;
    });
    this.listener = network.listen(host, port, this);
  }
  onListening(port: number): void {
    this.resolvePort(port);
  }
  onListenError(error: NetworkError): void {
    this.rejectPort(error);
  }
  onAccept(connection: Connection): ConnectionHandler {
    const end = new TestEnd();
    end.connection = connection;
    this.ends.push(end);
    this.onEnd?.(end);
    for (const resolve of this.waiting.splice(0)) resolve(end);
    return end;
  }
  next(): Promise<TestEnd> {
    return new Promise((resolve) => this.waiting.push(resolve));
  }
}

/** Returns both ends of a connection. */
async function pair(): Promise<{ client: TestEnd; server: TestEnd; testListener: TestListener }> {
  const testListener = new TestListener();
  const client = new TestEnd();
  const accepted = testListener.next();
  client.connection = network.connect("127.0.0.1", await testListener.port, client);
  const server = await accepted;
  await client.waitUntil(() => client.opened);
  testListener.listener.close();
  return { client, server, testListener };
}

test("data arrives in order in both directions, and both ends know their addresses", async () => {
  const { client, server } = await pair();
  const near = client.connection as Connection;
  const far = server.connection as Connection;
  assert.equal(near.remotePort, far.localPort);
  assert.equal(near.localPort, far.remotePort);
  assert.equal(far.remoteAddress, "127.0.0.1");
  near.send([Buffer.from("a"), Buffer.from("b")]);
  near.send([Buffer.from("c")]);
  far.send([Buffer.from("x")]);
  await server.waitUntil(() => server.bytes === 3);
  await client.waitUntil(() => client.bytes === 1);
  assert.equal(server.received.toString(), "abc");
  assert.equal(server.pieces.length, 1, "data of one turn is sent together");
  assert.equal(Object.getPrototypeOf(server.pieces[0]), Uint8Array.prototype, "plain bytes");
  near.destroy();
  await server.waitUntil(() => server.closed);
});

test("received data is never overwritten, whatever its size", async () => {
  const { client, server } = await pair();
  const near = client.connection as Connection;
  let sent = 0;
  let seed = 7;
  const total = 24_000_000;
  const sendMore = (): void => {
    while (sent < total && near.bufferedBytes < 1_000_000) {
      seed = (seed * 1103515245 + 12345) & 0x7fffffff;
      const size = seed % 3 === 0 ? 1 + (seed % 200) : 1 + (seed % 150_000);
      const chunk = new Uint8Array(size);
      for (let i = 0; i < size; i++) chunk[i] = ((sent + i) * 31) & 0xff;
      near.send([chunk.subarray(0, size >> 1), chunk.subarray(size >> 1)]);
      sent += size;
    }
  };
  client.onDrain = sendMore;
  sendMore();
  await server.waitUntil(() => server.bytes >= total);
  let at = 0;
  for (const piece of server.pieces) {
    for (let i = 0; i < piece.length; i++) {
      if (piece[i] !== ((at + i) * 31) % 256) assert.fail(`byte ${at + i} of ${server.bytes} is wrong`);
    }
    at += piece.length;
  }
  near.destroy();
  await server.waitUntil(() => server.closed);
});

test("the memory of recycled messages is reused, but never while a message is in use", async () => {
  const { client, server } = await pair();
  const near = client.connection as Connection;
  const far = server.connection as Connection;
  const buffers = new Set<ArrayBufferLike>();
  const messages = 600;
  let number = 0;
  let seed = 11;
  let bytes = 0;
  const sendNext = (): void => {
    seed = (seed * 1103515245 + 12345) & 0x7fffffff;
    bytes = number % 100 === 99 ? 700_000 : 1 + (seed % 120_000);
    near.send([new Uint8Array(bytes).fill(number % 251)]);
  };
  /**
   * Messages still in use: the one being received, the previous one, and any that were retained.
   */
  let latest: { readonly pieces: Uint8Array[]; readonly value: number } = { pieces: [], value: 0 };
  let before = latest;
  const kept: (typeof latest)[] = [];
  const isWhole = ({ pieces, value }: typeof latest): boolean =>
    pieces.every((piece) => piece.every((byte) => byte === value));
  await new Promise<void>((resolve, reject) => {
    server.onBytes = (piece) => {
      latest.pieces.push(piece);
      buffers.add(piece.buffer);
      bytes -= piece.length;
      if (bytes > 0) return;
      const isKept = number % 50 === 7;
      if (isKept) kept.push(before);
      far.recycle?.(!isKept);
      if (!isWhole(latest)) {
        near.destroy();
        reject(new Error(`message ${number} was overwritten`));
        return;
      }
      if (++number === messages) resolve();
      before = latest;
      latest = { pieces: [], value: number % 251 };
      sendNext();
    };
    sendNext();
  });
  near.destroy();
  await server.waitUntil(() => server.closed);
  assert.equal(kept.length, messages / 50);
  assert.ok(kept.every(isWhole), "kept messages are never overwritten");
  assert.ok(buffers.size < messages / 6, `${buffers.size} buffers for ${messages} messages`);
});

test("a socket that recycles large messages receives each of them in one buffer", async () => {
  const { client, server } = await pair();
  const message = new Uint8Array(500_000);
  for (let count = 1; count <= 3; count++) {
    server.pieces.length = 0;
    server.onBytes = () => {
      if (server.bytes === count * message.length) server.connection?.recycle?.(true);
    };
    client.connection?.send([message]);
    await server.waitUntil(() => server.bytes === count * message.length);
  }
  assert.equal(new Set(server.pieces.map(({ buffer }) => buffer)).size, 1);
  client.connection?.destroy();
  await server.waitUntil(() => server.closed);
});

test("responses of several megabytes are received in the same two buffers", async () => {
  const { client, server } = await pair();
  const message = new Uint8Array(4_000_000);
  for (let count = 1; count <= 6; count++) {
    if (count === 2) client.pieces.length = 0;
    client.onBytes = () => {
      if (client.bytes === count * message.length) client.connection?.recycle?.(true);
    };
    server.connection?.send([message]);
    await client.waitUntil(() => client.bytes === count * message.length);
  }
  client.connection?.destroy();
  await server.waitUntil(() => server.closed);
  assert.equal(new Set(client.pieces.map(({ buffer }) => buffer)).size, 2);
});

test("a large message that its receiver has made room for arrives whole in that memory", async () => {
  const { client, server } = await pair();
  const messages = [3_000_000, 10, 700_000, 1_500_000].map((bytes) => randomBytes(bytes));
  const reader = new FrameReader(3_000_000);
  const frames: Uint8Array[] = [];
  const rooms = new Set<ArrayBufferLike>();
  client.onBytes = (piece) => {
    reader.push(piece);
    for (let frame = reader.next(); frame !== null; frame = reader.next()) frames.push(frame);
    const { bufferedBytes, unfinishedBytes } = reader;
    const room = client.connection?.makeRoom?.(bufferedBytes, unfinishedBytes - bufferedBytes);
    if (!room) return;
    rooms.add(room.buffer);
    reader.moveTo(room);
  };
  server.connection?.send(
    messages.flatMap((each) => [Buffer.from(each.length.toString(16).padStart(8, "0"), "hex"), each]),
  );
  await client.waitUntil(() => client.bytes === messages.reduce((sum, { length }) => sum + 4 + length, 0));
  client.connection?.destroy();
  await server.waitUntil(() => server.closed);
  assert.ok(messages.every((each, at) => each.equals(frames[at])));
  assert.ok(frames.every(({ buffer, length }) => length < 100 || rooms.has(buffer)));
});

test("large messages arrive in the receiver's own memory if they fit, and nothing else does", async () => {
  const { client, server } = await pair();
  const sizes = [1_000_000, 10, 2_000_001, 900_000, 2_000_000, 100_000, 1_500_000, 20];
  const messages = sizes.map((bytes) => randomBytes(bytes));
  const reader = new FrameReader(3_000_000);
  const memory = new Uint8Array(2_000_000);
  const lent: Buffer[] = [];
  const frames: Uint8Array[] = [];
  client.onBytes = (piece) => {
    reader.push(piece);
    for (let frame = reader.next(); frame !== null; frame = reader.next()) {
      const isLent = frame.buffer === memory.buffer;
      const kept = isLent ? Buffer.from(frame) : frame;
      if (isLent) lent.push(kept as Buffer);
      if (isLent) memory.fill(0);
      frames.push(kept);
    }
    const { bufferedBytes, unfinishedBytes } = reader;
    const room = client.connection?.makeRoom?.(bufferedBytes, unfinishedBytes - bufferedBytes, memory);
    if (room) reader.moveTo(room);
  };
  server.connection?.send(
    messages.flatMap((each) => [Buffer.from(each.length.toString(16).padStart(8, "0"), "hex"), each]),
  );
  await client.waitUntil(() => frames.length === messages.length);
  client.connection?.destroy();
  await server.waitUntil(() => server.closed);
  assert.ok(messages.every((each, at) => each.equals(frames[at])));
  assert.deepEqual(
    lent.map(({ length }) => length),
    [1_000_000, 900_000, 2_000_000, 1_500_000],
  );
  assert.ok(memory.every((byte) => byte === 0));
});

test("connecting to a closed port fails with an error code, whether by address or by host name", async () => {
  const testListener = new TestListener();
  const port = await testListener.port;
  testListener.listener.close();
  const client = new TestEnd();
  network.connect("127.0.0.1", port, client);
  assert.equal(client.closed, false, "not within the call");
  await client.waitUntil(() => client.closed);
  assert.equal(client.error?.code, "ECONNREFUSED");
  assert.equal(client.opened, false);
  const localhost = new TestEnd();
  network.connect("localhost", port, localhost);
  await localhost.waitUntil(() => localhost.closed);
  assert.equal(localhost.error?.code, "ECONNREFUSED", "also for a name with several addresses");
});

test("data sent while connecting to a host name arrives once the connection opens", async () => {
  const testListener = new TestListener("localhost");
  const client = new TestEnd();
  const accepted = testListener.next();
  const connection = network.connect("localhost", await testListener.port, client);
  connection.send([Buffer.from("before it is open")]);
  const server = await accepted;
  await server.waitUntil(() => server.bytes === 17);
  (server.connection as Connection).send([Buffer.alloc(100_000, 1)]);
  await client.waitUntil(() => client.bytes === 100_000);
  connection.destroy();
  await server.waitUntil(() => server.closed);
  testListener.listener.close();
});

test("listening on a port that is in use fails", async () => {
  const testListener = new TestListener();
  const port = await testListener.port;
  await assert.rejects(new TestListener("127.0.0.1", port).port, { code: "EADDRINUSE" });
  testListener.listener.close();
});

test("`end` sends pending data and then closes the connection cleanly", async () => {
  const { client, server } = await pair();
  const far = server.connection as Connection;
  far.send([Buffer.alloc(3_000_000, 7)]);
  far.end();
  far.send([Buffer.from("too late")]);
  await client.waitUntil(() => client.closed);
  assert.equal(client.error, null);
  assert.equal(client.bytes, 3_000_000);
  await server.waitUntil(() => server.closed);
  assert.equal(server.error, null);
});

test("`destroy` closes the connection immediately and later notifies each side once", async () => {
  const { client, server } = await pair();
  const near = client.connection as Connection;
  near.send([Buffer.from("never leaves")]);
  near.destroy();
  near.destroy();
  assert.equal(client.closed, false, "not within the call");
  assert.equal(near.bufferedBytes, 0);
  await client.waitUntil(() => client.closed);
  await server.waitUntil(() => server.closed);
  assert.equal(client.error, null);
  assert.equal(server.bytes, 0);
  near.send([Buffer.from("into nothing")]);
  near.end();
});

test("ending a connection before it opens closes it once, without an error", async () => {
  const testListener = new TestListener();
  const client = new TestEnd();
  const connection = network.connect("127.0.0.1", await testListener.port, client);
  connection.end();
  await client.waitUntil(() => client.closed);
  assert.equal(client.opened, false);
  assert.equal(client.error, null);
  testListener.listener.close();
});

test("a reset connection reports its error code", async () => {
  const testListener = new TestListener();
  const accepted = testListener.next();
  const raw: Socket = createConnection({ host: "127.0.0.1", port: await testListener.port });
  const server = await accepted;
  raw.resetAndDestroy();
  await server.waitUntil(() => server.closed);
  assert.equal(server.error?.code, "ECONNRESET");
  testListener.listener.close();
});

test("a paused connection receives nothing until it is resumed", async () => {
  const testListener = new TestListener();
  testListener.onEnd = (end) => end.connection?.pause();
  const client = new TestEnd();
  const accepted = testListener.next();
  const near = network.connect("127.0.0.1", await testListener.port, client);
  near.send([Buffer.alloc(200_000, 3)]);
  const server = await accepted;
  // Use another connection to make sure that the event loop has polled the paused one too.
  testListener.onEnd = null;
  const other = new TestEnd();
  const next = testListener.next();
  const second = network.connect("127.0.0.1", await testListener.port, other);
  second.send([Buffer.from("x")]);
  const third = await next;
  await third.waitUntil(() => third.bytes === 1);
  assert.equal(server.bytes, 0);
  server.onBytes = () => server.connection?.pause();
  server.connection?.resume();
  await server.waitUntil(() => server.bytes > 0);
  const first = server.bytes;
  assert.ok(first <= 65536);
  server.onBytes = null;
  server.connection?.resume();
  await server.waitUntil(() => server.bytes === 200_000);
  for (const each of [near, second]) each.destroy();
  await Promise.all([server.waitUntil(() => server.closed), third.waitUntil(() => third.closed)]);
  testListener.listener.close();
});

test("data queued for a slow reader counts as unsent until onDrain is called", async () => {
  const { client, server } = await pair();
  const near = client.connection as Connection;
  server.connection?.pause();
  for (let i = 0; i < 64; i++) near.send([Buffer.alloc(1_000_000)]);
  assert.equal(near.bufferedBytes, 64_000_000);
  await new Promise<void>((resolve) => loop.atTurnEnd({ onTurnEnd: resolve }));
  assert.ok(near.bufferedBytes > 1_000_000);
  assert.equal(client.drained, 0);
  server.connection?.resume();
  await client.waitUntil(() => client.drained > 0);
  assert.equal(near.bufferedBytes, 0);
  await server.waitUntil(() => server.bytes === 64_000_000);
  near.destroy();
  await server.waitUntil(() => server.closed);
});

test("data stays in order if the kernel takes only part of it, and each large send is followed by onDrain", async () => {
  const { client, server } = await pair();
  const near = client.connection as Connection;
  const sent: Buffer[] = [];
  const sendInOwnTurn = (bytes: number): Promise<void> => {
    const chunks = [0, 1].map((half) => Buffer.alloc(bytes / 2, sent.length + half));
    sent.push(...chunks);
    near.send(chunks);
    return new Promise((resolve) => loop.atTurnEnd({ onTurnEnd: resolve }));
  };
  await sendInOwnTurn(300_000);
  await client.waitUntil(() => client.drained === 1);
  await sendInOwnTurn(12_000_000);
  while (near.bufferedBytes > 0 && sent.length < 200) await sendInOwnTurn(10);
  await client.waitUntil(() => client.drained === 2);
  near.end();
  await server.waitUntil(() => server.closed);
  assert.ok(server.received.equals(Buffer.concat(sent)));
});

test("a closed listener accepts no more connections, but existing connections stay open", async () => {
  const { client, server, testListener } = await pair();
  const late = new TestEnd();
  network.connect("127.0.0.1", await testListener.port, late);
  await late.waitUntil(() => late.closed);
  assert.equal(late.error?.code, "ECONNREFUSED");
  client.connection?.send([Buffer.from("still here")]);
  await server.waitUntil(() => server.bytes === 10);
  client.connection?.destroy();
  await server.waitUntil(() => server.closed);
});

test("IPv4 addresses are reported in their plain form, even by a dual-stack listener", async () => {
  const testListener = new TestListener("");
  const accepted = testListener.next();
  const client = new TestEnd();
  const connection = network.connect("127.0.0.1", await testListener.port, client);
  assert.equal((await accepted).connection?.remoteAddress, "127.0.0.1");
  connection.destroy();
  await client.waitUntil(() => client.closed);
  testListener.listener.close();
});

test("a response arrives even if the server closes right after sending it", async () => {
  const server = createServer((socket) => socket.end("bye"));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const client = new TestEnd();
  network.connect("127.0.0.1", (server.address() as { port: number }).port, client);
  await client.waitUntil(() => client.closed);
  assert.equal(client.received.toString(), "bye");
  assert.equal(client.error, null);
  server.close();
});

test("network settings follow the configuration and default to a long backlog", () => {
  const properties = {
    "process.roles": "broker",
    "node.id": "1",
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.voters": "2@127.0.0.1:9093",
  };
  assert.deepEqual(networkSettings(nodeConfigOf(properties)), {
    connectTimeoutMs: 10_000,
    backlog: 1024,
    tlsBytes: 2 ** 27,
  });
  const set = { "socket.connection.setup.timeout.ms": "2000", "socket.listen.backlog.size": "50" };
  const settings = networkSettings(nodeConfigOf({ ...properties, ...set }));
  assert.deepEqual(settings, { connectTimeoutMs: 2000, backlog: 50, tlsBytes: 2 ** 27 });
});
