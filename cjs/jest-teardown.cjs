"use strict";
require("./installation.cjs").check();
module.exports = require("./library.cjs")("jest").globalTeardown;
