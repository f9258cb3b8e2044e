import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { setImmediate } from "node:timers/promises";
import type { NodeConfig } from "../../core/config/node-config.ts";
import { AuditFile } from "./audit-file.ts";

const folder = mkdtempSync(join(tmpdir(), "holdfast-audit-"));
after(() => rmSync(folder, { recursive: true, maxRetries: 5 }));

const open = (path: string | null) => AuditFile.open({ nodeId: 1, optionalText: () => path } as unknown as NodeConfig);

/** Waits until the file reports dropped entries. Returns the numbers of stored and dropped entries. */
async function countsIn(path: string): Promise<[stored: number, dropped: number]> {
  while (!/"dropped".*\n$/.test(readFileSync(path, { encoding: "utf8", flag: "a+" }).slice(-200))) await setImmediate();
  const lines = readFileSync(path, "utf8").trimEnd().split("\n");
  return [lines.length - 1, JSON.parse(lines[lines.length - 1]).entries];
}

test("the audit log is off by default, and a file that cannot be written is an error", () => {
  assert.equal(open(null), undefined);
  assert.match(
    String(open(join(folder, "none", "a"))),
    /^holdfast\.audit\.log=.*: the file cannot be written \(ENOENT\)/,
  );
});

test("entries that arrive faster than the disk takes them are dropped and counted", async () => {
  const audit = open(join(folder, "burst")) as AuditFile;
  for (let i = 0; i < 600; i++) audit.write(0, { text: "x".repeat(10_000) });
  const [stored, dropped] = await countsIn(join(folder, "burst"));
  assert.ok(dropped > 0);
  assert.deepEqual([stored + dropped, audit.dropped], [600, dropped]);
});

test("entries that the disk rejects are counted once it works again", async () => {
  const path = join(folder, "blocked");
  const audit = open(path) as AuditFile;
  rmSync(path);
  mkdirSync(path);
  audit.write(0, { event: "lost" });
  while (audit.dropped === 0) await setImmediate();
  rmSync(path, { recursive: true });
  audit.write(0, { event: "stored" });
  assert.deepEqual(await countsIn(path), [1, 1]);
});
