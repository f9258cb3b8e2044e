import assert from "node:assert/strict";
import { test } from "node:test";
import { concatBytes } from "../../base/bytes.ts";
import { PeerLink } from "../../client/peer-link.ts";
import { ListenerValues } from "../../config/listener-values.ts";
import { PLAIN } from "../../config/security/mechanisms/passwords.ts";
import type { Connection, ConnectionHandler, Network } from "../../ports/index.ts";
import { Apis } from "../../protocol/apis.ts";
import { FrontBench, type TestClient } from "../../server/front/front.test.support.ts";
import { LoginNetwork } from "./login-network.ts";

const JAAS = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const PROPERTIES = {
  listeners: "SASL_PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
  "listener.security.protocol.map": "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
  "inter.broker.listener.name": "SASL_PLAINTEXT",
  "sasl.mechanism.inter.broker.protocol": "PLAIN",
  "sasl.enabled.mechanisms": "PLAIN",
  "listener.name.sasl_plaintext.plain.sasl.jaas.config": `${JAAS} username="b" password="c" user_b="c";`,
};

/** Connects to the broker of a `FrontBench`. Responses arrive in chunks of a few bytes. */
class BenchNetwork implements Network {
  readonly clients: TestClient[] = [];
  private readonly bench: FrontBench;

  constructor(bench: FrontBench) {
    this.bench = bench;
  }

  listen(): never {
    throw new Error("not used");
  }

  connect(_host: string, _port: number, handler: ConnectionHandler): Connection {
    const client = this.bench.connect();
    this.clients.push(client);
    const { socket } = client;
    const { loop } = this.bench.testPorts;
    const connection: Connection = {
      remoteAddress: "",
      remotePort: 0,
      localAddress: "",
      localPort: 0,
      bufferedBytes: 0,
      pause() {},
      resume() {},
      end() {},
      destroy: () => loop.atTurnEnd({ onTurnEnd: () => handler.onClose(null) }),
      send(chunks) {
        client.sendRaw(concatBytes(chunks));
        deliver();
      },
    };
    const deliver = (): void =>
      loop.atTurnEnd({
        onTurnEnd() {
          const bytes = concatBytes(socket.sent.splice(0));
          for (let at = 0; at < bytes.length; at += 5) handler.onData(bytes.slice(at, at + 5));
          if (socket.isClosed) handler.onClose(null);
        },
      });
    loop.atTurnEnd({ onTurnEnd: () => handler.onOpen() });
    return connection;
  }
}

function linkOf(bench: FrontBench, network: BenchNetwork, password: string): PeerLink {
  const options = new Map(Object.entries({ username: "b", password }));
  const login = { mechanism: PLAIN, options, values: new ListenerValues({ properties: new Map() }, "") };
  const ports = { ...bench.testPorts, network: new LoginNetwork(network, bench.testPorts, { tls: null, login }) };
  return new PeerLink(ports, { host: "", port: 9092, clientId: "tester", requestTimeoutMs: 60_000 });
}

function fetchClusterId(bench: FrontBench, link: PeerLink): string | null {
  let found: string | null = "no response";
  const body = { topics: [], allowAutoTopicCreation: false };
  link.call(Apis.Metadata, 12, body, {
    onResponse: ({ clusterId }) => {
      found = clusterId;
    },
    onNoResponse: (why) => {
      found = why;
    },
  });
  bench.testPorts.settle();
  return found;
}

test("a connection authenticates before its first request", () => {
  const bench = new FrontBench(PROPERTIES);
  assert.equal(fetchClusterId(bench, linkOf(bench, new BenchNetwork(bench), "c")), "cluster");
});

test("a connection is closed if the password is wrong", () => {
  const bench = new FrontBench(PROPERTIES);
  const link = linkOf(bench, new BenchNetwork(bench), "wrong");
  fetchClusterId(bench, link);
  bench.testPorts.advance(200);
  assert.equal(link.isOpen, false);
});

test("a client reauthenticates on the same connection before its session expires", () => {
  const bench = new FrontBench({ ...PROPERTIES, "connections.max.reauth.ms": "5000" });
  const network = new BenchNetwork(bench);
  const link = linkOf(bench, network, "c");
  for (let i = 0; i < 5; i++) {
    assert.equal(fetchClusterId(bench, link), "cluster");
    bench.testPorts.advance(2200);
  }
  assert.equal(network.clients.length, 1);
});
