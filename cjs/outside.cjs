"use strict";
// Node's own `require`. Jest runs test files in a sandbox that cannot load ES modules, so Node loads a
// single copy of the package outside the sandbox.
const outside = require("node:vm").runInThisContext("process");
const load = outside.getBuiltinModule("node:module").createRequire(__filename);

module.exports = (path) => {
  const loaded = load(path);
  // Only the sandbox's globals show how long the running test has left (src/embedded/waiting/test-time.ts).
  outside[Symbol.for("holdfast.watchTestRunner")]?.(globalThis);
  return loaded;
};
