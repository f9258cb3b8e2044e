import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import type { RunningCluster } from "../cluster/running-cluster.ts";
import { listenToBrokers } from "./broker-events.ts";

test("the events of a restarted broker process are read from the beginning", async () => {
  const broker = { plan: { id: 1, httpPort: 0 }, state: "running", pid: 100 };
  const lastEventIds: unknown[] = [];
  const server = createServer((request, response) => {
    lastEventIds.push(request.headers["last-event-id"]);
    response.writeHead(200, { "Holdfast-Clock": "c1" });
    if (lastEventIds.length > 1) {
      response.write("id: 1\nevent: leader\ndata: {}\n\n");
      return;
    }
    broker.pid = 200;
    response.end("id: 5\nevent: isr\ndata: {}\n\n");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  broker.plan.httpPort = (server.address() as AddressInfo).port;
  const cluster = { plan: { host: "127.0.0.1" }, brokers: [broker], engine: { name: "holdfast" }, subscribe: null };
  const kinds: string[] = [];
  let unsubscribe: (() => void) | null = null;
  await new Promise<void>((resolve) => {
    void listenToBrokers(cluster as unknown as RunningCluster, (_, { kind }) => {
      if (kinds.push(kind) === 2) resolve();
    })?.then((close) => {
      unsubscribe = close;
    });
  });
  assert.deepEqual(kinds, ["isr", "leader"]);
  assert.deepEqual(lastEventIds, [undefined, "0"]);
  (unsubscribe as (() => void) | null)?.();
  server.closeAllConnections();
  server.close();
});
