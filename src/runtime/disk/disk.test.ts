import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import fs, {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { DiskError, type DiskFile } from "../../core/ports/index.ts";
import { NodeClock } from "../time/clock.ts";
import { NodeLoop } from "../time/loop.ts";
import { processDescriptors } from "./descriptors.ts";
import { NodeDisk } from "./disk.ts";

const root = mkdtempSync(join(tmpdir(), "holdfast-disk-"));
after(() => rmSync(root, { recursive: true, force: true }));
const disk = new NodeDisk();
let count = 0;

function folder(): string {
  const path = `${root}/d${++count}`;
  mkdirSync(path);
  return path;
}

function done(start: (completion: { onDiskDone(error: DiskError | null): void }) => void): Promise<DiskError | null> {
  return new Promise((resolve) => {
    let inCall = true;
    start({
      onDiskDone: (error) => {
        assert.equal(inCall, false, "reported in a later turn");
        resolve(error);
      },
    });
    inCall = false;
  });
}

function read(file: DiskFile, position: number, into: Uint8Array): Promise<{ error: DiskError | null; count: number }> {
  return new Promise((resolve) => {
    file.read(position, into, { onDiskRead: (error, bytes) => resolve({ error, count: bytes }) });
  });
}

function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

function code(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    assert.ok(error instanceof DiskError, String(error));
    return error.code;
  }
  return "";
}

test("files and directories are created, listed in order, renamed and removed", () => {
  const path = folder();
  disk.makeDirectory(`${path}/b/c`);
  disk.makeDirectory(`${path}/b/c`);
  disk.open(`${path}/a`, true).close();
  disk.open(`${path}/B`, true).close();
  symlinkSync(`${path}/b`, `${path}/link`);
  symlinkSync(`${path}/nowhere`, `${path}/broken`);
  assert.deepEqual(disk.list(path), [
    { name: "B", isDirectory: false },
    { name: "a", isDirectory: false },
    { name: "b", isDirectory: true },
    { name: "broken", isDirectory: false },
    { name: "link", isDirectory: true },
  ]);
  disk.rename(`${path}/b`, `${path}/moved`);
  assert.ok(disk.exists(`${path}/moved/c`) && !disk.exists(`${path}/b`));
  disk.remove(`${path}/a`);
  disk.remove(`${path}/a`);
  assert.equal(disk.exists(`${path}/a`), false);
});

test("removing a file frees its name immediately and closes its descriptor soon afterwards", async () => {
  const path = folder();
  const { openCount } = processDescriptors();
  for (let i = 0; i < 100; i++) {
    const file = disk.open(`${path}/a`, true);
    assert.equal(file.size(), 0);
    file.writeSync(bytes("old"), 0);
    file.close();
    disk.remove(`${path}/a`);
  }
  while (processDescriptors().openCount > openCount) await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual(disk.list(path), []);
});

test("the disk reports the total and usable space of a directory's file system", () => {
  const space = disk.space(folder());
  assert.ok(space !== null && space.usableBytes > 0 && space.totalBytes >= space.usableBytes);
  assert.throws(() => disk.space(`${root}/missing`), DiskError);
});

test("space is counted in the file system's blocks, even if it prefers larger transfers", (t) => {
  const sharedFolder = { type: 0, bsize: 2 ** 20, frsize: 4096, blocks: 1000, bavail: 10, files: 0, ffree: 0 };
  const { mock } = t.mock.method(fs, "statfsSync", () => sharedFolder);
  syncBuiltinESMExports();
  t.after(() => {
    mock.restore();
    syncBuiltinESMExports();
  });
  assert.deepEqual(disk.space(root), { totalBytes: 4_096_000, usableBytes: 40_960 });
});

test("system errors become DiskErrors with code and path", async () => {
  const path = folder();
  assert.equal(
    code(() => disk.list(`${path}/none`)),
    "ENOENT",
  );
  assert.equal(
    code(() => disk.open(`${path}/none`, false)),
    "ENOENT",
  );
  assert.equal(
    code(() => disk.readFile(`${path}/none`)),
    "ENOENT",
  );
  assert.equal(
    code(() => disk.rename(`${path}/none`, `${path}/other`)),
    "ENOENT",
  );
  assert.match(
    code(() => disk.remove(path)),
    /^(EISDIR|EPERM)$/,
  );
  assert.equal(
    code(() => disk.writeFileAtomicallySync(`${path}/none/file`, bytes("x"))),
    "ENOENT",
  );
  const error = await done((completion) => disk.writeFileAtomically(`${path}/none/file`, bytes("x"), completion));
  assert.equal(error?.code, "ENOENT");
  assert.equal(error?.path, `${path}/none/file`);
  const unsynced = await done((completion) => disk.syncDirectory(`${path}/none`, completion));
  // On Windows, a directory sync does nothing, because the file system journals file names anyway.
  assert.equal(unsynced?.code, process.platform === "win32" ? undefined : "ENOENT");
});

test("a directory can be renamed while its files are open, and the files stay usable", () => {
  const path = folder();
  disk.makeDirectory(`${path}/orders-0`);
  const file = disk.open(`${path}/orders-0/records`, true);
  file.writeSync(bytes("before"), 0);
  disk.rename(`${path}/orders-0`, `${path}/deleted`);
  disk.makeDirectory(`${path}/orders-0`);
  file.writeSync(bytes(" and after"), 6);
  file.close();
  assert.equal(readFileSync(`${path}/deleted/records`, "utf8"), "before and after");
  assert.deepEqual(disk.list(`${path}/orders-0`), []);
});

test("files can be written in chunks, read, truncated and extended", async () => {
  const file = disk.open(`${folder()}/log`, true);
  assert.equal(
    await done((completion) => file.write(0, [bytes("one"), bytes(""), bytes("two"), bytes("three")], completion)),
    null,
  );
  assert.equal(await done((completion) => file.write(11, [bytes("four")], completion)), null);
  assert.equal(await done((completion) => file.sync(completion)), null);
  assert.equal(file.size(), 15);
  const into = new Uint8Array(20);
  assert.deepEqual(await read(file, 3, into), { error: null, count: 12 });
  assert.equal(new TextDecoder().decode(into.subarray(0, 12)), "twothreefour");
  assert.deepEqual(await read(file, 15, into), { error: null, count: 0 });
  assert.equal(file.readSync(into, 2, 3, 0), 3);
  assert.equal(new TextDecoder().decode(into.subarray(2, 5)), "one");
  assert.equal(file.readSync(into, 0, 20, 11), 4, "a short read only at the end of the file");
  file.truncate(3);
  file.truncate(5);
  file.writeSync(bytes("!"), 5);
  file.syncSync();
  assert.deepEqual([...disk.readFile(file.path)], [...bytes("one"), 0, 0, ...bytes("!")]);
  assert.ok(Math.abs(file.modifiedMs() - Date.now()) < 60_000 && Number.isInteger(file.modifiedMs()));
  file.close();
});

test("a write with more chunks than one system call accepts is written in full", async () => {
  const file = disk.open(`${folder()}/log`, true);
  const chunks = Array.from({ length: 5000 }, (_, i) => Uint8Array.of(i & 0xff, i >> 8));
  assert.equal(await done((completion) => file.write(0, chunks, completion)), null);
  const content = disk.readFile(file.path);
  assert.equal(content.length, 10_000);
  for (let i = 0; i < 5000; i++) assert.equal(content[2 * i] | (content[2 * i + 1] << 8), i);
  file.close();
});

test("concurrent operations on one file each report their own result", async () => {
  const file = disk.open(`${folder()}/log`, true);
  await Promise.all(
    Array.from({ length: 100 }, (_, i) =>
      done((completion) => file.write(i * 4, [bytes(String(1000 + i))], completion)),
    ),
  );
  const results = await Promise.all(
    Array.from({ length: 100 }, async (_, i) => {
      const into = new Uint8Array(4);
      await read(file, i * 4, into);
      return new TextDecoder().decode(into);
    }),
  );
  assert.deepEqual(
    results,
    Array.from({ length: 100 }, (_, i) => String(1000 + i)),
  );
  file.close();
});

test("closing a file completes its pending operations and rejects new ones", async () => {
  const file = disk.open(`${folder()}/log`, true);
  const written = done((completion) => file.write(0, [bytes("last words")], completion));
  const synced = done((completion) => file.sync(completion));
  file.close();
  file.close();
  assert.equal(await written, null);
  assert.equal(await synced, null);
  assert.equal(readFileSync(file.path, "utf8"), "last words");
  assert.throws(() => file.size(), /after it was closed/);
});

test("a write to a full disk fails with ENOSPC", async (t) => {
  if (!existsSync("/dev/full")) return t.skip("this system has no /dev/full");
  const file = disk.open("/dev/full", false);
  const error = await done((completion) => file.write(0, [bytes("a"), bytes("b")], completion));
  assert.equal(error?.code, "ENOSPC");
  assert.equal(error?.path, "/dev/full");
  file.close();
});

test("concurrent atomic writes apply in order and leave no temporary files", async () => {
  const path = folder();
  disk.writeFileAtomicallySync(`${path}/meta`, bytes("first, and longer"));
  assert.equal(readFileSync(`${path}/meta`, "utf8"), "first, and longer");
  const changed = bytes("second");
  const outcomes = [
    done((completion) => disk.writeFileAtomically(`${path}/meta`, changed, completion)),
    done((completion) => disk.writeFileAtomically(`${path}/meta`, bytes("third"), completion)),
    done((completion) => disk.writeFileAtomically(`${path}/other`, bytes("another"), completion)),
    done((completion) => disk.writeFileAtomically(`${path}/meta`, bytes("fourth"), completion)),
  ];
  changed.fill(0);
  assert.deepEqual(await Promise.all(outcomes), [null, null, null, null]);
  assert.equal(readFileSync(`${path}/meta`, "utf8"), "fourth");
  assert.deepEqual(disk.list(path), [
    { name: "meta", isDirectory: false },
    { name: "other", isDirectory: false },
  ]);
});

test("removing a tree does not follow symbolic links", async () => {
  const path = folder();
  mkdirSync(`${path}/tree/a/b`, { recursive: true });
  mkdirSync(`${path}/kept`);
  writeFileSync(`${path}/kept/file`, "");
  for (let i = 0; i < 50; i++) writeFileSync(`${path}/tree/a/${i}`, "");
  writeFileSync(`${path}/tree/a/b/leaf`, "");
  symlinkSync(`${path}/kept`, `${path}/tree/link`);
  assert.equal(await done((completion) => disk.removeTree(`${path}/tree`, completion)), null);
  assert.ok(!existsSync(`${path}/tree`) && existsSync(`${path}/kept/file`));
  assert.equal(await done((completion) => disk.removeTree(`${path}/tree`, completion)), null);
});

test("a directory lock is exclusive within a process until it is released", () => {
  const path = folder();
  const lock = disk.lock(path);
  assert.equal(
    code(() => disk.lock(path)),
    "ELOCKED",
  );
  symlinkSync(path, `${path}-link`);
  assert.equal(
    code(() => new NodeDisk().lock(`${path}-link`)),
    "ELOCKED",
    "also by another path",
  );
  lock.release();
  disk.lock(path).release();
  assert.equal(
    code(() => disk.lock(`${path}/none`)),
    "ENOENT",
  );
});

test("the lock of a killed process is released immediately, even if its lock file remains", async () => {
  const path = folder();
  const module = new URL("./directory-lock.ts", import.meta.url).href;
  const script = `import { lockDirectory } from ${JSON.stringify(module)}; lockDirectory(${JSON.stringify(path)}); console.log("held"); setInterval(() => {}, 1000);`;
  const child = spawn(process.execPath, ["--input-type=module", "-e", script], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  await new Promise((resolve) => child.stdout.once("data", resolve));
  try {
    disk.lock(path);
    assert.fail("two processes got the lock");
  } catch (error) {
    assert.ok(error instanceof DiskError && error.code === "ELOCKED");
    assert.match(error.message, new RegExp(`\\(${child.pid}\\)`), "the error names the owner");
  }
  const gone = new Promise((resolve) => child.once("exit", resolve));
  child.kill("SIGKILL");
  await gone;
  disk.lock(path).release();
});

test("the boot id stays the same until the machine restarts", () => {
  assert.ok(disk.bootId().length > 8);
  assert.equal(new NodeDisk().bootId(), disk.bootId());
});

test("reading a file that another program has truncated stops at the new end", async () => {
  const file = disk.open(`${folder()}/log`, true);
  file.writeSync(bytes("0123456789"), 0);
  truncateSync(file.path, 4);
  assert.deepEqual(await read(file, 2, new Uint8Array(8)), { error: null, count: 2 });
  file.close();
});

test("with an event loop, small writes run synchronously but report completion later", async () => {
  const path = `${folder()}/log`;
  const file = new NodeDisk(new NodeLoop(new NodeClock())).open(path, true);
  const reports = [
    done((completion) => file.write(0, [bytes("one")], completion)),
    done((completion) => file.write(3, [bytes("two"), bytes("three")], completion)),
  ];
  file.close();
  assert.equal(readFileSync(path, "utf8"), "onetwothree");
  assert.deepEqual(await Promise.all(reports), [null, null]);
});

test("with an event loop, a failed write is reported with its error code", {
  skip: !existsSync("/dev/full"),
}, async () => {
  const file = new NodeDisk(new NodeLoop(new NodeClock())).open("/dev/full", false);
  const error = await done((completion) => file.write(0, [bytes("x")], completion));
  assert.equal(error?.code, "ENOSPC");
  file.close();
});

test("syncs are skipped while data does not need to survive a machine crash", {
  skip: process.platform !== "linux" && "only Linux has a file that cannot be synced",
}, async () => {
  let needsSync = false;
  const lenient = new NodeDisk(null, () => needsSync);
  const file = lenient.open("/dev/full", false);
  const sync = () =>
    new Promise<string | null>((resolve) => file.sync({ onDiskDone: (error) => resolve(error?.code ?? null) }));
  file.syncSync();
  assert.equal(await sync(), null);
  needsSync = true;
  assert.throws(() => file.syncSync());
  assert.notEqual(await sync(), null);
  file.close();
});

test("a file that a rename replaces is freed in the background, because that may wait for the disk", {
  skip: process.platform === "win32" && "Windows cannot replace an open file",
}, () => {
  const path = `${folder()}/file`;
  writeFileSync(path, "old");
  writeFileSync(`${path}.tmp`, "new");
  const before = processDescriptors().openCount;
  disk.rename(`${path}.tmp`, path);
  assert.deepEqual([readFileSync(path, "utf8"), processDescriptors().openCount], ["new", before + 1]);
});
