import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeAddress } from "../ports/index.ts";
import { type Connection, type ConnectionHandler, NetworkError, type Ports } from "../ports/index.ts";
import { Apis } from "../protocol/apis.ts";
import { encodeResponse } from "../protocol/frames.ts";
import { TestPorts } from "../storage/testing/ports.ts";
import { ControllerLink } from "./controller-link.ts";

const DEAD: NodeAddress = { nodeId: 1, host: "h1", port: 9093 };

/**
 * A test fixture with a link and a manual clock. The test accepts or refuses the link's
 * connections.
 */
class Bench {
  readonly ports = new TestPorts();
  readonly attempts: { host: string; atMs: number }[] = [];
  readonly location: { leaderEndpoint: NodeAddress | null; epoch: number } = { leaderEndpoint: DEAD, epoch: 1 };
  readonly link: ControllerLink;
  refuses = true;
  /** Handler of the latest connection. */
  handler: ConnectionHandler | null = null;

  constructor(patienceMs = 0) {
    const { ports } = this;
    const network = {
      connect: (host: string, _port: number, handler: ConnectionHandler) => {
        this.attempts.push({ host, atMs: ports.clock.monotonicMs() });
        this.handler = handler;
        if (this.refuses) {
          const error = new NetworkError("ECONNREFUSED", "refused");
          ports.timers.schedule(0, { onTimer: () => handler.onClose(error) });
        }
        return { send: () => {}, destroy: () => {}, end: () => {} } as unknown as Connection;
      },
    };
    this.link = new ControllerLink(Object.assign(ports, { network }) as Ports, this.location, "test", patienceMs);
  }

  call(timeoutMs: number): string[] {
    const outcome: string[] = [];
    const handler = { onResponse: () => outcome.push("response"), onNoResponse: (why: string) => outcome.push(why) };
    this.link.call(Apis.AllocateProducerIds, { brokerId: 1, brokerEpoch: 1 }, handler, timeoutMs);
    return outcome;
  }

  respond(chunks: readonly Uint8Array[]): void {
    for (const chunk of chunks) this.handler?.onData(chunk);
  }

  gaps(): number[] {
    return this.attempts.slice(1).map(({ atMs }, i) => atMs - this.attempts[i].atMs);
  }
}

test("a call backs off until it times out if the controller refuses connections", () => {
  const bench = new Bench();
  const outcome = bench.call(1000);
  bench.ports.advance(500);
  const gaps = bench.gaps();
  assert.deepEqual(gaps.slice(0, 5), [10, 20, 40, 80, 80]);
  assert.deepEqual(outcome, []);
  bench.ports.advance(600);
  assert.deepEqual(outcome, ["timeout"]);
});

test("a pending call is sent to a newly elected controller immediately, even after a long outage", () => {
  const bench = new Bench();
  bench.call(30_000);
  bench.ports.advance(1005);
  bench.refuses = false;
  bench.location.leaderEndpoint = { nodeId: 2, host: "h2", port: 9093 };
  bench.link.onLeaderChanged();
  bench.ports.settle();
  assert.deepEqual(bench.attempts.at(-1), { host: "h2", atMs: 1005 });
});

test("a pending call is resent on a new connection if the same controller is re-elected", () => {
  const bench = new Bench();
  bench.refuses = false;
  bench.call(30_000);
  bench.ports.settle();
  bench.location.leaderEndpoint = null;
  bench.link.onLeaderChanged();
  bench.location.leaderEndpoint = DEAD;
  bench.link.onLeaderChanged();
  bench.ports.settle();
  assert.equal(bench.attempts.length, 2);
  // Reporting the same leader again must not cause a reconnection.
  bench.link.onLeaderChanged();
  assert.equal(bench.attempts.length, 2);
});

test("a non-idempotent call waits for its response on the old connection before it is resent", () => {
  const bench = new Bench(1000);
  bench.refuses = false;
  const [answered, lost] = [bench.call(30_000), bench.call(30_000)];
  bench.handler?.onOpen();
  const { key: apiKey, minVersion, maxVersion } = Apis.AllocateProducerIds;
  bench.respond(encodeResponse(Apis.ApiVersions, 3, 0, { apiKeys: [{ apiKey, minVersion, maxVersion }] }));
  bench.link.reconnect();
  bench.respond(encodeResponse(Apis.AllocateProducerIds, maxVersion, 1, { producerIdStart: 0, producerIdLen: 1000 }));
  assert.deepEqual([answered, lost], [["response"], []]);
  bench.ports.advance(999);
  assert.equal(bench.attempts.length, 1);
  bench.ports.advance(100);
  assert.equal(bench.attempts.length, 2);
});
