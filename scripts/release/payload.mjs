// Copies the runnable product, which every released form contains.
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { build, root } from "../build.mjs";
import { install } from "../install.mjs";

const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));

/** The version of the product. */
export const VERSION = manifest.version;
export const DESCRIPTION = manifest.description;

/** Source maps, types and cached code. */
const UNUSED_FILE = /\.(map|[cm]?ts|code)$/;
/** Folders of a dependency that it never loads. Nested packages have their own entries in the lock file. */
const UNUSED_FOLDER = /^(node_modules|tests?|examples|flash|dist\/(iife|umd))\//;

/**
 * Writes the product and its production dependencies into `directory`, after installing and building
 * what is outdated. The entry point is bin/holdfast.js. The result runs on every platform; `native` adds the
 * optional addons for this machine's platform.
 */
export async function writePayload(directory, { native = false } = {}) {
  for (const path of await payloadFiles({ native })) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    copyFileSync(join(root, path), join(directory, path));
  }
}

/** Returns the sorted paths of the files that `writePayload` copies, relative to the repository. */
export async function payloadFiles({ native }) {
  await install();
  await build();
  const files = ["package.json", "LICENSE", "NOTICE", "seed-file.schema.json"];
  const folders = manifest.files.filter((name) => !name.startsWith("!") && !files.includes(name));
  for (const folder of folders) files.push(...filesBelow(join(root, folder)).map((name) => `${folder}/${name}`));
  const { packages } = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8"));
  for (const [folder, { dev, link, optional, devOptional }] of Object.entries(packages)) {
    if (!folder.startsWith("node_modules/") || link || dev) continue;
    if ((optional || devOptional) && !(native && existsSync(join(root, folder)))) continue;
    const names = filesBelow(join(root, folder)).filter((name) => !UNUSED_FOLDER.test(name));
    files.push(...names.map((name) => `${folder}/${name}`));
  }
  return files.filter((path) => !UNUSED_FILE.test(path)).sort();
}

/** Returns the paths of all files below `folder`, relative to it and with forward slashes. */
export function filesBelow(folder) {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? filesBelow(join(folder, entry.name)).map((name) => `${entry.name}/${name}`) : [entry.name],
  );
}
