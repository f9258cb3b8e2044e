import assert from "node:assert/strict";
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { RemoteUpload, StoreCompletion } from "../../core/ports/remote-store.ts";
import { DirectoryStore } from "./directory-store.ts";

const SEGMENT = { topic: "t", topicId: "a".repeat(22), partition: 0, id: "b".repeat(22), startOffset: 0 };
const BYTES = Buffer.from("records");
const INDEXES = {
  offset: BYTES,
  timestamp: BYTES,
  producerSnapshot: BYTES,
  leaderEpoch: BYTES,
  transaction: null,
  producerWindows: null,
};

function call(start: (done: StoreCompletion) => void): Promise<void> {
  return new Promise((resolve, reject) =>
    start((result) => ("problem" in result ? reject(new Error(result.problem)) : resolve())),
  );
}

async function begin(
  context: TestContext,
  mode: number,
): Promise<{ store: DirectoryStore; upload: RemoteUpload; paths(): string[] }> {
  const directory = mkdtempSync(join(tmpdir(), "holdfast-store-"));
  chmodSync(directory, mode);
  const store = new DirectoryStore(directory, "rsm.config.dir");
  const upload = store.upload(SEGMENT);
  context.after(() => {
    upload.close();
    rmSync(directory, { recursive: true, maxRetries: 5 });
  });
  await call((done) => upload.write(BYTES, done));
  return {
    store,
    upload,
    paths: () => readdirSync(directory, { recursive: true }).map((name) => join(directory, String(name))),
  };
}

test("an upload whose file has other bytes than were written does not finish", async (context) => {
  const { upload, paths } = await begin(context, 0o700);
  writeFileSync(paths().find((path) => path.endsWith(".log")) as string, "recordz");
  await assert.rejects(
    call((done) => upload.finish(INDEXES, done)),
    /\.log differs from what was written/,
  );
});

test("only a group that may write to the store gets access to its contents", {
  skip: process.platform === "win32" && "Windows has no modes",
}, async (context) => {
  for (const [mode, forbidden] of [
    [0o755, 0o077],
    [0o777, 0o077],
    [0o770, 0o007],
  ]) {
    const { store, upload, paths } = await begin(context, mode);
    await call((done) => upload.finish(INDEXES, done));
    await call((done) => store.objects.create("holdfast/owners/1", BYTES, done));
    assert.deepEqual(
      paths().filter((path) => (statSync(path).mode & forbidden) !== 0),
      [],
    );
  }
});

test("an unmounted store takes no upload and reports no loss, until it returns or is replaced", async (context) => {
  const { store, upload, paths } = await begin(context, 0o700);
  const { location } = store;
  const away = `${location}-away`;
  const put = () => call((done) => store.objects.put("holdfast/report", BYTES, done));
  await call((done) => store.objects.create("holdfast/owners/0000000001", BYTES, done));
  await call((done) => upload.finish(INDEXES, done));
  const other = store.upload({ ...SEGMENT, id: "c".repeat(22) });
  context.after(() => other.close());
  upload.close();
  await put();

  renameSync(location, away);
  mkdirSync(location);
  await assert.rejects(put(), /no longer leads to the store.*Mount it again/);
  await assert.rejects(
    call((done) => other.write(BYTES, done)),
    /no longer leads to the store/,
  );
  const read = await new Promise((done) => store.readRecords(SEGMENT, 0, new Uint8Array(1), done));
  assert.equal((read as { isDamage?: boolean }).isDamage, false);
  assert.deepEqual(paths(), []);

  rmSync(location, { recursive: true });
  renameSync(away, location);
  await put();

  renameSync(location, away);
  context.after(() => rmSync(away, { recursive: true }));
  mkdirSync(join(location, "holdfast"), { recursive: true });
  writeFileSync(join(location, "holdfast", "replacement"), "");
  await put();
});

test("segments and objects are read while uploads wait for their syncs", async (context) => {
  const { store, upload } = await begin(context, 0o700);
  await call((done) => upload.finish(INDEXES, done));
  const file = await open(process.execPath);
  await file.close();
  let release = (): void => {};
  const synced = new Promise<void>((resolve) => {
    release = resolve;
  });
  context.mock.method(Object.getPrototypeOf(file), "datasync", () => synced);
  const slow = [1, 2, 3].map((partition) => store.upload({ ...SEGMENT, partition }));
  const finished = slow.map((each) => call((done) => each.finish(INDEXES, done)));
  const into = Buffer.alloc(BYTES.length);
  await new Promise((done) => store.readRecords(SEGMENT, 0, into, done));
  assert.deepEqual(into, BYTES);
  assert.deepEqual(await new Promise((done) => store.objects.get("missing", done)), { value: null });
  release();
  await Promise.all(finished);
  for (const each of slow) each.close();
});
