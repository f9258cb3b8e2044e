import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { GroupReader } from "../../src/admin/groups/group-reader.ts";
import { committedOffsets } from "../../src/admin/groups/groups.ts";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { type ClusterSecurity, clientPropertiesPath } from "../../src/cluster/security/cluster-security.ts";
import { makeTopic, startCluster, until, withAdmin } from "../support/cluster.ts";
import { KafkaTools } from "../support/java.ts";
import { repositoryRoot } from "../support/repository.ts";
import { runInThread } from "../support/run-main.ts";
import { comparable, realTools, replay } from "../support/tool-transcript.ts";
import { unlessAllVariants } from "../support/variants.ts";

// Compares the image's stand-ins for Kafka's scripts with the real ones. After adding a call to the transcript, run
// this file with HOLDFAST_TEST_VARIANTS=all and HOLDFAST_RECORD=true.

const TRANSCRIPT = join(repositoryRoot(), "test", "interop", "image-tools.txt");

let cluster: LocalCluster;
let folder: string;
let files = 0;

before(async () => {
  folder = mkdtempSync(join(tmpdir(), "holdfast-tools-"));
  cluster = await startCluster({ brokers: 1, secure: true });
});
after(async () => {
  rmSync(folder, { recursive: true });
  await cluster.stop();
});

interface Outcome {
  readonly code: number;
  readonly output: string;
  readonly errors: string;
}

async function standIn([name, ...words]: readonly string[], input: string): Promise<Outcome> {
  const args = [`kafka-${name}`, ...words];
  const { code, stdout, stderr } = await runInThread({ entry: "kafka-tools", args, env: { ...process.env }, input });
  return { code: code ?? -1, output: stdout, errors: stderr };
}

/** Runs a tool on the secured cluster, with `properties` added to those of its administrator. */
function call(line: string, properties = "", input = ""): Promise<Outcome> {
  const file = join(folder, `${files++}.properties`);
  const login = readFileSync(clientPropertiesPath(cluster.plan.security as ClusterSecurity), "utf8");
  writeFileSync(file, `${login}\n${properties}`);
  return standIn([...line.split(" "), "--bootstrap-server", cluster.bootstrapServers, "--command-config", file], input);
}

async function out(line: string, properties = "", input = ""): Promise<string> {
  const { code, output, errors } = await call(line, properties, input);
  assert.equal(code, 0, `${line}: ${errors}`);
  return output;
}

test("Kafka's tools print what the transcript says", { skip: unlessAllVariants }, async (t) => {
  const tools = await KafkaTools.start(["-Dquiet=true"]);
  t.after(() => tools.stop());
  const expected = readFileSync(TRANSCRIPT, "utf8");
  const actual = await replay(expected, realTools(tools));
  if (process.env.HOLDFAST_RECORD === "true") writeFileSync(TRANSCRIPT, actual);
  else assert.deepEqual(comparable(actual), comparable(expected));
});

test("the stand-ins have the output and exit codes of Kafka's tools", async () => {
  const expected = readFileSync(TRANSCRIPT, "utf8");
  assert.deepEqual(comparable(await replay(expected, standIn)), comparable(expected));
});

test("a user needs only the rights of --producer and --consumer, and is told which others are missing", async () => {
  const login = 'org.apache.kafka.common.security.scram.ScramLoginModule required username="shop" password="secret";';
  const shop = `sasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=${login}`;
  await out("acls --add --allow-principal User:shop --producer --consumer --topic sales --group shop");
  await out("configs --alter --user shop --add-config SCRAM-SHA-512=[password=secret]");
  await until("the broker knows the user", 30_000, async () => (await call("topics --list", shop)).code === 0);
  await out("topics --create --topic sales --partitions 1", shop);
  await out("console-producer --topic sales", shop, "a\nb\n");
  assert.equal(await out("console-consumer --topic sales --group shop --from-beginning --max-messages 1", shop), "a\n");
  assert.equal(await out("get-offsets", shop), "sales:0:2\n");
  assert.match(await out("consumer-groups --describe --all-groups", shop), /shop +sales +0 +1 +2 +1 /);
  assert.match(
    await out("consumer-groups --reset-offsets --group shop --all-topics --to-offset 2 --execute", shop),
    /0 +2/,
  );
  for (const [line, message] of [
    ["console-consumer --topic sales --group other", /Read on group other/],
    ["console-consumer --topic secret", /Read on topic secret/],
    ["consumer-groups --delete --group shop", /Delete on group shop/],
    ["acls --list", /Describe on the cluster/],
  ] as const) {
    const { code, errors } = await call(line, shop);
    assert.equal(code, 1, line);
    assert.match(errors, message);
  }
});

test("the console consumer waits for its topic, and takes group, start and isolation from its file", async () => {
  const settings = "group.id=audit\nauto.offset.reset=earliest\nisolation.level=read_committed";
  const reading = out("console-consumer --topic pay --max-messages 1", settings);
  await withAdmin(cluster, async (admin) => {
    await until("the consumer joins", 60_000, async () => (await committedOffsets(admin, "audit")).size > 0);
    for (const end of ["abort", "commit"] as const) {
      const transaction = new ProducerTransaction(admin, end);
      const sender = new RecordSender(admin, "pay", await recordPorts(), 0, { transaction });
      await sender.open();
      await sender.send([{ key: null, value: Buffer.from(end) }]);
      await transaction.end(end === "commit");
    }
  });
  assert.equal(await reading, "commit\n");
});

test("a group member that is stopped while it joins keeps the group's offsets", async () => {
  await makeTopic(cluster, "brief:1:1");
  await out("console-producer --topic brief", "", "a\nb\n");
  await out("consumer-groups --reset-offsets --group brief --topic brief --to-offset 1 --execute");
  await withAdmin(cluster, async (admin) => {
    const member: GroupReader = new GroupReader(admin, "brief", "brief", await recordPorts(), {
      fromBeginning: false,
      follow: true,
      assignors: ["range"],
      onPartitions: () => member.stop(),
    });
    await member.read(() => true);
    assert.deepEqual([...(await committedOffsets(admin, "brief"))], [["brief-0", 1]]);
  });
});

test("what is not implemented is refused by name, and --help lists the rest", async () => {
  const cases: [line: string, message: RegExp, properties?: string][] = [
    ["topics --describe --topic-id a", /^kafka-topics: Unsupported option: --topic-id\n.*--list/],
    ["topics --list --zookeeper a:2181", /does not use ZooKeeper/],
    ["topics --alter --topic t --config a=b", /--config cannot be used with --alter/],
    ["acls --remove --topic t", /without --force/],
    ["acls --remove --force --topic t --operation Read", /--operation cannot be used without --allow-principal/],
    ["consumer-groups --delete --group g --dry-run", /--dry-run cannot be used with --delete/],
    ["console-consumer --topic t --property print.epoch=true", /Unsupported property: print.epoch/],
    ["console-consumer --topic t --consumer-property client.rack=a", /Unsupported property: client.rack/],
    ["console-consumer --topic t", /Unsupported auto.offset.reset: none/, "auto.offset.reset=none"],
    ["console-producer --topic t", /Unsupported property: partitioner.class in /, "partitioner.class=Own"],
    ["metadata-quorum add-controller", /only the command describe/],
  ];
  for (const [line, message, properties] of cases) {
    const { code, errors } = await call(line, properties);
    assert.equal(code, 2, line);
    assert.match(errors, message);
  }
  assert.match(await out("console-consumer --help"), /--timeout-ms=VALUE.*print\.key.*isolation\.level/s);
});

test("kafka-consumer-groups reads a spreadsheet's offsets, and names the group that they belong to", async () => {
  await makeTopic(cluster, "sheet:1:1");
  await out("console-producer --topic sheet", "", "a\nb\n");
  const file = join(folder, "sheet.csv");
  writeFileSync(file, '\ufeffGroup;Topic;Offset;Partition\r\nclerks;sheet;"1";0\r\n', "utf16le");
  const reset = `consumer-groups --reset-offsets --from-file ${file} --export --group`;
  assert.equal(await out(`${reset} clerks`), "sheet,0,1\n\n");
  assert.match((await call(`${reset} others`)).errors, /only for "clerks"/);
  assert.match((await call(`${reset} clerks --topic other`)).errors, /--topic has no effect/);
});
