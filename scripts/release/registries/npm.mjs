// @ts-check
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { archiveOf, NAMES } from "../names.mjs";
import { VERSION } from "../payload.mjs";
import { requireFile, requireVariable, run } from "./registry.mjs";

/** @type {import("./registry.mjs").Registry} */
export function npm(directory, address, scratch) {
  // npm documents no limit. test/package/package.test.ts has ours.
  const archive = requireFile(join(directory, `${archiveOf(NAMES.npm)}-${VERSION}.tgz`), Infinity);
  const settings = join(scratch, "npmrc");
  const { host, pathname } = new URL(address);
  const token = `//${host}${pathname.replace(/\/?$/, "/")}:_authToken=${requireVariable("NPM_TOKEN")}\n`;
  writeFileSync(settings, token, { mode: 0o600 });
  return () =>
    void run("npm", "publish", archive, "--access=public", `--registry=${address}`, `--userconfig=${settings}`);
}
