import assert from "node:assert/strict";
import { chmodSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { createNodePorts } from "../process/ports.ts";

const skip = process.platform === "win32" && "Windows has no modes";

for (const [what, mode, umask, folder, file] of [
  ["a directory that all may read", 0o755, 0, 0o700, 0o600],
  ["a directory like /tmp", 0o1777, 0, 0o700, 0o600],
  ["a volume with an fsGroup", 0o2777, 0o022, 0o750, 0o640],
  ["the image's directory", 0o775, 0o022, 0o750, 0o640],
  ["a group's directory", 0o770, 0, 0o770, 0o660],
  ["a group's directory", 0o2770, 0o077, 0o700, 0o600],
] as const) {
  test(`a node's files in ${what} get the mode ${file.toString(8)} under the umask ${umask.toString(8)}`, {
    skip,
  }, async (context) => {
    const root = mkdtempSync(join(tmpdir(), "holdfast-modes-"));
    const before = process.umask(umask);
    context.after(() => {
      process.umask(before);
      rmSync(root, { recursive: true });
    });
    chmodSync(root, mode);
    const { disk } = createNodePorts({ logLevel: "error", logFormat: "text", logDescriptor: 2 });
    const log = `${root}/data/orders-0`;
    disk.makeDirectory(log);
    disk.open(`${log}/segment`, true).close();
    disk.writeFileAtomicallySync(`${root}/bootstrap`, new Uint8Array(1));
    await new Promise((onDiskDone) => disk.writeFileAtomically(`${log}/snapshot`, new Uint8Array(1), { onDiskDone }));
    const paths = [`${root}/data`, log, `${log}/segment`, `${root}/bootstrap`, `${log}/snapshot`];
    assert.deepEqual(
      paths.map((path) => statSync(path).mode & 0o777),
      [folder, folder, file, file, file],
    );
  });
}
