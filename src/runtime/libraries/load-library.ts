import { createRequire } from "node:module";
import { DISTRIBUTION } from "../distribution.js";

/** The libraries that few programs need. `scripts/bundle-libraries.mjs` bundles each into a file of its own. */
interface Libraries {
  "aws-credentials": typeof import("./aws-credentials.js");
  openid: typeof import("./openid.js");
}

/** Returns a library, and loads it the first time. */
export function loadLibrary<Name extends keyof Libraries>(name: Name): Libraries[Name] {
  return createRequire(DISTRIBUTION)(`./libraries/${name}.cjs`);
}
