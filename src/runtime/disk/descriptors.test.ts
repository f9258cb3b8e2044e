import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";

// Each test starts its own process, because the open file limit is per process.

const root = mkdtempSync(join(tmpdir(), "holdfast-descriptors-"));
after(() => rmSync(root, { recursive: true, force: true }));
const skip = process.platform === "win32" ? "Windows has no ulimit" : false;

function runWith(openFiles: number, script: string): string {
  const parts = `
    const at = ${JSON.stringify(new URL(".", import.meta.url).href)};
    const root = ${JSON.stringify(root)};
    const { NodeDisk } = await import(at + "disk.ts");
    const { processDescriptors } = await import(at + "descriptors.ts");
    const { openFileLimit } = await import(at + "open-file-limit.ts");
    const { FilePool, PooledFile } = await import(at + "../../core/storage/files/file-pool.ts");
    const { NodeLoop } = await import(at + "../time/loop.ts");
    const { NodeClock } = await import(at + "../time/clock.ts");
    const { openSync } = await import("node:fs");
    const disk = new NodeDisk(new NodeLoop(new NodeClock()));
    const bytes = (text) => new TextEncoder().encode(text);
    const done = (start) => new Promise((resolve, reject) =>
      start({ onDiskDone: (error) => (error === null ? resolve() : reject(error)) }));
    const exhaust = () => {
      try {
        for (;;) openSync("/dev/null", "r");
      } catch (error) {
        if (error.code !== "EMFILE") throw error;
      }
    };
  `;
  const words = ["-c", `ulimit -n ${openFiles} && exec "$@"`, "sh", process.execPath, "--input-type=module", "-e"];
  const { status, stdout, stderr } = spawnSync("sh", [...words, parts + script], { encoding: "utf8" });
  assert.equal(status, 0, stderr);
  return stdout.trim();
}

test("the reported open file limit matches the process's actual limit", { skip }, () => {
  assert.equal(runWith(123, "console.log(openFileLimit())"), "123");
});

test("an open file limit that is too low is reported by doctor and prevents a broker from starting", { skip }, () => {
  const main = new URL("../../../bin/holdfast.js", import.meta.url).pathname;
  const run = (openFiles: number, ...args: string[]) =>
    spawnSync("sh", ["-c", `ulimit -n ${openFiles} && exec "$@"`, "sh", process.execPath, main, ...args], {
      encoding: "utf8",
    });
  assert.match(run(200, "doctor").stdout, /^no {2}open files: This process can open only 200 .* Raise the limit/m);
  assert.match(run(1024, "doctor").stdout, /^ok {2}open files: up to 1024/m);
  const config = join(root, "server.properties");
  writeFileSync(
    config,
    `node.id=1\nprocess.roles=controller\ncontroller.quorum.voters=1@127.0.0.1:1\nlog.dirs=${root}/none\n`,
  );
  // With an even lower limit, Node may fail to load the program.
  const { status, stderr } = run(63, "serve", "--config", config);
  assert.equal(status, 1);
  assert.match(
    stderr,
    /^holdfast: This process can open only 63 files .* a broker needs at least 64\. Raise the limit/,
  );
});

test("ten times more files than the limit allows can be written, synced and read concurrently", { skip }, () => {
  const script = `
    const pool = new FilePool(disk, 4096);
    const files = Array.from({ length: 1000 }, (_, i) => new PooledFile(pool, root + "/log-" + i));
    await Promise.all(files.map((file, i) => done((end) => file.open(true).write(0, [bytes("record " + i)], end))));
    await Promise.all(files.map((file) => done((end) => file.sync(end))));
    const texts = await Promise.all(files.map((file) => new Promise((resolve, reject) => {
      const into = new Uint8Array(20);
      file.open(false).read(0, into, {
        onDiskRead: (error, count) => error === null ? resolve(new TextDecoder().decode(into.subarray(0, count))) : reject(error),
      });
    })));
    console.log(texts.filter((text, i) => text === "record " + i).length);
  `;
  assert.equal(runWith(100, script), "1000");
});

test("a thousand small files can be replaced concurrently", { skip }, () => {
  const script = `
    const names = Array.from({ length: 1000 }, (_, i) => root + "/checkpoint-" + i);
    await Promise.all(names.flatMap((name) => [
      done((end) => disk.writeFileAtomically(name, bytes(name), end)),
      done((end) => disk.syncDirectory(root, end)),
    ]));
    console.log(names.filter((name) => new TextDecoder().decode(disk.readFile(name)) === name).length);
  `;
  assert.equal(runWith(100, script), "1000");
});

test("files can still be written when connections have taken all descriptors", {
  skip,
}, () => {
  const script = `
    const pool = new FilePool(disk, 4096);
    const files = Array.from({ length: 100 }, (_, i) => new PooledFile(pool, root + "/crowded-" + i));
    files[0].open(true);
    exhaust();
    for (const [i, file] of files.entries()) file.open(true).writeSync(bytes("record " + i), 0);
    disk.writeFileAtomicallySync(root + "/small", bytes("small"));
    const texts = files.map((file) => new TextDecoder().decode(disk.readFile(file.path)));
    console.log(disk.list(root).length > 100, texts.filter((text, i) => text === "record " + i).length);
    process.exit(0);
  `;
  assert.equal(runWith(100, script), "true 100");
});
