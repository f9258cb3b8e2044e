import { createRequire } from "node:module";
import { DISTRIBUTION, RUNS_FROM_SOURCES } from "../distribution.ts";

/** The libraries that few programs need. `scripts/bundle-libraries.mjs` bundles each into a file of its own. */
interface Libraries {
  "aws-credentials": typeof import("./aws-credentials.ts");
  openid: typeof import("./openid.ts");
}

/** Returns a library, and loads it the first time. */
export function loadLibrary<Name extends keyof Libraries>(name: Name): Libraries[Name] {
  return createRequire(DISTRIBUTION)(
    RUNS_FROM_SOURCES ? `../src/runtime/libraries/${name}.ts` : `./libraries/${name}.cjs`,
  );
}
