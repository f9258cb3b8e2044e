import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeConfigOf } from "../../core/config/node-config-from.ts";
import type { Connection, ConnectionHandler, ListenHandler, NetworkError } from "../../core/ports/index.ts";
import { Machine } from "../kernel/machine.ts";
import type { SimProcess } from "../kernel/process.ts";
import { Simulation } from "../kernel/simulation.ts";
import { SimNetwork } from "./sim-network.ts";
import { TlsNetwork } from "./tls-network.ts";

class RecordingHandler implements ConnectionHandler, ListenHandler {
  readonly received: number[] = [];
  readonly pieces: number[] = [];
  opened = false;
  closed = false;
  error: NetworkError | null = null;
  accepted: Connection | null = null;
  onListening(): void {}
  onListenError(): void {}
  onAccept(connection: Connection): ConnectionHandler {
    this.accepted = connection;
    return this;
  }
  onOpen(): void {
    this.opened = true;
  }
  onData(bytes: Uint8Array): void {
    this.received.push(...bytes);
    this.pieces.push(bytes.length);
  }
  onDrain(): void {}
  onClose(error: NetworkError | null): void {
    this.closed = true;
    this.error = error;
  }
}

function createWorld(seed: number) {
  const simulation = new Simulation(seed);
  const network = new SimNetwork(simulation, {
    latencyMinUs: 100,
    latencySpreadUs: 5000,
    splitOneOf: 2,
    spikeOneOf: 5,
    spikeUs: 50_000,
  });
  const a = new Machine("a", "10.0.0.1", 0, 1, 0);
  const b = new Machine("b", "10.0.0.2", 1, 1, 0);
  network.addMachine(a);
  network.addMachine(b);
  const serverProcess = simulation.startProcess(a, "server");
  const clientProcess = simulation.startProcess(b, "client");
  const server = new RecordingHandler();
  const client = new RecordingHandler();
  simulation.runAs(serverProcess, () => network.portFor(serverProcess).listen("10.0.0.1", 9092, server));
  simulation.runUntil(10_000);
  let connection: Connection | null = null;
  const connect = (process: SimProcess = clientProcess) => {
    simulation.runAs(process, () => {
      connection = network.portFor(process).connect("10.0.0.1", 9092, client);
    });
    return connection as unknown as Connection;
  };
  const after = (ms: number) => simulation.runUntil(simulation.nowUs + ms * 1000);
  return { simulation, network, a, b, server, client, serverProcess, clientProcess, connect, after };
}

test("bytes arrive in order, but with different chunk boundaries", () => {
  const { simulation, server, client, clientProcess, connect, after } = createWorld(3);
  const connection = connect();
  after(500);
  assert.ok(client.opened && server.accepted !== null);
  const sent: number[] = [];
  for (let i = 0; i < 50; i++) {
    simulation.runAs(clientProcess, () => connection.send([Uint8Array.of(i, i), Uint8Array.of(i)]));
    sent.push(i, i, i);
  }
  after(1000);
  assert.deepEqual(server.received, sent);
  assert.ok(server.pieces.length > 50);
});

test("a connection attempt is refused by a closed port but times out on a powered-off machine", () => {
  const { simulation, a, client, serverProcess, connect, after } = createWorld(4);
  simulation.killProcess(serverProcess, false);
  connect();
  after(100);
  assert.equal(client.error?.code, "ECONNREFUSED");
  a.powered = false;
  client.error = null;
  client.closed = false;
  connect();
  after(5000);
  assert.equal(client.closed, false);
  after(15_000);
  assert.equal((client.error as NetworkError | null)?.code, "ETIMEDOUT");
});

test("a one-way network partition delays data until the link is restored", () => {
  const { simulation, network, a, b, server, client, serverProcess, clientProcess, connect, after } = createWorld(5);
  const connection = connect();
  after(500);
  network.cut(b, a);
  simulation.runAs(clientProcess, () => connection.send([Uint8Array.of(1)]));
  simulation.runAs(serverProcess, () => server.accepted?.send([Uint8Array.of(2)]));
  after(3000);
  assert.deepEqual(server.received, []);
  assert.deepEqual(client.received, [2]);
  network.restore(b, a);
  after(2000);
  assert.deepEqual(server.received, [1]);
});

test("a process crash closes connections, whereas a power loss leaves them half-open", () => {
  for (const powerLost of [false, true]) {
    const { simulation, network, a, client, clientProcess, serverProcess, connect, after } = createWorld(6);
    const connection = connect();
    after(500);
    a.powered = !powerLost;
    simulation.killProcess(serverProcess, powerLost);
    after(1000);
    assert.deepEqual([client.closed, client.error], [!powerLost, null]);
    if (!powerLost) continue;
    simulation.runAs(clientProcess, () => connection.send([Uint8Array.of(1)]));
    after(1000);
    assert.equal(client.closed, false);
    a.powered = true;
    network.onPoweredUp(a);
    after(2000);
    assert.equal(client.error?.code, "ECONNRESET");
  }
});

test("a firewall that drops holds back only its own port and direction", () => {
  const { simulation, network, a, b, server, clientProcess, connect, after } = createWorld(7);
  network.block({ from: a, to: b, action: "drop" });
  network.block({ from: b, to: a, port: 9093, action: "drop" });
  const connection = connect();
  simulation.runAs(clientProcess, () => connection.send([Uint8Array.of(1)]));
  after(500);
  const lift = network.block({ from: b, to: a, port: 9092, action: "drop" });
  simulation.runAs(clientProcess, () => connection.send([Uint8Array.of(2)]));
  after(3000);
  assert.deepEqual(server.received, [1]);
  lift();
  after(2000);
  assert.deepEqual(server.received, [1, 2]);
});

test("a firewall that resets looks like a dead process, and the server notices only afterwards", () => {
  const { simulation, network, a, b, server, client, clientProcess, connect, after } = createWorld(8);
  const connection = connect();
  after(500);
  network.block({ from: b, to: a, action: "reset" });
  simulation.runAs(clientProcess, () => connection.send([Uint8Array.of(1)]));
  after(500);
  assert.equal(client.error?.code, "ECONNRESET");
  connect();
  after(500);
  assert.deepEqual([client.error?.code, server.closed], ["ECONNREFUSED", false]);
  network.restoreAll();
  after(2000);
  assert.deepEqual([server.received, server.error?.code], [[], "ECONNRESET"]);
});

test("bytes arrive only if both ends use TLS, or neither", () => {
  for (const serverTls of [undefined, "INTERNAL"]) {
    for (const clientTls of [undefined, "INTERNAL"]) {
      const { network, server, client, serverProcess, clientProcess, after } = createWorld(9);
      network.portFor(serverProcess).listen("a", 9094, server, serverTls);
      network
        .portFor(clientProcess)
        .connect("a", 9094, client, clientTls)
        .send([Uint8Array.of(1)]);
      after(500);
      assert.deepEqual([server.received, client.closed], serverTls === clientTls ? [[1], false] : [[], true]);
    }
  }
});

test("a node cannot use a TLS context that its config does not give it", () => {
  const { network, client, clientProcess } = createWorld(10);
  const config = nodeConfigOf({
    "process.roles": "controller",
    "node.id": "1",
    "controller.quorum.voters": "1@b:9093",
    listeners: "CONTROLLER://b:9093",
    "controller.listener.names": "CONTROLLER",
    "inter.broker.listener.name": "INTERNAL",
    "listener.security.protocol.map": "CONTROLLER:SSL,INTERNAL:SSL,EXTERNAL:SSL",
  });
  const port = new TlsNetwork(network.portFor(clientProcess), config);
  port.connect("a", 9094, client, "INTERNAL");
  assert.throws(() => port.connect("a", 9092, client, "EXTERNAL"), /no TLS settings for EXTERNAL/);
  assert.throws(() => port.listen("b", 9094, client, "INTERNAL"), /no TLS settings for INTERNAL/);
});
