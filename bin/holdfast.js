#!/usr/bin/env node
// The package's command. It is not built, so that an incomplete installation can report the
// problem.
const problem = require("../cjs/installation.cjs").problem();
if (problem === null) {
  if (["serve", "backup"].includes(process.argv[2])) require("../cjs/thread-pool.cjs").sizeThreadPool(process.argv.slice(3), process.env);
  require("../dist/lib/chunks/script-loader.cjs").cacheCode(process.argv.slice(2));
  require("../dist/lib/cli.cjs");
} else {
  process.stderr.write(`${problem}\n`);
  process.exitCode = 1;
}
