import assert from "node:assert/strict";
import { test } from "node:test";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../src/core/protocol/errors.ts";
import { buildBatch } from "../../src/core/protocol/records/builder.ts";
import { engine, makeTopic, until, untilServing, withAdmin } from "../support/cluster.ts";
import { freePorts, NodeGroup } from "../support/node-group.ts";
import { readAll } from "../support/workload.ts";

const HEAP_MB = 40;
const PARTITIONS = 100;
/** These producers would need five times the heap. */
const MAX_PRODUCERS = 5000;
const TIMEOUT_MS = 120_000;

test("a node with a full heap rejects new producers, serves the others, and recovers when producers expire", {
  skip: engine === "kafka" && "Apache Kafka runs out of memory",
}, async (t) => {
  const ports = await freePorts(1);
  const [[port], [controller], [http]] = [ports.brokers, ports.controllers, ports.http];
  const properties = {
    "process.roles": "broker,controller",
    "controller.quorum.voters": `1@127.0.0.1:${controller}`,
    "controller.listener.names": "CONTROLLER",
    listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controller}`,
    "http.listeners": `http://127.0.0.1:${http}`,
    "holdfast.sync": "false",
    "producer.id.expiration.check.interval.ms": "500",
    "transaction.state.log.num.partitions": "1",
    "transaction.state.log.replication.factor": "1",
    "transaction.state.log.min.isr": "1",
  };
  const group = await NodeGroup.make([{ id: 1, port, properties }]);
  t.after(() => group.end());
  group.node(1).environment.NODE_OPTIONS = `--max-old-space-size=${HEAP_MB}`;
  await group.format(1);
  await group.start();
  await untilServing(group);
  const name = await makeTopic(group, `ids:${PARTITIONS}:1`);
  const quiet = await makeTopic(group, "quiet:1:1");
  const codecs = await recordPorts();

  /** Sends a batch to each partition of a topic, and returns the distinct errors. */
  const produce = (producerId: number, baseSequence: number, topic = name): Promise<string> =>
    withAdmin(group, async (admin) => {
      const producer = producerId < 0 ? {} : { producerId, producerEpoch: 0, baseSequence };
      const records = buildBatch({ timestamp: Date.now(), ...producer }, [{ key: null, value: Buffer.of(1) }], codecs);
      const partitionData = Array.from({ length: topic === name ? PARTITIONS : 1 }, (_, index) => ({ index, records }));
      const body = { acks: -1, timeoutMs: TIMEOUT_MS, topicData: [{ name: topic, partitionData }] };
      const { responses } = await (await admin.any()).call(Apis.Produce, body, TIMEOUT_MS, 12);
      return [...new Set(responses[0].partitionResponses.map(({ errorCode }) => errorName(errorCode)))].join();
    });
  const init = (transactionalId: string): Promise<number> =>
    withAdmin(group, async (admin) => {
      await (await admin.any()).call(Apis.FindCoordinator, { keyType: 1, coordinatorKeys: [transactionalId] });
      const body = { transactionalId, transactionTimeoutMs: 60_000 };
      return (await (await admin.any()).call(Apis.InitProducerId, body, TIMEOUT_MS)).errorCode;
    });
  const metrics = async (): Promise<string> => (await fetch(`http://127.0.0.1:${http}/metrics`)).text();

  await until("a transactional id is known", TIMEOUT_MS, async () => (await init("known")) === ErrorCode.NONE);
  let id = 0;
  const fill = async (): Promise<void> => {
    while ((await produce(id, 0)) !== "NOT_ENOUGH_REPLICAS") assert.ok(++id < MAX_PRODUCERS, "nothing is rejected");
  };
  await fill();
  await group.untilLogged(1, /The heap is filling up.*no room for another .* of producers/s);
  assert.equal(await produce(0, 1), "NONE");
  assert.equal(await produce(-1, -1, quiet), "NONE");
  assert.equal((await readAll(group, quiet)).length, 1);
  assert.equal(await init("known"), ErrorCode.NONE);
  assert.equal(await init("new"), ErrorCode.NONE);
  // A garbage collection may have found room for a few more.
  await fill();
  const text = await metrics();
  assert.match(text, /^holdfast_health\{cause="heap-full",level="problem",node_id="1"\} 1$/m);
  assert.match(text, new RegExp(`^holdfast_heap_limit_bytes ${HEAP_MB * 2 ** 20}$`, "m"));
  assert.match(text, /^holdfast_heap_rejections_total [1-9]/m);

  await group.node(1).kill();
  await group.start();
  await until("a known producer continues", TIMEOUT_MS, async () => (await produce(0, 2)) === "NONE");
  await fill();

  await withAdmin(group, async (admin) => {
    const configs = [{ name: "producer.id.expiration.ms", value: "1", configOperation: 0 }];
    const resources = [{ resourceType: 4, resourceName: "", configs }];
    const { responses } = await (await admin.any()).call(Apis.IncrementalAlterConfigs, { resources }, TIMEOUT_MS);
    assert.equal(responses[0].errorCode, ErrorCode.NONE);
  });
  await until("the rejected producer is accepted", TIMEOUT_MS, async () => (await produce(id, 0)) === "NONE");
  await until("the finding is gone", TIMEOUT_MS, async () => !/cause="heap-full".* 1$/m.test(await metrics()));
});
