// For `import`. A missing build is reported here, before Node looks for it.
import { createRequire } from "node:module";

// Importing a CommonJS file would make Node load a parser for its exports.
createRequire(import.meta.url)("../cjs/installation.cjs").check();
const library = await import("../dist/lib/index.js");

export const { Holdfast, HoldfastError, Namespace } = library;
