import { fileURLToPath } from "node:url";
import { NO_CACHED_CODE, runBundle, snapshotKey } from "./bundled-program.js";

// Entry point of `node --build-snapshot`. It loads the broker's program, but starts nothing. A process
// that starts from the snapshot runs main.ts as usual, which finds the program already loaded. So the
// top-level code of the program's modules must not depend on the environment, the time or chance.

/** The modules of Node that a snapshot can contain. */
const SUPPORTED = /^(node:)?(buffer|crypto|fs|net|os|path|url|util|v8|zlib)$/;

function requireInSnapshot(name: string): unknown {
  if (SUPPORTED.test(name)) return process.getBuiltinModule(name);
  const later = (): Record<string | symbol, unknown> => process.getBuiltinModule(name) as Record<string, unknown>;
  // Modules call this function at their top level.
  const createRequire = (from: string) => (id: string) =>
    process.getBuiltinModule("node:module").createRequire(from)(id);
  return new Proxy({}, { get: (_, key) => (key === "createRequire" ? createRequire : later()[key]) });
}

const path = fileURLToPath(new URL("serve-node.cjs", import.meta.url));
const { exports, isCached } = runBundle(path, requireInSnapshot);
// Without the functions that a broker has compiled, a snapshot is slower than the cached code.
if (!isCached) process.exit(NO_CACHED_CODE);
exports.compileStartCodecs();
Object.defineProperty(globalThis, snapshotKey(path), { value: exports });
