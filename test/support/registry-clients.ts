import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { brokerRegistryUrls } from "../../src/cluster/registry/registry-port.js";
import { Holdfast } from "../../src/index.js";
import { startCluster, untilInSync } from "./cluster.js";

const FORMATS = ["avro", "protobuf", "json"];

/**
 * Tests a client of the registry while each broker is killed in turn. The program gets the registry's
 * addresses as its last argument. For each line `FORMAT ROUND`, it registers a new version for the
 * topic FORMAT, serializes an order, reads it back with another client, and prints the bytes in hex.
 */
export async function testRegistryClient(
  command: string,
  args: readonly string[],
  env: Record<string, string> = {},
): Promise<void> {
  const cluster = await startCluster({ engine: "holdfast" });
  const registryUrl = brokerRegistryUrls(cluster).join();
  const child = spawn(command, [...args, registryUrl], {
    env: { ...process.env, ...env },
    stdio: ["pipe", "pipe", "inherit"],
  });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  try {
    await using client = await Holdfast.connect({ bootstrapServers: cluster.bootstrapServers, registryUrl });
    for (const name of FORMATS)
      await client.createTopic({ name, partitions: 1, configs: { "holdfast.value.payload.validation": "true" } });
    const victims = [null, ...cluster.brokers];
    for (const [round, victim] of victims.entries()) {
      for (const format of FORMATS) child.stdin.write(`${format} ${round}\n`);
      await victim?.kill();
      for (const format of FORMATS) {
        const { value, done } = await lines.next();
        assert.ok(!done, `the client failed with ${format} in round ${round}`);
        await client.produce(format, [{ value: Buffer.from(value, "hex") }]);
      }
      if (victim === cluster.brokers.at(-1)) break;
      await victim?.start();
      for (const topic of ["_schemas", ...FORMATS]) await untilInSync(cluster, topic);
    }
    const orders = victims.map((_, id) => ({ id, counts: { é: 2 } }));
    for (const format of FORMATS)
      assert.deepEqual(
        (await client.records(format)).map((each) => each.json()),
        orders,
        format,
      );
  } finally {
    child.kill();
    await cluster.stopNow();
  }
}
