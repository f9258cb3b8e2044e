"use strict";
const outside = require("./outside.cjs");

/** Returns the exports of one of the entry points that run from cached code. */
module.exports = (name) =>
  outside("../dist/program/loader.cjs").load(outside.resolve(`../dist/lib/chunks/entry-${name}.js`));
