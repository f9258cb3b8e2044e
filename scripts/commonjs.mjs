// Writes dist/cjs, which contains the files for `require`.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";

/** The files in dist/lib that get such a file. Jest's have their own in cjs/. */
const LIBRARIES = ["index", "vitest", "testcontainers", "protocol", "sim"];

export async function writeCommonJs(root) {
  mkdirSync(join(root, "dist", "cjs"), { recursive: true });
  for (const name of LIBRARIES)
    writeFileSync(join(root, "dist", "cjs", `${name}.cjs`), codeText(name, await exportsOf(root, name)));
}

/** Writes their declarations. `modules` maps names of files in dist/lib to their modules below dist/types. */
export async function writeCommonJsTypes(root, modules) {
  for (const name of LIBRARIES) {
    const names = await exportsOf(root, name);
    const types = typesAmong(join(root, "dist", "types", `${modules[name]}.d.ts`), names);
    writeFileSync(join(root, "dist", "cjs", `${name}.d.cts`), typesText(modules[name], names, types));
  }
}

async function exportsOf(root, library) {
  return Object.keys(await import(pathToFileURL(join(root, "dist", "lib", `${library}.js`)).href));
}

function codeText(library, names) {
  const lines = names.map((name) => `exports.${name} = loaded.${name};`);
  return `"use strict";
require("../../cjs/installation.cjs").check();
const loaded = require("../../cjs/outside.cjs")("../dist/lib/${library}.js");
Object.defineProperty(exports, "__esModule", { value: true });
${lines.join("\n")}
`;
}

/**
 * Returns the text of a declaration file. An exported value hides the type of the same name from
 * `export type *`, so such types are exported explicitly.
 */
function typesText(module, names, types) {
  const from = `from "../types/${module}.js" with { "resolution-mode": "import" };`;
  const lines = [`import type * as api ${from}`, `export type * ${from}`];
  for (const name of names) {
    if (name === "default") lines.push("declare const byDefault: typeof api.default;", "export default byDefault;");
    else lines.push(`export declare const ${name}: typeof api.${name};`);
    if (types.has(name)) lines.push(`export type ${name} = api.${name};`);
  }
  return `${lines.join("\n")}\n`;
}

/**
 * Returns the subset of `names` that are also types: classes, and values that share their name with
 * a type.
 */
function typesAmong(path, names) {
  const found = new Set();
  const texts = [readFileSync(path, "utf8")];
  for (const [, name] of texts[0].matchAll(/from "(\.{1,2}\/[^"]+)"/g)) {
    texts.push(readFileSync(join(dirname(path), name).replace(/\.js$/, ".d.ts"), "utf8"));
  }
  for (const text of texts) {
    for (const [, name] of text.matchAll(/^export (?:declare )?(?:abstract )?(?:class|interface|type|enum) (\w+)/gm)) {
      if (names.includes(name)) found.add(name);
    }
  }
  return found;
}
