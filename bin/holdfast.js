#!/usr/bin/env node
// The package's command. It is not built, so that an incomplete installation can report the
// problem. It is CommonJS, because starting Node's loader for ES modules takes time.
const problem = require("../cjs/installation.cjs").problem();
if (problem === null) {
  require("../cjs/library.cjs")("cli");
} else {
  process.stderr.write(`${problem}\n`);
  process.exitCode = 1;
}
