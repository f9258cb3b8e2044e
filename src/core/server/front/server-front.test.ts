import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../protocol/apis.ts";
import { asHandler, FrontBench, Keeper } from "./front.test.support.ts";

test("connections above the per-address limit are closed immediately", () => {
  const front = new FrontBench({ "max.connections.per.ip": "2", "max.connections.per.ip.overrides": "10.0.0.7:3" });
  const clients = [1, 2, 3].map(() => front.connect());
  assert.deepEqual(
    clients.map(({ isClosed }) => isClosed),
    [false, false, true],
  );
  assert.equal(front.connect("broker", "10.0.0.8").isClosed, false);
  assert.equal(front.connect("broker", "::ffff:10.0.0.9").isClosed, true, "the same address");
  const favoured = [1, 2, 3, 4].map(() => front.connect("broker", "10.0.0.7"));
  assert.equal(favoured.filter(({ isClosed }) => isClosed).length, 1);
  clients[0].close();
  assert.equal(front.connect().isClosed, false, "a closed connection makes room");
  assert.equal(front.front.metrics.connectionsRefused, 3);
});

test("a host name in the limits by address stands for its addresses, even while the name server is down", () => {
  const front = new FrontBench({ "max.connections.per.ip": "0", "max.connections.per.ip.overrides": "app:9" });
  const lookups: ((addresses: string[]) => void)[] = [];
  Object.assign(front.ports, { resolveHost: (_: string, done: (typeof lookups)[0]) => lookups.push(done) });
  const admitted = () =>
    ["10.0.0.7", "0:0:0:0:0:0:0:1", "10.0.0.8"].map((each) => !front.connect("broker", each).isClosed);
  assert.equal(front.connect("broker", "10.0.0.7").isClosed, false);
  lookups[0](["10.0.0.7", "::1"]);
  front.testPorts.advance(60_000);
  assert.deepEqual(admitted(), [true, true, false]);
  lookups[1]([]);
  assert.deepEqual(admitted(), [true, true, false]);
});

test("a client at a broker's address cannot use the connections that are reserved for nodes", () => {
  const front = new FrontBench({ "max.connections": "0" });
  Object.assign(front.ports, { resolveHost: (_: string, done: (found: string[]) => void) => done(["10.0.0.9"]) });
  for (const id of [2, 3]) front.cluster.join(id);
  const client = front.connect();
  client.send(Apis.ApiVersions, 0, {});
  assert.deepEqual([client.isClosed, client.nextFrame()], [true, null]);
});

test("connection limits can be changed while the broker runs", () => {
  const front = new FrontBench();
  assert.equal(front.connect().isClosed, false);
  front.cluster.setConfig(4, "", "max.connections.per.ip", "1");
  assert.equal(front.connect().isClosed, true);
  front.cluster.setConfig(4, "", "max.connections.per.ip", "2");
  assert.equal(front.connect().isClosed, false);
});

test("connections above max.connections are queued until other clients disconnect", () => {
  const keeper = new Keeper(Apis.Heartbeat);
  const front = new FrontBench({ "max.connections": "1" }, [asHandler(keeper)]);
  const [first, second, third] = [1, 2, 3].map(() => front.connect());
  for (const client of [third, second, first]) {
    client.send(Apis.Heartbeat, 4, { groupId: "g", generationId: 1, memberId: "m" });
  }
  assert.equal(keeper.requests.length, 1);
  assert.deepEqual([second.isClosed, third.isClosed], [false, false]);
  first.close();
  assert.equal(keeper.requests.length, 2);
  assert.equal(keeper.requests[1].connection.id, 1);
  front.cluster.setConfig(4, "", "max.connections", "2");
  front.testPorts.advance(10_000);
  assert.equal(keeper.requests.length, 3);
  assert.equal(front.front.metrics.connectionsRefused, 0);
});

test("connections above max.connection.creation.rate wait, but not those of the controller's listener", () => {
  const front = new FrontBench({ "quota.window.num": "2" });
  front.cluster.setConfig(4, "", "max.connection.creation.rate", "5");
  const clients = Array.from({ length: 30 }, () => front.connect());
  const served = () => clients.filter(({ socket }) => !socket.isPaused).length;
  assert.equal(served(), 5);
  assert.equal(front.connect("controller").socket.isPaused, false);
  front.testPorts.advance(3000);
  assert.ok(served() >= 15 && served() <= 20, `${served()} connections are served`);
  front.testPorts.advance(4000);
  assert.equal(served(), 30);
});

test("a listener's own limits hold back only its connections", () => {
  for (const limit of ["max.connections", "max.connection.creation.rate"]) {
    const front = new FrontBench({ [`listener.name.controller.${limit}`]: "1", "quota.window.num": "2" });
    const clients = [front.connect("controller"), front.connect("controller"), front.connect(), front.connect()];
    const paused = () => clients.map(({ socket }) => socket.isPaused);
    assert.deepEqual(paused(), [false, true, false, false], limit);
    clients[0].close();
    front.testPorts.advance(2100);
    assert.equal(paused()[1], false, limit);
  }
});

test("max.connections does not apply to the controller's listener", () => {
  const keeper = new Keeper(Apis.Heartbeat);
  const front = new FrontBench({ "max.connections": "1" }, [asHandler(keeper)]);
  front.connect();
  assert.equal(front.connect().socket.isPaused, true);
  assert.equal(front.connect("controller").socket.isPaused, false);
});

test("an idle connection is closed unless it has a pending request", () => {
  const keeper = new Keeper(Apis.Heartbeat);
  const front = new FrontBench({ "connections.max.idle.ms": "60000" }, [asHandler(keeper)]);
  const idle = front.connect();
  const waiting = front.connect();
  waiting.send(Apis.Heartbeat, 4, { groupId: "g", generationId: 1, memberId: "m" });
  front.testPorts.advance(50_000);
  assert.equal(idle.isClosed, false);
  front.testPorts.advance(20_000);
  assert.deepEqual([idle.isClosed, waiting.isClosed], [true, false]);
  assert.equal(front.front.metrics.connectionsIdleClosed, 1);
});

test("a broker stall does not count as idle time", () => {
  const front = new FrontBench({ "connections.max.idle.ms": "60000" });
  const client = front.connect();
  front.testPorts.advance(50_000);
  front.stalledMs = 15_000;
  front.testPorts.advance(20_000);
  assert.equal(client.isClosed, false);
  front.testPorts.advance(10_000);
  assert.equal(client.isClosed, true);
});

test("requests that arrive while the node starts are processed once startup is complete", () => {
  const keeper = new Keeper(Apis.Heartbeat);
  const front = new FrontBench({}, [asHandler(keeper)], false);
  const client = front.connect();
  assert.equal(client.socket.isPaused, true);
  client.send(Apis.Heartbeat, 4, { groupId: "g", generationId: 1, memberId: "m" });
  assert.equal(keeper.requests.length, 0);
  front.front.serve("broker");
  assert.equal(keeper.requests.length, 1);
  assert.equal(client.socket.isPaused, false);
});

test("a node that starts slowly refuses connections until startup is complete", () => {
  const front = new FrontBench({}, [asHandler(new Keeper(Apis.Heartbeat))], false);
  const early = front.connect();
  front.testPorts.advance(10_000);
  assert.equal(early.isClosed, true);
  assert.equal(front.isListening("broker"), false);
  front.front.serve("broker");
  assert.equal(front.connect().socket.isPaused, false);
});

test("metrics record request counts, response counts and latency", () => {
  const keeper = new Keeper(Apis.Heartbeat);
  const front = new FrontBench({}, [asHandler(keeper)]);
  const client = front.connect();
  client.send(Apis.Heartbeat, 4, { groupId: "g", generationId: 1, memberId: "m" });
  const { metrics } = front.front;
  assert.deepEqual([metrics.requests[12], metrics.responses[12], metrics.requestsInFlight], [1, 0, 1]);
  front.testPorts.advance(25);
  keeper.requests[0].respond({});
  const bytes = client.socket.sent.reduce((sum, { length }) => sum + length, 0);
  assert.deepEqual(
    [metrics.responses[12], metrics.requestMs[12], metrics.requestsInFlight, metrics.bytesOut],
    [1, 25, 0, bytes],
  );
  assert.equal(metrics.connections, 1);
});

test("closing a ServerFront closes its connections and stops listening", () => {
  const front = new FrontBench();
  const client = front.connect();
  front.front.close();
  assert.equal(client.isClosed, true);
  assert.equal(front.network.listeners.size, 0);
});

test("the log names the protocol if a client sends TLS or HTTP", () => {
  const front = new FrontBench();
  const hello = [0x16, 0x03, 0x01, 0x02, 0x00, 0x01, 0x00, 0x01, 0xfc, 0x03, 0x03];
  const get = [...new TextEncoder().encode("GET / HTTP/1.1\r\n\r\n")];
  for (const [bytes, reason] of [
    [hello, /TLS/],
    [get, /HTTP/],
  ] as const) {
    const client = front.connect();
    client.sendRaw(Uint8Array.from(bytes));
    assert.equal(client.isClosed, true);
    assert.match(String(front.testPorts.logger.lines.at(-1)?.fields.reason), reason);
    // Advance the clock, because such warnings are rate-limited.
    front.testPorts.advance(600_000);
  }
});
