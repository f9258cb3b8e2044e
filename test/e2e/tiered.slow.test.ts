import assert from "node:assert/strict";
import { mkdir, mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { reassign } from "../../src/admin/topics/reassignments.ts";
import { deleteTopicAndWait } from "../../src/admin/topics/topics.ts";
import { Holdfast } from "../../src/index.ts";
import { read } from "../house/source.ts";
import { engine, leaderOf, makeTopic, startCluster, until, withAdmin } from "../support/cluster.ts";
import { Archive, EAGER_TIERS, LIMIT_MS, TIERED_TOPIC } from "../support/tiered-storage.ts";

const skip = engine === "kafka" && "test/mixed/tiered.long.test.ts has tiered storage on Apache Kafka";
let scratch = "";

before(async () => {
  scratch = await mkdtemp(join(tmpdir(), "holdfast-tiers-"));
});
after(() => rm(scratch, { recursive: true, force: true, maxRetries: 5 }));

test("a topic in a directory store moves to a new broker, is read completely and is deleted", { skip }, async (t) => {
  const store = join(scratch, "store");
  await mkdir(store);
  const cluster = await startCluster({ brokers: 2, properties: { ...EAGER_TIERS, "rsm.config.dir": store } });
  t.after(() => cluster.stopNow());
  const topic = await makeTopic(cluster, "archive:1:1", TIERED_TOPIC);
  const first = await leaderOf(cluster, topic);
  const [source, target] = [first, 3 - first].map((id) => cluster.brokers[id - 1].plan);
  const archive = new Archive(cluster, topic);
  await archive.write();
  await archive.untilOffloaded(source.dataDir);
  await withAdmin(cluster, (admin) => reassign(admin, topic, [{ partition: 0, replicas: [target.id] }]));
  await until("the partition has moved", LIMIT_MS, async () => (await leaderOf(cluster, topic)) === target.id);
  await archive.verify();

  const metrics = await (await fetch(`http://127.0.0.1:${target.httpPort}/metrics`)).text();
  const names = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, name]) => name).sort();
  assert.deepEqual(
    names(metrics, /^# HELP (holdfast_remote_\w+)/gm),
    names(read("docs/metrics.md"), /^\| `(holdfast_remote_\w+)`/gm),
  );
  const size = (name: string): number =>
    Number(new RegExp(`^${name}{topic="archive",.*} (\\d+)`, "m").exec(metrics)?.[1]);
  const [remote, pending] = [size("holdfast_remote_bytes"), size("holdfast_remote_pending_bytes")];
  // The new replica rolls at other offsets, so its first pending segment may be partly uploaded.
  const total = 48 * 2570;
  assert.ok(remote < total && remote + pending > total - 1000, `${remote}, ${pending}`);
  assert.ok(pending > 0 && pending < total / 3, `${pending}`);

  if (process.platform !== "win32")
    await assert.rejects(cluster.snapshot(), /Snapshots of clusters with tiered topics/);

  await withAdmin(cluster, (admin) => deleteTopicAndWait(admin, topic));
  await until(
    "the store is empty",
    LIMIT_MS,
    async () => (await readdir(join(store, "kafka-tiered-storage"))).length === 0,
  );
});

test("a missing directory, and brokers inside the calling program, are refused at the start", { skip }, async () => {
  const properties = { ...EAGER_TIERS, "rsm.config.dir": join(scratch, "missing") };
  await assert.rejects(startCluster({ brokers: 1, properties }), /rsm\.config\.dir: .*missing does not exist/);
  await assert.rejects(Holdfast.start({ brokers: 1, properties }), /requires brokers that run as processes/);
});
