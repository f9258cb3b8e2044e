"use strict";
// Reports why this installation cannot run, before loading any code that would fail with a stack
// trace. This file must also run on older Node releases.
const { existsSync } = require("node:fs");
const { dirname, join } = require("node:path");

const root = dirname(__dirname);

/** Returns the message for a version of Node that is too old, or null. Bun and Deno report the Node that they imitate. */
exports.nodeProblem = (version = process.versions.node) =>
  Number.parseInt(version, 10) < 26 ? `Holdfast requires Node.js 26 or newer; this is ${version}.` : null;

/** Returns a message with the problem and its remedy, or null if this installation can run. */
exports.problem = () => exports.nodeProblem() ?? buildProblem();

function buildProblem() {
  const library = join(root, "dist", "lib");
  const isClone = existsSync(join(root, "src"));
  const missing = ["cli.cjs", "index.js"].map((name) => join(library, name)).find((path) => !existsSync(path));
  if (missing !== undefined && !isClone) {
    return (
      `This package of Holdfast was made without its build: ${missing} is missing.\n` +
      "It was packed, or installed from git, with --ignore-scripts. Pack or install it again without this option. An archive that `npm pack` " +
      "made in a clone without this option can be installed with --ignore-scripts."
    );
  }
  const absent = missing ?? (isClone ? missingDependency() : null);
  if (absent === null) return null;
  return `Holdfast is not completely installed: ${absent} is missing.\nRun \`npm start\` in ${root}, which installs and builds what is missing.`;
}

/**
 * Throws if this installation cannot run. The error has no stack trace, because a trace would not
 * help to find the cause.
 */
exports.check = () => {
  const problem = exports.problem();
  if (problem === null) return;
  const error = new Error(problem);
  error.stack = `Error: ${problem}`;
  throw error;
};

function missingDependency() {
  const { dependencies } = require("../package.json");
  const missing = Object.keys(dependencies).find((name) => {
    // Resolving a package takes a millisecond.
    if (existsSync(`${root}/node_modules/${name}/package.json`)) return false;
    try {
      require("node:module").createRequire(__filename).resolve(name);
      return false;
    } catch (error) {
      // Any other code means that the package exists, but only for `import`.
      return error.code === "MODULE_NOT_FOUND";
    }
  });
  return missing === undefined ? null : `the package ${missing}`;
}
