// A module that a broker's process imports before its program. It shifts the wall clock by the number
// of ms in a file, which it polls.
import { readFileSync } from "node:fs";

const readShift = (): number => Number(readFileSync(process.env.PROOF_CLOCK_FILE ?? "", "utf8"));
const realNow = Date.now;
let shiftMs = readShift();
Date.now = () => realNow() + shiftMs;
setInterval(() => {
  shiftMs = readShift();
}, 200).unref();
