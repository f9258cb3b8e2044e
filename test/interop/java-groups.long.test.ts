import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { engine, makeTopic, startCluster } from "../support/cluster.ts";
import { KafkaTools, kafkaTool } from "../support/java.ts";

// Tests consumer groups with Apache Kafka's own client and administration tool.

const COMMAND = "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand";
/**
 * Time after which a consumer exits if it receives no record, in ms. Apache Kafka needs longer,
 * because it first creates `__consumer_offsets`.
 */
const QUIET_MS = engine === "kafka" ? 40_000 : 20_000;
let cluster: LocalCluster;
let tools: KafkaTools;

before(async () => {
  tools = await KafkaTools.start();
  cluster = await startCluster();
});
after(async () => {
  tools.stop();
  await cluster.stop();
});

/**
 * Runs the group tool, with a longer timeout than its default of 5 s. The tool exits with code 0
 * even if a request failed, so its output is checked for errors.
 */
async function groups(...args: string[]): Promise<string> {
  const command = ["--bootstrap-server", cluster.bootstrapServers, "--timeout", "60000", ...args];
  const output = await tools.run(COMMAND, command);
  assert.doesNotMatch(output, /^Error: /m, output);
  return output;
}

/** Returns one column of the tool's table, keyed by partition number. */
function column(table: string, topic: string, at: number): Record<string, string> {
  const rows = table.split("\n").map((line) => line.trim().split(/\s+/));
  return Object.fromEntries(rows.filter((row) => row[1] === topic).map((row) => [row[2], row[at]]));
}

/**
 * Console consumer configs, by group protocol. Clients choose the assignment strategy only in the
 * classic protocol.
 */
const PROTOCOLS = {
  classic: "partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor",
  consumer: "group.protocol=consumer",
};

for (const [protocol, property] of Object.entries(PROTOCOLS)) {
  test(`${protocol} protocol: the group tool describes, resets and deletes a group of console consumers that share a topic`, async () => {
    const group = `tools-${protocol}`;
    const topic = await makeTopic(cluster, `${group}-topic:4:3`);
    await tools.run("org.apache.kafka.tools.ProducerPerformance", [
      ...["--topic", topic, "--num-records", "4000", "--record-size", "100", "--throughput", "-1"],
      ...["--producer-props", `bootstrap.servers=${cluster.bootstrapServers}`, "acks=all"],
    ]);
    const consume = () =>
      kafkaTool("org.apache.kafka.tools.consumer.ConsoleConsumer", [
        ...["--bootstrap-server", cluster.bootstrapServers, "--topic", topic, "--group", group],
        ...["--from-beginning", "--timeout-ms", String(QUIET_MS)],
        ...["--command-property", property],
      ]);
    const outputs = await Promise.all([consume(), consume()]);
    const counts = outputs.map((output) => Number(/Processed a total of (\d+) messages/.exec(output)?.[1]));
    // After a rebalance, records that a member had read but not committed are read again, so there
    // may be more than 4000.
    assert.ok(counts[0] + counts[1] >= 4000, `every record was read by one of them: ${counts.join(" and ")}`);

    assert.match(await groups("--list", "--state"), new RegExp(`^${group}\\s+Empty`, "m"));
    const described = await groups("--describe", "--group", group);
    const ends = column(described, topic, 4);
    assert.equal(Object.keys(ends).length, 4);
    assert.deepEqual(column(described, topic, 3), ends, "all records are consumed and committed");
    const reset = ["--reset-offsets", "--group", group, "--topic", `${topic}:1,3`, "--to-earliest", "--execute"];
    const applied = await groups(...reset);
    assert.deepEqual(column(applied, topic, 3), { 1: "0", 3: "0" }, applied);
    await groups("--delete-offsets", "--group", group, "--topic", `${topic}:0`);
    const afterwards = await groups("--describe", "--group", group);
    assert.deepEqual(column(afterwards, topic, 3), { 1: "0", 2: ends[2], 3: "0" }, afterwards);
    assert.match(await groups("--delete", "--group", group), new RegExp(`'${group}'\\) was successful`));
    assert.doesNotMatch(await groups("--list"), new RegExp(group));
  });
}
