import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import type { ConsoleEvent } from "../../src/console/event.ts";
import { produceRecords } from "../../src/embedded/records.ts";
import { makeTopic, startCluster, withAdmin } from "../support/cluster.ts";
import { startMain } from "../support/main-process.ts";
import { holdfast } from "../support/node-group.ts";

// Machines fall silent. Each test continues the one before.

let cluster: LocalCluster;

before(async () => {
  cluster = await startCluster();
  await makeTopic(cluster, "orders:3:3", { "max.message.bytes": "500" });
  const records = [0, 1, 2].map((partition) => ({ partition, value: "parcel" }));
  await withAdmin(cluster, (admin) => produceRecords(admin, "orders", records, {}));
});
after(() => cluster.stopNow());

function words(line: string): string[] {
  return [...line.split(" "), "--bootstrap-server", cluster.bootstrapServers];
}

test("consume reads from the last survivor, says so, and exits with code 5", async () => {
  const complete = await holdfast(words("consume orders --from-beginning"));
  assert.deepEqual([complete.code, complete.stdout, complete.stderr], [0, "parcel\n".repeat(3), ""]);
  for (const id of [2, 3]) cluster.broker(id).pause();
  const ways = ["--from-beginning", "--last 9", "--since 1h --contains parcel"];
  for (const { code, stdout, stderr } of await Promise.all(
    ways.map((way) => holdfast(words(`consume orders ${way}`))),
  )) {
    assert.deepEqual([code, stdout], [5, complete.stdout], stderr);
    assert.match(stderr, /Waiting for a leader of orders-.*Newer records may exist\./s);
  }
});

test("a console that starts while no broker responds stays up, and then finds the brokers' events", {
  timeout: 120_000,
}, async (t) => {
  cluster.broker(1).pause();
  const running = startMain(words("console --port 0"));
  t.after(() => running.child.kill());
  const [line] = await running.lines(1);
  for (const broker of cluster.brokers) broker.resume();
  const { body } = await fetch(new URL("/api/events?since=0", line.replace("Console ", "")));
  let text = "";
  for await (const chunk of body as AsyncIterable<Uint8Array>) {
    text += Buffer.from(chunk).toString();
    if (/max\.message\.bytes.*\n/.test(text)) break;
  }
  const { kind, topic } = JSON.parse(/^data: (.*max\.message\.bytes.*)/m.exec(text)?.[1] ?? "") as ConsoleEvent;
  assert.deepEqual([kind, topic], ["config", "orders"]);
});
