// For `import`. An old Node or a missing build is reported here, before Node reads the library.
import { createRequire } from "node:module";

// Importing a CommonJS file would make Node load a parser for its exports.
createRequire(import.meta.url)("../cjs/installation.cjs").check();
// Jest's sandbox fails if concurrent imports share a module, so the files in this folder take turns.
const last = Symbol.for("holdfast.import");
globalThis[last] = Promise.allSettled([globalThis[last]]).then(() => import("../dist/lib/index.js"));
const library = await globalThis[last];

export const { Holdfast, HoldfastError, Namespace } = library;
