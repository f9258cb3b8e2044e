import { fileURLToPath } from "node:url";
import { DISTRIBUTION } from "../../runtime/distribution.ts";

/** Returns the path of the bundle that runs a broker. */
export function brokerProgram(): string {
  return fileURLToPath(new URL("program/main.cjs", DISTRIBUTION));
}
