"use strict";
// Entry point for `require`. Jest runs test files in a sandbox that cannot load ES modules, so Node
// itself loads the package outside the sandbox.
require("./installation.cjs").check();
const { createRequire } = require("node:vm").runInThisContext("process").getBuiltinModule("node:module");
const loaded = createRequire(__filename)("../dist/lib/jest.js");

// When this module is the global setup, Jest calls it as a function. Only this file can see the
// sandbox's hooks.
const hooks = () => ({ beforeAll: globalThis.beforeAll, afterAll: globalThis.afterAll });
module.exports = Object.assign(() => loaded.default(), loaded, {
  useHoldfast: (options, given = hooks()) => loaded.useHoldfast(options, given),
  useNamespace: (prefix, given = hooks()) => loaded.useNamespace(prefix, given),
});
