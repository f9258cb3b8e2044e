import assert from "node:assert/strict";
import { test } from "node:test";
import { describeNewReader } from "../../src/admin/access/new-readers.ts";
import { Admin } from "../../src/admin/admin.ts";
import { ledgerTopic } from "../../src/admin/dead-letters/ledger-names.ts";
import { topicExists } from "../../src/admin/lookups.ts";
import { DeadLetterTopic } from "../support/dead-letters.ts";
import { ACLS_FOR_OTHERS, changeReaders } from "../support/read-acls.ts";
import { StoryCluster } from "./story/cluster.ts";

function scenario(title: string, work: (dlq: DeadLetterTopic, admin: Admin) => Promise<void>): void {
  test(title, () =>
    new StoryCluster({ nodes: 1, properties: ACLS_FOR_OTHERS })
      .open()
      .admin(async (admin) => work(await DeadLetterTopic.create(admin, "wages", 1), admin)),
  );
}

scenario("a dead letter is not sent to another topic that has further readers", async (dlq, admin) => {
  await dlq.add([{ value: "ann earns 9" }]);
  await changeReaders(admin, "+allow intern *", "+deny intern wages*");
  const { sent, problems } = await dlq.resend({}, { to: "t" });
  assert.equal(sent, 0);
  assert.match(problems[0].reason, /let User:intern read t, but not wages-dlt\. .*--allow-new-readers/);
  assert.equal(await topicExists(admin, ledgerTopic(dlq.topic)), false);
  assert.equal((await dlq.resend({}, { to: "t", dryRun: true, allowNewReaders: true })).sent, 1);
  await changeReaders(admin, "+deny intern t");
  assert.equal((await dlq.resend({}, { to: "t" })).sent, 1);
});

scenario("a reader of dead letters does not get the originals through another topic", async (dlq, admin) => {
  await dlq.write("wages", [{ value: "ann earns 9" }]);
  await dlq.add([{ value: "redacted", offset: 0 }]);
  await changeReaders(admin, "+allow intern wages-dlt", "+allow intern t");
  const { problems } = await dlq.resend({ content: "origin" }, { to: "t" });
  assert.match(problems[0].reason, /let User:intern read t, but not wages\./);
  await dlq.resend({ content: "dead-letter" }, { to: "t" });
  assert.deepEqual(
    (await dlq.read("t")).map(({ value }) => value),
    ["redacted"],
  );
});

scenario("a ledger with further readers gets no checksum of a record", async (dlq, admin) => {
  await dlq.add([{ value: "with an offset" }]);
  await dlq.write(dlq.topic, [{ value: "9", headers: { "x-original-topic": "wages" } }]);
  await changeReaders(admin, "+allow intern wages-holdfast*");
  const { sent, problems } = await dlq.resend();
  assert.equal(sent, 1);
  assert.match(
    problems[0].reason,
    /The ledger would get a checksum of it\. The ACLs let User:intern read wages-holdfast/,
  );
});

scenario("the readers are compared by the listed ACLs if the brokers cannot compare them", async (_dlq, admin) => {
  await changeReaders(admin, "+allow intern *", "+deny intern wages");
  const [{ host, port }] = (await admin.metadata([])).brokers;
  const runtime = Object.create(admin.runtime, { ignoredApis: { value: /^DescribeCluster$/ } });
  const foreign = await Admin.connect(`${host}:${port}`, "test", undefined, runtime);
  assert.equal(await describeNewReader(foreign, "wages", "t"), "The ACLs let User:intern read t, but not wages.");
  assert.equal(await describeNewReader(foreign, "t", "wages"), null);
  foreign.close();
});
