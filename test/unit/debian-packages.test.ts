import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";

const { attribute } = await import(new URL("../../scripts/release/debian-packages.mjs", import.meta.url).href);
const skip = !existsSync("/var/lib/dpkg/status") && "the image is built only with dpkg";

test("the image takes a package's own library, and refuses one that is no package's", { skip }, (context) => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), "holdfast-packages-")));
  process.env.DPKG_ADMINDIR = join(root, "dpkg");
  context.after(() => {
    delete process.env.DPKG_ADMINDIR;
    rmSync(root, { recursive: true });
  });
  const [link, own, newer] = ["libtea.so.6", "libtea.so.6.0.1", "libtea.so.6.0.2"].map((name) => join(root, name));
  mkdirSync(join(root, "dpkg/info"), { recursive: true });
  for (const [name, text] of Object.entries({
    status: "Package: tea\nStatus: install ok installed\nVersion: 1\nArchitecture: all\n",
    "info/tea.list": `${link}\n${own}\n`,
    "info/tea.md5sums": `${hash("md5", own)}  ${own.slice(1)}\n`,
  }))
    writeFileSync(join(root, "dpkg", name), text);
  for (const path of [own, newer]) writeFileSync(path, path);

  for (const target of [own, newer]) {
    rmSync(link, { force: true });
    symlinkSync(target, link);
    assert.deepEqual(attribute([link]), [{ path: link, source: own, owner: "tea" }]);
  }
  assert.throws(() => attribute([link, newer]), /libtea\.so\.6\.0\.2, which belongs to no package/);
  writeFileSync(own, "overwritten");
  assert.throws(() => attribute([link]), /libtea\.so\.6\.0\.1, which differs from that of tea/);
});
