import assert from "node:assert/strict";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { choosePorts } from "../../src/cluster/port-plan.ts";
import { CommandLine } from "../support/command-line.ts";

// Tests what docs/guide/running.md says about a cluster's data directory.

let shell: CommandLine;
before(async () => {
  shell = await CommandLine.open();
});
after(() => shell.close());

/** Starts a cluster in `directory`, calls `act`, and stops the cluster cleanly. */
async function withCluster(directory: string, options: readonly string[], act: (servers: string) => Promise<void>) {
  const { ended, lines } = shell.start(["up", "--json", "--no-console", "--data-dir", directory, ...options]);
  const [line] = await lines(1);
  try {
    await act(JSON.parse(line).bootstrapServers);
  } finally {
    await shell.out("stop");
    assert.equal((await ended).code, 0);
  }
}

test("the data directory has the documented layout, and its cluster.json can be edited or lost", async () => {
  const directory = join(shell.scratch, "kept");
  await withCluster(directory, ["--any-port", "--topic", "orders:1:3"], async (servers) => {
    await shell.out("produce", "orders", "hello", "--bootstrap-server", servers);
  });
  assert.deepEqual((await readdir(directory)).filter((name) => !name.startsWith(".")).sort(), [
    ...["broker-1", "broker-2", "broker-3"],
    ...["cluster.json", "config", "logs"],
  ]);
  assert.ok((await readdir(join(directory, "broker-2"))).includes("orders-0"));
  const [first] = (await readFile(join(directory, "logs", "broker-2.log"), "utf8")).split("\n");
  assert.equal(JSON.parse(first).broker, 2);
  assert.match(await readFile(join(directory, "config", "broker-2.properties"), "utf8"), /^node\.id=2$/m);

  const portOptions = {
    brokers: 3,
    host: "127.0.0.1",
    port: 0,
    consolePort: null,
    advertised: 0,
    any: true,
    strict: true,
  };
  const { brokers } = (await choosePorts(portOptions)).ports;
  const path = join(directory, "cluster.json");
  const memory = JSON.parse(await readFile(path, "utf8"));
  await writeFile(path, JSON.stringify({ ...memory, ports: { ...memory.ports, brokers } }));
  await withCluster(directory, [], async (servers) => {
    assert.equal(servers, brokers.map((port) => `127.0.0.1:${port}`).join());
    const read = await shell.out("consume", "orders", "--from-beginning", "--bootstrap-server", servers);
    assert.equal(read, "hello\n");
  });

  // The brokers' files still contain the cluster's id and its ports.
  await writeFile(path, "");
  await withCluster(directory, [], async (servers) => {
    assert.equal(servers, brokers.map((port) => `127.0.0.1:${port}`).join());
    assert.equal(await shell.out("consume", "orders", "--from-beginning", "--bootstrap-server", servers), "hello\n");
  });
  assert.equal(JSON.parse(await readFile(path, "utf8")).clusterId, memory.clusterId);
});
