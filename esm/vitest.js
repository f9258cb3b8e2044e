// For `import`. It takes turns with index.js.
import { createRequire } from "node:module";

createRequire(import.meta.url)("../cjs/installation.cjs").check();
const last = Symbol.for("holdfast.import");
globalThis[last] = Promise.allSettled([globalThis[last]]).then(() => import("../dist/lib/vitest.js"));
const library = await globalThis[last];

export const { globalSetup, holdfast, namespace, sharedBootstrapServers, sharedClientSettings } = library;
export default library.default;
