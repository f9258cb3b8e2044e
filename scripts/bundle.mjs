// Bundles the sources; see docs/decisions/0007-bundle-the-broker-into-one-file.md.
import { join, relative } from "node:path";
import { chunkGroups, isScript, programGroups } from "./chunks.mjs";
import { writeCommonJs } from "./commonjs.mjs";
import { withConstants } from "./constants.mjs";
import { completeNotices } from "./notices.mjs";
import { LOADER, linkScripts, scriptHead } from "./script-chunks.mjs";
import { viteOptions } from "./vite-options.mjs";

/** The package's exports: file names in dist/lib, mapped to the modules that they bundle. */
export const EXPORTED_MODULES = {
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
  ...EXPORTED_MODULES,
  cli: "cli/main",
  "cluster-host": "embedded/switching/cluster-host",
  "kafka-tools": "cli/kafka-tools/main",
  // The Helm chart's hook loads this one from the image, so its name must not change.
  certificates: "cluster/security/certificates",
};

/**
 * Libraries that are bundled, so that users need not install them. Only a small part of each
 * library is used, except of commander, whose own files would slow down every command.
 */
const BUNDLED = ["@bufbuild/protobuf", "@cfworker/json-schema", "aws4fetch", "commander", "jose", "yaml"];

const EMPTY = "\0empty";

/** Bundles the program that runs a broker. Returns its sources. @type {(root: string) => Promise<string[]>} */
export async function bundleProgram(root) {
  const source = (name) => join(root, "src", `${name}.ts`);
  process.stderr.write("Bundling the broker …\n");
  const modules = [];
  const write = async (input, options) => modules.push(...(await writeBundle(root, "program", input, options)));
  // The entry point only loads the program. The program is a CommonJS file, because Node
  // can cache the compiled code of scripts but not of modules. The entry point is CommonJS too, so
  // that a broker does not start Node's ES module loader.
  const entry = { main: source("runtime/process/main") };
  await write(entry, { format: "cjs", external: [/\/serve-node\.ts$/] });
  const program = { "serve-node": source("runtime/process/serve-node") };
  await write(program, { replaces: false, format: "cjs", groups: programGroups(root) });
  // The worker has its own bundle, because code that it shares with the broker's program would
  // otherwise end up in a third file.
  await write({ "worker-thread": source("runtime/codecs/worker-thread") }, { replaces: false });
  return modules.map((path) => relative(root, path));
}

/** Bundles the other files of the package: library, command line and CommonJS. */
export async function bundle(root) {
  const source = (name) => join(root, "src", `${name}.ts`);
  process.stderr.write("Bundling …\n");
  const modules = Object.entries(LIB_ENTRIES);
  await writeBundle(root, "lib", Object.fromEntries(modules.map(([name, module]) => [name, source(module)])), {
    groups: chunkGroups(root, Object.values(LIB_ENTRIES)),
  });
  const loader = { [LOADER]: source("runtime/process/script-loader") };
  await writeBundle(root, "lib/chunks", loader, { replaces: false, format: "cjs" });
  completeNotices(join(root, "dist", "lib", "licenses.md"));
  await writeCommonJs(root);
}

/** Returns the paths of all modules that the bundler has read. */
async function writeBundle(root, folder, input, { replaces = true, format = "es", external = [], groups = [] } = {}) {
  const { build } = await import("vite");
  const isProgram = "serve-node" in input;
  const isLibrary = folder === "lib";
  const isScriptFile = ({ name }) => isLibrary && isScript(name);
  const extensionOf = (chunk) => (format === "es" && !isScriptFile(chunk) ? "js" : "cjs");
  const modules = [];
  const options = viteOptions(root, {
    plugins: [
      {
        name: "modules-and-constants",
        load(path) {
          modules.push(path);
        },
        renderChunk(code) {
          return withConstants(code, this.parse(code));
        },
      },
      {
        // Commander needs this module only to start subcommands that are separate programs, and we have none.
        name: "commander-without-child-process",
        enforce: "pre",
        resolveId: (name, importer) =>
          name === "node:child_process" && /[\\/]commander[\\/]/.test(importer) ? EMPTY : null,
        load: (id) => (id === EMPTY ? "export default {};" : null),
      },
      {
        // The parser reads two variables for debugging at each token, which takes a fifth of its time.
        name: "yaml-without-debugging",
        transform(code, id) {
          if (!/node_modules[\\/]yaml[\\/]/.test(id)) return null;
          return { code: code.replace(/\w+\.env\.LOG_(TOKENS|STREAM)/g, "false"), map: null };
        },
      },
      {
        name: "scripts",
        renderChunk(code, chunk) {
          return isLibrary ? { code: linkScripts(code, this.parse(code), chunk), map: null } : null;
        },
      },
    ],
    ssr: { noExternal: BUNDLED },
    build: {
      ssr: true,
      license: isLibrary && { fileName: "licenses.md" },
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
          sourcemapExcludeSources: true,
          strict: format === "cjs",
          codeSplitting: { groups },
          entryFileNames: (chunk) => `[name].${extensionOf(chunk)}`,
          chunkFileNames: (chunk) => `chunks/[name]-[hash].${extensionOf(chunk)}`,
          postBanner: (chunk) => (isScriptFile(chunk) ? scriptHead(chunk) : ""),
          // `import()` fails in code that V8 has loaded from a cache.
          dynamicImportInCjs: !isProgram,
          comments: { legal: true, annotation: false, jsdoc: false },
          // Removing comments and indentation halves the size. Functions and classes keep their names,
          // for stack traces and profiles. A single character outside Latin-1 would make V8 use two
          // bytes for every character. The library keeps its lines, because Node prints the line of an uncaught error.
          minify: {
            compress: false,
            mangle: { toplevel: true, keepNames: true },
            codegen: { removeWhitespace: !isLibrary, asciiOnly: true },
          },
        },
      },
    },
  });
  await build(options);
  return modules;
}
