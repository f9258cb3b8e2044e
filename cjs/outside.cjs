"use strict";
// Node's own `require`. Jest runs test files in a sandbox that cannot load ES modules, so Node loads a
// single copy of the package outside the sandbox.
const { createRequire } = require("node:vm").runInThisContext("process").getBuiltinModule("node:module");
module.exports = createRequire(__filename);
