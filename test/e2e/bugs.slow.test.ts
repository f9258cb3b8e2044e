import assert from "node:assert/strict";
import { appendFile, mkdir, readdir } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { fileURLToPath } from "node:url";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { type Api, Apis, type ResponseOf } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { buildBatch } from "../../src/core/protocol/records/builder.ts";
import type { Input } from "../../src/core/protocol/schema.ts";
import { engine, leaderOf, makeTopic, until, untilInSync, untilServing, withAdmin } from "../support/cluster.ts";
import { freePorts, NodeGroup } from "../support/node-group.ts";
import { runMain } from "../support/run-main.ts";
import { ScriptedShareConsumer } from "../support/scripted-share-consumer.ts";

const LIMIT_MS = 90_000;
const OFFSETS = "__consumer_offsets";
const skip = engine === "kafka" && "the bugs are planted in Holdfast";

/** Nodes with the bugs of `buggy-node.ts`, and a topic `orders` that none of them affects. */
class BuggyCluster {
  readonly group: NodeGroup;
  private orders = "";

  private constructor(group: NodeGroup) {
    this.group = group;
  }

  static async start(t: TestContext, count: number, more: Record<string, string> = {}): Promise<BuggyCluster> {
    const { brokers, controllers } = await freePorts(count);
    const launcher = [process.execPath, fileURLToPath(new URL("../support/buggy-node.ts", import.meta.url))];
    const specs = brokers.map((port, at) => ({
      id: at + 1,
      port,
      launcher,
      properties: {
        "process.roles": "broker,controller",
        "controller.quorum.voters": controllers.map((each, i) => `${i + 1}@127.0.0.1:${each}`).join(),
        "controller.listener.names": "CONTROLLER",
        listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllers[at]}`,
        "offsets.topic.num.partitions": "1",
        "offsets.topic.replication.factor": String(count),
        ...more,
      },
    }));
    const group = await NodeGroup.make(specs);
    t.after(() => group.end());
    await mkdir(join(group.directory, "store"));
    for (const node of group.nodes) node.environment.HOLDFAST_TEST_STOP_ON_BUG = "false";
    await Promise.all(specs.map(({ id }) => group.format(id)));
    await group.start();
    await untilServing(group, LIMIT_MS);
    await makeTopic(group, `orders:1:${count}`);
    const cluster = new BuggyCluster(group);
    await cluster.assertServes();
    return cluster;
  }

  async run(command: string, input = ""): Promise<string> {
    const { code, stdout, stderr } = await runMain(
      [...command.split(" "), "--bootstrap-server", this.group.bootstrapServers],
      {},
      input,
    );
    assert.equal(code, 0, stderr);
    return stdout;
  }

  async callLeader<A extends Api>(
    topic: string,
    api: A,
    version: number,
    body: Input<A["request"]>,
  ): Promise<ResponseOf<A>> {
    const leader = await leaderOf(this.group, topic);
    return withAdmin(this.group, async (admin) => (await admin.broker(leader)).call(api, body, LIMIT_MS, version));
  }

  async assertServes(): Promise<void> {
    const line = `order ${this.orders.length}\n`;
    await this.run("produce orders", line);
    this.orders += line;
    assert.equal(await this.run("consume orders --from-beginning"), this.orders);
    for (const { isUp, plan } of this.group.nodes)
      if (!isUp) assert.fail((await this.group.logOf(plan.id)).slice(-3000));
  }

  untilReported(message: RegExp): Promise<void> {
    return until(`status reports ${message}`, LIMIT_MS, async () => {
      assert.match(await this.run("status --json"), message);
      return true;
    });
  }

  /** Restarts all nodes with one more line in their files. */
  async restart(property = ""): Promise<void> {
    await Promise.all(this.group.nodes.map((node) => node.kill()));
    for (const { plan } of this.group.nodes) await appendFile(plan.configFile, `${property}\n`);
    await this.group.start();
  }

  async fetch(topic: string): Promise<string> {
    const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }];
    const { responses } = await this.callLeader(topic, Apis.Fetch, 12, { topics, minBytes: 1, maxWaitMs: 500 });
    return errorName(responses[0].partitions[0].errorCode);
  }

  async commit(committedOffset: number, committedMetadata: string): Promise<string> {
    const topics = [{ name: "orders", partitions: [{ partitionIndex: 0, committedOffset, committedMetadata }] }];
    const response = await this.callLeader(OFFSETS, Apis.OffsetCommit, 8, { groupId: "billing", topics });
    return errorName(response.topics[0].partitions[0].errorCode);
  }

  /** Returns the first committed offset that the coordinator reveals. */
  async committed(): Promise<number> {
    let offset = -1;
    await until("the coordinator has loaded the group", LIMIT_MS, async () => {
      const { errorCode, topics } = await this.callLeader(OFFSETS, Apis.OffsetFetch, 7, {
        groupId: "billing",
        topics: null,
      });
      offset = topics[0]?.partitions[0].committedOffset ?? -1;
      return errorCode === 0;
    });
    return offset;
  }
}

test("a bug in one job is reported, and three nodes go on serving another topic", { skip }, async (t) => {
  const cluster = await BuggyCluster.start(t, 3, {
    "holdfast.scrub.interval.ms": "5000",
    "log.cleaner.backoff.ms": "200",
    "log.initial.task.delay.ms": "0",
    "log.retention.check.interval.ms": "500",
    "log.flush.offset.checkpoint.interval.ms": "500",
    "remote.log.storage.system.enable": "true",
    "remote.log.manager.task.interval.ms": "300",
    "rlmm.config.remote.log.metadata.topic.num.partitions": "1",
    "share.coordinator.state.topic.num.partitions": "1",
    "rsm.config.dir": "$DIR/store",
  });
  const { group } = cluster;
  const tiered = { "remote.storage.enable": "true", "segment.ms": "1", "local.retention.ms": "1" };
  const fill = async (spec: string, configs: Record<string, string> = {}): Promise<void> => {
    const topic = await makeTopic(group, spec, configs);
    for (const value of [1, 2, 3]) await cluster.run(`produce ${topic} --key-separator :`, `key:${value}\n`);
  };
  const job = (name: string, finding: RegExp, provoke: () => Promise<void>): Promise<void> =>
    t.test(name, async () => {
      await provoke();
      await cluster.untilReported(finding);
      await cluster.assertServes();
    });

  await job("compaction", /compaction of bad-compaction-0 at offset \d failed.*planted/, async () => {
    await fill("bad-compaction:1:3", { "cleanup.policy": "compact", "segment.ms": "1" });
    await cluster.untilReported(/Broker 1 cannot compact bad-compaction-0 at offset \d/);
    assert.equal(await cluster.run("consume bad-compaction --from-beginning"), "1\n2\n3\n");
    assert.doesNotMatch(String(await readdir(join(group.node(1).plan.dataDir, "bad-compaction-0"))), /cleaned/);
  });
  await job("retention", /retention of bad-retention-0 at offset 0 keeps failing/, () => fill("bad-retention:1:3"));
  await job("upload", /upload of bad-upload-0 at offset 0 keeps failing/, () => fill("bad-upload:1:3", tiered));
  await job("read", /read of bad-read-0 at offset 0/, async () => {
    await fill("bad-read:1:1");
    assert.equal(await cluster.fetch("bad-read"), "KAFKA_STORAGE_ERROR");
  });
  await job("remote read", /remote read of bad-remote-0 at offset 0/, async () => {
    await fill("bad-remote:1:3", tiered);
    await until(
      "the records are only remote",
      LIMIT_MS,
      async () => (await cluster.fetch("bad-remote")) === "KAFKA_STORAGE_ERROR",
    );
  });
  await job("a later step of a request", /Produce request \(version 9, from 127.0.0.1/, async () => {
    const name = await makeTopic(group, "bad-request:1:3");
    const records = buildBatch({ timestamp: Date.now() }, [{ key: null, value: null }], await recordPorts());
    const topicData = [{ name, partitionData: [{ index: 0, records }] }];
    await assert.rejects(cluster.callLeader(name, Apis.Produce, 9, { acks: -1, timeoutMs: LIMIT_MS, topicData }));
  });
  await job("a fetch that has waited", /Fetch request \(version 12/, async () => {
    const topics = [{ topic: "orders", partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 99_999 }] }];
    await assert.rejects(cluster.callLeader("orders", Apis.Fetch, 12, { topics, minBytes: 99_999, maxWaitMs: 42 }));
  });
  await job("a coordinator drops its half-changed state", /coordinator of __consumer_offsets-0 at offset/, async () => {
    await cluster.callLeader("orders", Apis.FindCoordinator, 3, { key: "billing" });
    await cluster.committed();
    assert.equal(await cluster.commit(1, ""), "NONE");
    assert.equal(await cluster.commit(2, "bad-write"), "UNKNOWN_SERVER_ERROR");
    assert.equal(await cluster.committed(), 1);
  });
  const record =
    /load of __consumer_offsets-0 at offset 1 \(OffsetCommit group=billing topic=orders partition=0 committed=3\)/;
  await job("a coordinator's load", record, async () => {
    assert.equal(await cluster.commit(3, "bad-load"), "NONE");
    await cluster.commit(4, "bad-write");
  });
  await job("holdfast.skip.records gets past the record", /skips __consumer_offsets-0@1, and still needs/, async () => {
    await cluster.restart("holdfast.skip.records=__consumer_offsets-0@1");
    assert.equal(await cluster.committed(), 1);
    await untilInSync(group, "orders");
  });
  await job("the entry can go once the record is compacted", /Node 1 skips \S+ and no longer needs/, async () => {
    await cluster.run(`config alter topic/${OFFSETS} segment.ms=1 min.cleanable.dirty.ratio=0.01`);
    await cluster.run("group reset billing --topic orders --to-offset 3");
    await cluster.run("group reset billing --topic orders --to-offset 3");
  });
  await job("a share partition", /delivery of bad-share-0 at offset 0 \(share group workers\)/, async () => {
    await fill("bad-share:1:3");
    await cluster.run("config alter group/workers share.auto.offset.reset=earliest");
    await withAdmin(group, async (admin) => {
      const member = await ScriptedShareConsumer.join(admin, "workers", "bad-share", "member");
      assert.deepEqual(await member.fetch(), []);
    });
  });
});

for (const [resource, resourceType, name, processing] of [
  ["topic/orders", 2, "segment.jitter.ms", /^configuration of orders-0$/],
  ["broker", 4, "log.cleaner.backoff.ms", /^metadata change at offset \d+ \(ConfigRecord\)$/],
] as const) {
  test(`the crash report and holdfast.force.configs end a crash loop that ${name} causes`, { skip }, async (t) => {
    const cluster = await BuggyCluster.start(t, 1);
    const { group } = cluster;
    const untilCrashed = () => until("the node crashes", LIMIT_MS, async () => !group.node(1).isUp);
    const resources = [
      { resourceType, resourceName: resource.split("/")[1] ?? "", configs: [{ name, value: "4242" }] },
    ];
    await assert.rejects(cluster.callLeader("orders", Apis.IncrementalAlterConfigs, 1, { resources }));
    await untilCrashed();
    await cluster.restart();
    await untilCrashed();
    const report = JSON.parse(
      (await group.logOf(1)).split("\n").findLast((line) => line.includes("bug in Holdfast")) ?? "",
    );
    assert.equal(report.lastConfigChange, `${resource}:${name}=4242`);
    assert.match(report.processing, processing);
    assert.ok(report.dynamicConfigs.includes(`${resource}:${name}=4242`), report.dynamicConfigs);

    await cluster.restart(`holdfast.force.configs=${resource}:${name}=100`);
    await cluster.untilReported(/=100, and the stored value is 4242/);
    await assert.rejects(cluster.run("retention release --yes"), /The hold stays, because holdfast.force.configs/);
    await cluster.run(`config alter ${resource} --delete ${name}`);
    await cluster.untilReported(/no such dynamic config is stored/);
    await group.node(1).stop();
    await cluster.restart("holdfast.force.configs=");
    await untilInSync(group, "orders");
    await cluster.assertServes();
  });
}
