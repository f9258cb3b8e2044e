// A module that a broker's process imports before its program. The first opening of each file that is already in a
// folder takes as long as on a disk with an empty cache, and adds a byte to a tally.
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";

const SEEK_MS = 10;
const { PROOF_COLD_FOLDER: folder = "", PROOF_COLD_TALLY: tally = "" } = process.env;
const cold = new Set(fs.readdirSync(folder).map((name) => `${folder}/${name}`));
const neverNotified = new Int32Array(new SharedArrayBuffer(4));

const { openSync } = fs;
fs.openSync = (path, ...rest) => {
  if (cold.delete(String(path))) {
    Atomics.wait(neverNotified, 0, 0, SEEK_MS);
    fs.appendFileSync(tally, ".");
  }
  return openSync(path, ...rest);
};
syncBuiltinESMExports();
