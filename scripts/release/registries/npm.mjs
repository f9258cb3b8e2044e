// @ts-check
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { archiveOf, NAMES } from "../names.mjs";
import { VERSION } from "../payload.mjs";
import { requireFile, run, tokenUnlessTrusted } from "./registry.mjs";

/** @type {import("./registry.mjs").Registry} */
export function npm(directory, address, scratch) {
  // npm documents no limit. test/package/package.test.ts has ours.
  const archive = requireFile(join(directory, `${archiveOf(NAMES.npm)}-${VERSION}.tgz`), Infinity);
  const settings = join(scratch, "npmrc");
  const registry = new URL(address.replace(/\/?$/, "/"));
  const token = tokenUnlessTrusted("NPM_TOKEN");
  const login = token === null ? "" : `//${registry.host}${registry.pathname}:_authToken=${token}\n`;
  writeFileSync(settings, login, { mode: 0o600 });
  return async () => {
    const published = await publishedIntegrity(registry);
    if (published === undefined)
      run("npm", "publish", archive, "--access=public", `--registry=${address}`, `--userconfig=${settings}`);
    else if (published !== `sha512-${createHash("sha512").update(readFileSync(archive)).digest("base64")}`)
      throw new Error(`${NAMES.npm}@${VERSION} is already published, with other contents than ${archive}.`);
  };
}

/**
 * Returns the checksum of this version, if the registry shows one. If it hides one, it rejects the upload.
 * @type {(registry: URL) => Promise<string | undefined>}
 */
async function publishedIntegrity(registry) {
  const response = await fetch(new URL(NAMES.npm.replace("/", "%2f"), registry));
  const text = await response.text();
  return response.ok ? JSON.parse(text).versions?.[VERSION]?.dist.integrity : undefined;
}
