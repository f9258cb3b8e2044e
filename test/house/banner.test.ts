import assert from "node:assert/strict";
import { test } from "node:test";
import { banner } from "../../src/cli/launch/banner.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { read } from "./source.ts";

test("the getting-started guide shows the banner as printed on a terminal", () => {
  const host = "127.0.0.1";
  const brokers = [1, 2, 3].map((id) => ({
    id,
    port: 9091 + id,
    controllerPort: 19_091 + id,
    httpPort: 29_091 + id,
    advertisedPorts: [],
  }));
  const cluster = {
    engine: { name: "holdfast" },
    plan: { host, brokers, advertise: [], ephemeral: true, directory: "" },
    bootstrapServers: brokers.map(({ port }) => `${host}:${port}`).join(","),
  } as unknown as LocalCluster;
  const registryUrls = brokers.map(({ httpPort }) => `http://${host}:${httpPort}`);
  const { stdin } = process;
  const wasTerminal = stdin.isTTY;
  stdin.isTTY = true;
  const escapes = new RegExp(`${String.fromCharCode(27)}\\[\\d+m`, "g");
  const shown = banner(cluster, "http://127.0.0.1:9080/", 1230, registryUrls).replaceAll(escapes, "").trim();
  stdin.isTTY = wasTerminal;
  const guide = "docs/guide/getting-started.md";
  assert.ok(read(guide).includes(shown), `${guide} lacks:\n${shown}`);
});
