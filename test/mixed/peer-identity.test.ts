import assert from "node:assert/strict";
import { test } from "node:test";
import { clusterStatus } from "../../src/admin/status.ts";
import { PeerLink } from "../../src/core/client/peer-link.ts";
import type { NodeAddress } from "../../src/core/ports/index.ts";
import { createNodePorts } from "../../src/runtime/process/ports.ts";
import { startCluster, withAdmin } from "../support/cluster.ts";

async function identify(clusterId: string, address: NodeAddress): Promise<string> {
  const membership = { clusterId, onChecked: () => {} };
  const ports = { ...createNodePorts({ logLevel: "error", logFormat: "json", logDescriptor: 2 }), membership };
  const link = new PeerLink(ports, { ...address, clientId: "test", requestTimeoutMs: 60_000 });
  const outcome = await new Promise<string>((resolve) =>
    link.probe(3, {}, { onResponse: () => resolve("accepted"), onNoResponse: resolve }),
  );
  link.close();
  return link.wrongPeer?.kind ?? outcome;
}

for (const engine of ["kafka", "holdfast"] as const)
  test(`a node accepts a broker and a controller of ${engine} only if they have its cluster id`, async () => {
    const cluster = await startCluster({ engine, brokers: 1 });
    try {
      const { clusterId } = await withAdmin(cluster, clusterStatus);
      const { host, brokers } = cluster.plan;
      for (const port of [brokers[0].port, brokers[0].controllerPort]) {
        const address = { nodeId: brokers[0].id, host, port };
        assert.equal(await identify(clusterId, address), "accepted");
        assert.equal(await identify("YW5vdGhlci1jbHVzdGVyIQ", address), "other-cluster");
      }
    } finally {
      await cluster.stopNow();
    }
  });
