import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { ClusterStatus } from "../../src/admin/reports.ts";
import type { UndoList } from "../../src/admin/undo.ts";
import { clusterDefaults } from "../../src/cluster/cluster-defaults.ts";
import { runProgram } from "../../src/cluster/engines/kafka.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { read } from "../house/source.ts";
import { makeTopic, until, untilServing, withAdmin } from "../support/cluster.ts";
import { kafkaJs } from "../support/kafkajs.ts";
import { freePorts, holdfast, NodeGroup } from "../support/node-group.ts";

const UNSHARE = ["unshare", "--user", "--map-root-user", "--mount"];
/** Runs `serve --config DIRECTORY.properties` with a copy of that directory on a file system of 64 MiB. */
const ON_SMALL_DISK = `data=\${5%.properties}; cd "$data"; mount -t tmpfs -o size=64m tmpfs "$data"; cp -R . "$data"; exec "$@"`;
const TOPICS = 6;
const RECORDS = 100;
const VALUE = "x".repeat(160_000);

const { code } = await runProgram(UNSHARE[0], [...UNSHARE.slice(1), "true"]);
const skip = code !== 0 && "this machine cannot create mount namespaces";

async function startOnSmallDisks(t: TestContext, count: number, properties: Record<string, string>) {
  const { brokers, controllers } = await freePorts(count);
  const nodes = await NodeGroup.make(
    brokers.map((port, index) => ({
      id: index + 1,
      port,
      launcher: [...UNSHARE, "sh", "-ec", ON_SMALL_DISK, "sh"],
      properties: {
        ...clusterDefaults(count),
        "process.roles": "broker,controller",
        "controller.listener.names": "CONTROLLER",
        "controller.quorum.voters": controllers.map((each, at) => `${at + 1}@127.0.0.1:${each}`).join(),
        listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllers[index]}`,
        // The producer does not retry, so a busy machine must not change leaders or the ISR.
        "broker.session.timeout.ms": "30000",
        "replica.lag.time.max.ms": "30000",
        ...properties,
      },
    })),
  );
  const producer = kafkaJs(nodes.bootstrapServers).producer({ retry: { retries: 0 } });
  t.after(async () => {
    await producer.disconnect();
    await nodes.end();
  });
  const run = async (...args: string[]): Promise<string> => {
    const outcome = await holdfast([...args, "--bootstrap-server", nodes.bootstrapServers]);
    assert.equal(outcome.code, 0, outcome.stderr);
    return outcome.stdout;
  };
  for (const { plan } of nodes.nodes) await nodes.format(plan.id);
  await nodes.start();
  await untilServing(nodes);
  await producer.connect();
  /** Returns the free share of the fullest disk. */
  const freeShare = (): Promise<number> =>
    withAdmin(nodes, async (admin) => {
      const shares = nodes.nodes.map(async ({ plan }) => {
        const [disk] = (await (await admin.broker(plan.id)).call(Apis.DescribeLogDirs, { topics: [] })).results;
        return disk.usableBytes / disk.totalBytes;
      });
      return Math.min(...(await Promise.all(shares)));
    });
  return { nodes, producer, run, freeShare };
}

test("the runbook for a full disk frees space, and ends the alert", { skip }, async (t) => {
  // All sizes are a 64th of those on a disk of 4 GiB.
  const SCALE = 64;
  const { nodes, producer, run, freeShare } = await startOnSmallDisks(t, 1, {
    "log.segment.bytes": String(2 ** 30 / SCALE),
    "log.retention.check.interval.ms": "200",
    "log.segment.delete.delay.ms": "100",
  });
  const isAlerting = async (): Promise<boolean> =>
    (JSON.parse(await run("status", "--json")) as ClusterStatus).findings.some(
      ({ cause }) => cause === "disk-space-low",
    );
  const topic = await makeTopic(nodes, "orders:1:1");
  while ((await freeShare()) > 0.16) await producer.send({ topic, messages: Array(5).fill({ value: VALUE }) });
  await until("the alert fires", 30_000, isAlerting);

  const runbook = /## Full disk.*?```sh\n(.*?)\n```/s.exec(read("docs/guide/disks.md"))?.[1] ?? "";
  for (const line of runbook.replace(/\d{6,}/g, (bytes) => String(Number(bytes) / SCALE)).split("\n"))
    await run(...line.replace(/^npx --no-install holdfast /, "").split(" "));
  await until("the space is free", 30_000, async () => (await freeShare()) > 0.5 && !(await isAlerting()));
  assert.match(await run("undo", "copies"), /^No broker reports a retained copy/);
});

test("disks that fill with kept data reject no record, and the newest topic is restored", { skip }, async (t) => {
  const { nodes, producer, run, freeShare } = await startOnSmallDisks(t, 3, { "min.insync.replicas": "3" });
  const deleted: string[] = [];
  while (deleted.length < TOPICS) {
    const topic = await makeTopic(nodes, `orders-${deleted.length}:1:3`);
    for (let sent = 0; sent < RECORDS; sent++) await producer.send({ topic, messages: [{ value: VALUE }] });
    await run("topic", "delete", topic);
    deleted.unshift(topic);
  }

  const kept = (JSON.parse(await run("undo", "--json")) as UndoList).entries.map(({ topic }) => topic);
  assert.ok(kept.length >= 2 && kept.length <= 3, kept.join());
  assert.deepEqual(kept, deleted.slice(0, kept.length));
  await nodes.untilLogged(1, /erased early, because the disk is filling/);
  // Each topic takes 24 % of a disk, and a restore leaves 30 % free. So it has no room beside two kept topics either.
  const refused = await holdfast(["undo", "restore", deleted[0], "--bootstrap-server", nodes.bootstrapServers]);
  assert.match(refused.stderr, /has no room for both the kept and the restored records.*undo purge/s);
  for (const topic of kept.slice(1)) await run("undo", "purge", topic, "--yes");
  await until("the purged topics are gone", 60_000, async () => (await freeShare()) > 0.5);
  await run("undo", "restore", deleted[0]);
  assert.equal((await run("consume", deleted[0], "--from-beginning")).length, RECORDS * (VALUE.length + 1));
});
