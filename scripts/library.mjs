// Makes the package's library and command line run from cached code; see
// docs/decisions/0007-bundle-the-broker-into-one-file.md.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { collectAssigned } from "./constants.mjs";

/**
 * The entry points that run from cached code. They share one copy of the package. The others stay
 * plain ES modules, which a bundler can follow.
 */
export const CACHED_ENTRIES = ["index", "vitest", "jest", "jest-teardown", "cli"];

/** Returns the file of an entry point's bundle, relative to dist/lib. */
export function entryFile(name) {
  return CACHED_ENTRIES.includes(name) ? `chunks/entry-${name}.js` : `${name}.js`;
}

/** A plugin that adds the files that call the loader. */
export function cachedLibrary() {
  return {
    name: "cached-library",
    writeBundle({ dir }, files) {
      requireNoCycle(files);
      for (const name of CACHED_ENTRIES) {
        const { exports } = files[entryFile(name)];
        writeFileSync(join(dir, `${name}.js`), name === "cli" ? COMMAND_LINE : moduleText(name, exports));
      }
    },
  };
}

const PRELUDE = `import { createRequire } from "node:module";
const require = createRequire(import.meta.url);
const loader = () => require("../program/loader.cjs");`;

const COMMAND_LINE = `${PRELUDE}
loader().run(require.resolve("./${entryFile("cli")}"));
`;

/**
 * The loader runs code outside any sandbox, so a test runner that has one loads the modules itself. It
 * gets one entry point at a time, because Jest fails if concurrent imports share a module.
 */
function moduleText(name, exports) {
  const file = JSON.stringify(`./${entryFile(name)}`);
  const lines = exports.map((each) =>
    each === "default" ? "export default loaded.default;" : `export const ${each} = loaded.${each};`,
  );
  return `${PRELUDE}
const isInSandbox = require("node:vm").runInThisContext("Object") !== Object;
const last = Symbol.for("holdfast.import");
const importInTurn = () => (globalThis[last] = Promise.allSettled([globalThis[last]]).then(() => import(${file})));
const loaded = isInSandbox ? await importInTurn() : loader().load(require.resolve(${file}));
${lines.join("\n")}
`;
}

/** Throws unless `scriptOfModule`, which does not parse, will keep the meaning of a file with this syntax tree. */
export function requireLoadable(name, { body }) {
  const fail = (problem) => {
    throw new Error(`The file "${name}" of dist/lib cannot run from cached code, because ${problem}.`);
  };
  const assignedLater = new Set();
  const visit = (node, isInFunction) => {
    const text = node.type === "TemplateElement" ? node.value.raw : node.type === "Literal" ? node.raw : "";
    if (/\bimport(\(|\.meta\b)/.test(text)) fail(`this string looks like an import: ${text}`);
    const isFunction = node.type.includes("Function");
    if (isFunction && !isInFunction) collectAssigned(node, assignedLater);
    for (const value of Object.values(node)) {
      for (const child of Array.isArray(value) ? value : [value])
        if (typeof child?.type === "string") visit(child, isInFunction || isFunction);
    }
  };
  for (const statement of body) visit(statement, false);
  // `assignedLater` also has the names of local variables, which often equal those of functions.
  const variables = body.flatMap((each) => (/^(let|var)$/.test(each.kind) ? each.declarations : []));
  const isReassigned = (name) => assignedLater.has(name) && variables.some(({ id }) => id.name === name);
  for (const { local } of body.flatMap((each) => (each.type === "ExportNamedDeclaration" ? each.specifiers : [])))
    if (isReassigned(local.name)) fail(`it reassigns ${local.name}, which another file imports`);
}

function requireNoCycle(files) {
  const checked = new Set();
  const check = (name, importers) => {
    if (importers.includes(name)) throw new Error(`Files of dist/lib import each other: ${importers.join(", ")}.`);
    if (checked.has(name)) return;
    for (const each of files[name]?.imports ?? []) check(each, [...importers, name]);
    checked.add(name);
  };
  for (const name of Object.keys(files)) check(name, []);
}
