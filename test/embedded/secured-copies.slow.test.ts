import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { Holdfast } from "../../src/index.ts";

test("the copies of a secured cluster need a login, unless less protection is allowed", async (context) => {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-copies-"));
  context.after(() => rm(folder, { recursive: true, force: true }));
  const file = join(folder, "secured.snapshot");
  await using source = await Holdfast.start({ brokers: 1, secure: true, topics: ["wages"] });
  await source.produce("wages", ["ann earns 9"]);
  const snapshot = await source.snapshot();
  await snapshot.save(file);
  for (const options of [
    { from: file },
    { from: file, mode: "processes" },
    { from: snapshot, mode: "processes" },
  ] as const) {
    await using copy = await Holdfast.start(options);
    assert.equal(copy.clientSettings?.librdkafka["security.protocol"], "SASL_SSL");
    assert.equal((await copy.records("wages")).length, 1);
  }
  await using open = await Holdfast.start({ from: file, properties: { "holdfast.allow.weaker.access": "true" } });
  assert.equal(open.clientSettings, undefined);
  assert.equal((await open.records("wages")).length, 1);
});

test("a cluster without logins does not take the snapshot of its secured copy", async () => {
  await using open = await Holdfast.start({ brokers: 1 });
  await using secured = await Holdfast.start({ from: await open.snapshot(), secure: true });
  await assert.rejects(open.restore(await secured.snapshot()), /from a cluster with logins, TLS or ACLs/);
});
