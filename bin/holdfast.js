#!/usr/bin/env node
// The package's command. It is not built, so that an incomplete installation can report the
// problem.
const problem = require("../cjs/installation.cjs").problem();
if (problem === null) {
  if (["serve", "backup"].includes(process.argv[2])) require("../cjs/thread-pool.cjs").sizeThreadPool(process.argv.slice(3), process.env);
  // Deno lacks this cache. Its default place, the temporary directory, is open to other users.
  require("node:module").enableCompileCache?.(require("node:path").join(__dirname, "..", "dist", "compile-cache"));
  void import("../dist/lib/cli.js");
} else {
  process.stderr.write(`${problem}\n`);
  process.exitCode = 1;
}
