// Builds the products that are wanted and outdated. Writes to standard error only if there is something to build.
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { bundle, bundleProgram, EXPORTED_MODULES } from "./bundle.mjs";
import { bundleLibraries } from "./bundle-libraries.mjs";
import { writeCommonJsTypes } from "./commonjs.mjs";
import { compress } from "./compress.mjs";
import { endChild, isInterrupted, onInterruption } from "./interruption.mjs";
import { completePageNotices } from "./notices.mjs";
import { buildTabWorker } from "./tab-worker.mjs";
import { writeTypes } from "./types.mjs";

export const root = dirname(dirname(fileURLToPath(import.meta.url)));

const WEB = join(root, "src", "console", "web");
const IN_WEB_FOLDER = /^src[\\/](console|learn)[\\/]web[\\/]/;
const TEST = /\.test\.ts$/;
/** The compiler is a Go program, which by default spends a quarter of its time on collecting garbage. */
const COMPILER_ENVIRONMENT = { GOGC: "400", GOMEMLIMIT: "2GiB" };

/**
 * The products of the build, each after those that it `needs`. Each is current if its `outputs` exist in dist, and the
 * files that it `reads` have not changed. `make` may return more files that it has read.
 */
const PRODUCTS = {
  libraries: { outputs: ["libraries"], folders: ["libraries"], reads: isLibrary, make: () => bundleLibraries(root) },
  program: {
    outputs: ["program/main.cjs", "program/serve-node.cjs"],
    folders: ["program"],
    needs: ["libraries"],
    reads: isBuildScript,
    make: () => bundleProgram(root),
  },
  bundles: {
    outputs: ["lib/cli.cjs", "lib/index.js", "cjs/index.cjs"],
    folders: ["lib", "cjs"],
    needs: ["program"],
    reads: isBundled,
    make: () => bundle(root),
  },
  tab: { outputs: ["tab/releases"], folders: ["tab"], reads: isBundled, make: buildTab },
  pages: { outputs: ["web/index.html"], folders: ["web"], reads: (path) => IN_WEB_FOLDER.test(path), make: buildPages },
  declarations: {
    outputs: ["declarations/src/index.d.ts"],
    reads: isBundled,
    make: () => tsc("Checking the product's types", "tsconfig.node.json"),
  },
  types: {
    outputs: ["types/index.d.ts", "cjs/index.d.cts"],
    folders: ["types"],
    needs: ["declarations", "bundles"],
    reads: isBundled,
    make: buildTypes,
  },
  "test-types": { needs: ["declarations"], reads: isCompiled, make: () => tsc("Checking the tests' types", ".") },
  // Pages may import types from anywhere in `src`.
  "page-types": { reads: isProductSource, make: () => tsc("Checking the pages' types", WEB) },
};
export const ALL_PRODUCTS = Object.keys(PRODUCTS);
/** The products that a running Holdfast uses. */
export const RUNNING_PRODUCTS = ["bundles", "tab", "pages"];

/**
 * Brings the `wanted` products up to date. Deletes the other products if they are outdated, so that nothing can run
 * them.
 *
 * @param {readonly string[]} wanted
 */
export async function build(wanted = ALL_PRODUCTS) {
  if (wanted.length === 0) return;
  mkdirSync(join(root, "dist"), { recursive: true });
  const states = fileStates();
  const needed = new Set(wanted);
  for (const name of needed) for (const each of PRODUCTS[name].needs ?? []) needed.add(each);
  const updates = new Map();
  for (const [name, { needs = [] }] of Object.entries(PRODUCTS)) {
    const update = () => updateProduct(name, needed.has(name), states);
    updates.set(name, Promise.all(needs.map((each) => updates.get(each))).then(update));
  }
  await Promise.all(updates.values());
}

/** A product's stamp has the digest of its inputs, followed by the files that `make` returned. */
async function updateProduct(name, isWanted, states) {
  const { outputs = [], folders = [], reads, make } = PRODUCTS[name];
  const stampFor = (listed = []) => {
    const more = new Set(listed.filter((path) => states.has(path)));
    const inputs = [...states].filter(([path]) => dirname(path) === "." || reads(path) || more.has(path));
    return [digest(inputs.map(([, state]) => state)), ...more].join("\n");
  };
  const stamp = readStamp(stampOf(name));
  if (exist(outputs) && stamp === stampFor(stamp.split("\n"))) return;
  rmSync(stampOf(name), { force: true });
  for (const folder of folders) rmSync(join(root, "dist", folder), { recursive: true, force: true });
  if (isWanted) writeFileSync(stampOf(name), stampFor(await make()));
}

function stampOf(name) {
  return join(root, "dist", `.holdfast-${name}`);
}

function exist(outputs) {
  return outputs.every((path) => existsSync(join(root, "dist", path)));
}

function isCompiled(path) {
  return /\.tsx?$/.test(path) && !IN_WEB_FOLDER.test(path);
}

function isProductSource(path) {
  return path.startsWith("src") && !TEST.test(path);
}

function isBundled(path) {
  return (isCompiled(path) && isProductSource(path)) || isBuildScript(path);
}

function isBuildScript(path) {
  return /^scripts[\\/][\w-]+\.mjs$/.test(path);
}

function isLibrary(path) {
  return /^src.runtime.libraries./.test(path) || isBuildScript(path);
}

async function buildTypes() {
  writeTypes(root, Object.values(EXPORTED_MODULES));
  await writeCommonJsTypes(root, EXPORTED_MODULES);
}

/** Returns when a file was last changed, in ms since 1970; 0 if it does not exist. */
export function changedMs(path) {
  return statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

/** Builds the simulated brokers of the console's page at /tab/. */
async function buildTab() {
  const folder = join(root, "dist", "tab");
  const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  process.stderr.write("Building the simulated brokers for the page …\n");
  await buildTabWorker(root, join(folder, "releases", version));
  compress(folder);
}

/** Builds the console's pages, and returns the modules in them. */
async function buildPages() {
  const folder = join(root, "dist", "web");
  process.stderr.write("Building the console's pages …\n");
  const modules = new Set();
  const listModules = {
    name: "list-modules",
    buildEnd() {
      for (const id of this.getModuleIds()) modules.add(relative(root, id.replace(/\?\w+$/, "")));
    },
  };
  const vite = await import("vite");
  await vite.build({ configFile: join(WEB, "vite.config.ts"), logLevel: "warn", plugins: [listModules] });
  completePageNotices(folder);
  compress(join(folder, "assets"));
  return [...modules];
}

function tsc(title, project) {
  const program = join(root, "node_modules", "typescript", "bin", "tsc");
  return step(title, process.execPath, [program, "--build", project], COMPILER_ENVIRONMENT);
}

/** Returns the text of a stamp; "" if there is none. */
export function readStamp(path) {
  return existsSync(path) ? readFileSync(path, "utf8") : "";
}

/** Maps the path of each possible input to a text that changes whenever the file does. */
function fileStates() {
  // Manifests count by their contents, because npm rewrites them even if nothing has changed.
  const manifests = readdirSync(root).filter((name) => /^(tsconfig|package).*\.json$/.test(name));
  const states = new Map(manifests.map((name) => [name, readFileSync(join(root, name), "utf8")]));
  const paths = ["src", "test", "bench", "proof", "docs", "scripts"].flatMap((folder) =>
    collect(join(root, folder), /^[^.]/),
  );
  for (const path of paths.sort()) {
    const name = path.slice(root.length + 1);
    const { mtimeMs, size } = statSync(path);
    states.set(name, `${name} ${mtimeMs} ${size}\n`);
  }
  return states;
}

/** Returns the paths of the files below `folder` whose names match. */
export function collect(folder, pattern) {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true });
  return entries
    .filter((each) => !each.isDirectory() && pattern.test(each.name))
    .map((each) => join(each.parentPath, each.name));
}

export function digest(parts) {
  const hash = createHash("sha256");
  for (const part of parts) hash.update(part);
  return hash.digest("hex");
}

/**
 * Runs a build step. Its output goes to standard error, because standard output belongs to the
 * program that starts afterwards. (`up --json` prints one line there.)
 */
export function step(title, command, args, environment = {}) {
  process.stderr.write(`${title} …\n`);
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      cwd: root,
      env: { ...environment, ...process.env },
      stdio: ["ignore", 2, 2],
      shell: process.platform === "win32" && command === "npm",
    });
    const forget = onInterruption(() => endChild(child));
    child.on("error", (error) => reject(new Error(`${title}: ${command} could not be started: ${error.message}`)));
    child.on("close", (code) => {
      if (isInterrupted()) return;
      forget();
      if (code === 0) resolve();
      else reject(new Error(`${title} failed (exit code ${code}).`));
    });
  });
}
