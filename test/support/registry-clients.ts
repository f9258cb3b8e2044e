import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { brokerRegistryUrls } from "../../src/cluster/registry/registry-port.ts";
import { Holdfast } from "../../src/index.ts";
import { startCluster, untilInSync } from "./cluster.ts";
import { registerSchema } from "./registry-requests.ts";

const FORMATS = ["avro", "protobuf", "json"];
const TOPICS = FORMATS.map((name) => ({
  name,
  partitions: 1,
  configs: { "holdfast.value.payload.validation": "true" },
}));

/** A running client program. */
interface Program extends Disposable {
  /** Requests an order in each format. */
  request(round: number): void;
  /** Sends the requested orders to their topics. */
  produce(cluster: Pick<Holdfast, "produce">): Promise<void>;
}

function startProgram(command: string, args: readonly string[], env: Record<string, string>): Program {
  const child = spawn(command, args, { env: { ...process.env, ...env }, stdio: ["pipe", "pipe", "inherit"] });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return {
    request(round) {
      for (const format of FORMATS) child.stdin.write(`${format} ${round}\n`);
    },
    async produce(cluster) {
      for (const format of FORMATS) {
        const { value, done } = await lines.next();
        assert.ok(!done, `the client failed with ${format}`);
        await cluster.produce(format, [{ value: Buffer.from(value, "hex") }]);
      }
    },
    [Symbol.dispose]: () => void child.kill(),
  };
}

async function checkOrders(cluster: Pick<Holdfast, "records">, rounds: readonly number[]): Promise<void> {
  const orders = rounds.map((id) => ({ id, counts: { é: 2 } }));
  for (const format of FORMATS)
    assert.deepEqual(
      (await cluster.records(format)).map((each) => each.json()),
      orders,
      format,
    );
}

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
  try {
    using program = startProgram(command, [...args, registryUrl], env);
    await using client = await Holdfast.connect({ bootstrapServers: cluster.bootstrapServers, registryUrl });
    for (const topic of TOPICS) await client.createTopic(topic);
    const victims = [null, ...cluster.brokers];
    for (const [round, victim] of victims.entries()) {
      program.request(round);
      await victim?.kill();
      await program.produce(client);
      if (victim === cluster.brokers.at(-1)) break;
      await victim?.start();
      for (const topic of ["_schemas", ...FORMATS]) await untilInSync(cluster, topic);
    }
    await checkOrders(client, [...victims.keys()]);
  } finally {
    await cluster.stopNow();
  }
}

/** Tests a program like that of `testRegistryClient`, which keeps each round's serializers across a restore. */
export async function testRegistryClientAcrossRestore(
  command: string,
  args: readonly string[],
  env: Record<string, string>,
): Promise<void> {
  await using cluster = await Holdfast.start({ topics: TOPICS });
  const snapshot = await cluster.snapshot();
  using program = startProgram(command, [...args, cluster.registryUrl], env);
  for (const rounds of [[0], [0, 1], [2, 1, 0]]) {
    await cluster.restore(snapshot);
    // These schemas would get the ids that the serializers have cached.
    for (const round of rounds)
      await registerSchema(cluster.registryUrl, `other${round}`, { schema: `{"type":"int","round":${round}}` });
    for (const round of rounds) {
      program.request(round);
      await program.produce(cluster);
    }
    await checkOrders(cluster, rounds);
  }
}
