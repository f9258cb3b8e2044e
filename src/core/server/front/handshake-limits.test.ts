import assert from "node:assert/strict";
import { test } from "node:test";
import type { ListenHandler } from "../../ports/index.ts";
import { FrontBench } from "./front.test.support.ts";

/** Starts a TLS handshake on `port`, which defaults to the client listener's port. */
function startHandshake(bench: FrontBench, remoteAddress = "10.0.0.9", port = 9092) {
  const listener = bench.network.listeners.get(port) as ListenHandler;
  const handshake = {
    remoteAddress,
    isAborted: false,
    abort() {
      handshake.isAborted = true;
      handshake.end();
    },
    end: (): void => listener.onHandshakeEnded?.(handshake),
  };
  listener.onHandshakeStarted?.(handshake);
  return handshake;
}

test("unfinished TLS handshakes count towards max.connections.per.ip", () => {
  const bench = new FrontBench({ "max.connections.per.ip": "2" });
  bench.connect();
  const first = startHandshake(bench);
  assert.equal(first.isAborted, false);
  assert.equal(startHandshake(bench, "::ffff:10.0.0.9").isAborted, true);
  assert.equal(bench.connect().isClosed, true);
  assert.equal(startHandshake(bench, "10.0.0.8").isAborted, false);
  first.end();
  assert.equal(bench.connect().isClosed, false, "the connection takes the place of its handshake");
  assert.equal(startHandshake(bench).isAborted, true);
  assert.equal(bench.front.metrics.connectionsRefused, 3);
});

test("unfinished TLS handshakes count towards max.connections", () => {
  const bench = new FrontBench({ "max.connections": "1" });
  const handshake = startHandshake(bench);
  const client = bench.connect();
  assert.equal(client.socket.isPaused, true);
  handshake.end();
  assert.equal(client.socket.isPaused, false);
});

test("above max.connections, handshakes are limited on all listeners except the controller's", () => {
  const bench = new FrontBench({ "max.connections": "1" });
  const handshakes = Array.from({ length: 1005 }, () => startHandshake(bench));
  assert.equal(handshakes.filter(({ isAborted }) => isAborted).length, 5);
  assert.equal(startHandshake(bench, "10.0.0.2", 9093).isAborted, false);
});
