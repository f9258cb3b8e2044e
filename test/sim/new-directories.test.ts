import assert from "node:assert/strict";
import { test } from "node:test";
import type { Ports } from "../../src/core/ports/index.ts";
import { formatNode } from "../../src/core/server/format.ts";
import { DEFAULT_STORAGE_CONFIG } from "../../src/core/storage/log-config.ts";
import { LogManager } from "../../src/core/storage/log-manager.ts";
import { StoryCluster } from "./story/cluster.ts";

const PATH = "/srv/kafka/data";
const NODE = { clusterId: "c2ltdWxhdGVkLWNsdXN0ZA", nodeId: 1 };

const CREATORS = {
  "`format`": (ports: Ports) => {
    const files = { directories: [PATH], metadataDirectory: PATH };
    formatNode({ ...NODE, ...files, release: "test", timestamp: 0, ignoreFormatted: false }, ports);
  },
  "a start that ends early": (ports: Ports) => {
    LogManager.open(ports, { ...DEFAULT_STORAGE_CONFIG, ...NODE }, [PATH], { onDirectoryFailed: () => {} });
  },
};

for (const [creator, create] of Object.entries(CREATORS))
  test(`a data directory that ${creator} has created survives a power failure`, () => {
    for (let seed = 1; seed <= 10; seed++) {
      const cluster = new StoryCluster({ nodes: 1, seed });
      cluster.prepare(1, create);
      cluster.disk(1).losePower();
      cluster.prepare(1, ({ disk }) => assert.ok(disk.exists(`${PATH}/meta.properties`), `seed ${seed}`));
    }
  });
