// Keeps the stripped and compiled sources between the processes of tests and of the simulator. Unlike the variable
// NODE_COMPILE_CACHE, this does not reach the programs that they test.
require("node:module").enableCompileCache(require("node:path").join(__dirname, "..", "node_modules", ".cache", "node"));
