// Bundles the modules that tsc wrote; see docs/decisions/0007-bundle-the-broker-into-one-file.md.
import { existsSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { chunkGroups, programGroups } from "./chunks.mjs";
import { writeCommonJs } from "./commonjs.mjs";
import { withConstants } from "./constants.mjs";
import { completeNotices } from "./notices.mjs";
import { writeTypes } from "./types.mjs";

/** The package's exports: file names in dist/lib, mapped to the modules that they bundle. */
export const ENTRIES = {
  index: "index",
  vitest: "embedded/vitest",
  jest: "embedded/jest",
  "jest-teardown": "embedded/jest-teardown",
  testcontainers: "embedded/switching/testcontainers",
  protocol: "core/protocol/index",
  sim: "sim/index",
};

/** All files in dist/lib that other code loads by name. */
const LIB_ENTRIES = {
  ...ENTRIES,
  cli: "cli/main",
  "cluster-host": "embedded/switching/cluster-host",
  "kafka-tools": "cli/kafka-tools/main",
  // The Helm chart's hook loads this one from the image, so its name must not change.
  certificates: "cluster/security/certificates",
};

/**
 * Libraries that are bundled, so that users need not install them. Only a small part of each
 * library is used.
 */
const BUNDLED = ["@bufbuild/protobuf", "@cfworker/json-schema", "aws4fetch", "jose", "yaml"];

/** Bundles the program that runs a broker. Returns its sources. @type {(root: string) => Promise<string[]>} */
export async function bundleProgram(root) {
  const compiled = (name) => join(root, "dist", "src", `${name}.js`);
  process.stderr.write("Bundling the broker …\n");
  const modules = [];
  const write = async (input, options) => modules.push(...(await writeBundle(root, "program", input, options)));
  // The entry point only loads the program. The program is a CommonJS file, because Node
  // can cache the compiled code of scripts but not of modules. The entry point is CommonJS too, so
  // that a broker does not start Node's ES module loader.
  const entry = { main: compiled("runtime/process/main") };
  await write(entry, { format: "cjs", external: [/\/serve-node\.js$/] });
  const program = { "serve-node": compiled("runtime/process/serve-node") };
  await write(program, { replaces: false, format: "cjs", groups: programGroups(root) });
  // The worker has its own bundle, because code that it shares with the broker's program would
  // otherwise end up in a third file.
  await write({ "worker-thread": compiled("runtime/codecs/worker-thread") }, { replaces: false });
  return modules.map((path) => relative(join(root, "dist"), path).replace(/\.js$/, ".ts"));
}

/** Bundles the other files of the package: library, command line, CommonJS and, if tsc has written declarations, types. */
export async function bundle(root, { withTypes }) {
  const compiled = (name) => join(root, "dist", "src", `${name}.js`);
  process.stderr.write("Bundling …\n");
  const modules = Object.entries(LIB_ENTRIES);
  await writeBundle(root, "lib", Object.fromEntries(modules.map(([name, module]) => [name, compiled(module)])), {
    groups: chunkGroups(root, Object.values(LIB_ENTRIES)),
  });
  completeNotices(join(root, "dist", "lib", "licenses.md"));
  if (withTypes) writeTypes(root, Object.values(ENTRIES));
  const { index, vitest, testcontainers, protocol, sim } = ENTRIES;
  await writeCommonJs(root, { index, vitest, testcontainers, protocol, sim }, { withTypes });
}

/** Returns the paths of all modules that the bundler has read. */
async function writeBundle(root, folder, input, { replaces = true, format = "es", external = [], groups = [] } = {}) {
  const { build } = await import("vite");
  const extension = format === "es" ? "js" : "cjs";
  const isProgram = "serve-node" in input;
  const modules = [];
  await build({
    root,
    configFile: false,
    logLevel: "warn",
    publicDir: false,
    plugins: [
      {
        name: "source-maps-of-tsc",
        load(path) {
          modules.push(path);
          return withSourceMap(path);
        },
        renderChunk(code) {
          return withConstants(code, this.parse(code));
        },
      },
    ],
    ssr: { noExternal: BUNDLED },
    build: {
      ssr: true,
      license: folder === "lib" && { fileName: "licenses.md" },
      target: "node26",
      outDir: join(root, "dist", folder),
      emptyOutDir: replaces,
      minify: false,
      sourcemap: true,
      rolldownOptions: {
        // Disable two warnings that the first build in a clone would print. One is about the time
        // that our plugin takes, and the other is about dynamic imports of modules that
        // `chunkGroups` puts into the same file.
        checks: { bundlerTimings: false, ineffectiveDynamicImport: false },
        experimental: { attachDebugInfo: "none" },
        input,
        external,
        // The optional parts take the core from the program's file, which therefore exports more than its module.
        ...(isProgram && { preserveEntrySignatures: "allow-extension" }),
        output: {
          format,
          strict: format === "cjs",
          codeSplitting: { groups },
          entryFileNames: `[name].${extension}`,
          chunkFileNames: `chunks/[name]-[hash].${extension}`,
          // `import()` fails in code that V8 has loaded from a cache.
          dynamicImportInCjs: !isProgram,
          comments: { legal: true, annotation: false, jsdoc: false },
          // Removing comments and indentation halves the size. Functions and classes keep their names,
          // for stack traces and profiles. A single character outside Latin-1 would make V8 use two
          // bytes for every character. The library keeps its lines, because Node prints the line of an uncaught error.
          minify: {
            compress: false,
            mangle: { toplevel: true, keepNames: true },
            codegen: { removeWhitespace: folder !== "lib", asciiOnly: true },
          },
        },
      },
    },
  });
  return modules;
}

/**
 * Returns the code of a compiled file with tsc's source map, so that positions in the bundle refer
 * to the TypeScript sources; null if there is no source map.
 */
function withSourceMap(path) {
  const map = `${path}.map`;
  if (!existsSync(map)) return null;
  return { code: readFileSync(path, "utf8"), map: JSON.parse(readFileSync(map, "utf8")) };
}
