// @ts-check
// Go has no upload: a module in a folder is published by a tag that begins with the folder's path.
import { root } from "../../build.mjs";
import { VERSION } from "../payload.mjs";
import { run } from "./registry.mjs";

const FOLDER = "bindings/go";

/** @type {import("./registry.mjs").Registry} */
export function go(_directory, address) {
  const [, module] = /^module (.*)/m.exec(run("git", "-C", root, "show", `HEAD:${FOLDER}/go.mod`)) ?? [];
  const major = Number.parseInt(VERSION, 10);
  const end = `/${FOLDER}${major < 2 ? "" : `/v${major}`}`;
  if (!/^[^/]+\.[^/]+\//.test(module) || !module.endsWith(end))
    throw new Error(`The committed Go module is ${module}, but must be the repository's address and ${end}.`);
  return () => void run("git", "-C", root, "push", address, `HEAD:refs/tags/${FOLDER}/v${VERSION}`);
}
