// Builds the products that are wanted and outdated. Writes to standard error only if there is something to build.
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { bundle, bundleProgram } from "./bundle.mjs";
import { bundleLibraries } from "./bundle-libraries.mjs";
import { compress } from "./compress.mjs";
import { endChild, isInterrupted, onInterruption } from "./interruption.mjs";
import { completePageNotices } from "./notices.mjs";
import { buildTabWorker } from "./tab-worker.mjs";

export const root = dirname(dirname(fileURLToPath(import.meta.url)));

/** The files in which `tsc -b` records what it has written. */
const BUILD_INFOS = ["core", "node", "tests"].map((name) => join(root, "dist", `${name}.tsbuildinfo`));
const COMPILED = ["src", "test", "bench", "proof"];
const WEB = join(root, "src", "console", "web");
const IN_WEB_FOLDER = /^src[\\/](console|learn)[\\/]web[\\/]/;
const TEST = /\.test\.ts$/;
/** The compiler is a Go program, which by default spends a quarter of its time on collecting garbage. */
const COMPILER_ENVIRONMENT = { GOGC: "400", GOMEMLIMIT: "2GiB" };

/**
 * The products of the build. Each is current if its `outputs` exist in dist, and the files that it `reads` have not
 * changed. `make` may return more files that it has read.
 */
const PRODUCTS = {
  modules: { outputs: ["src/cli/main.js", "src/index.js"], reads: isCompiled, make: compile },
  program: {
    outputs: ["program/main.cjs", "program/serve-node.cjs"],
    folders: ["program"],
    reads: isBuildScript,
    make: () => bundleProgram(root),
  },
  bundles: {
    outputs: ["lib/cli.js", "lib/index.js", "cjs/index.cjs"],
    folders: ["lib", "cjs", "types"],
    reads: isBundled,
    make: (scope) => bundle(root, { withTypes: scope === "all" }),
  },
  tab: { outputs: ["tab/releases"], folders: ["tab"], reads: isBundled, make: buildTab },
  pages: { outputs: ["web/index.html"], folders: ["web"], reads: (path) => IN_WEB_FOLDER.test(path), make: buildPages },
  // Pages may import types from anywhere in `src`.
  "page-types": { reads: isProductSource, make: () => tsc("Checking the console's pages", ["-b", WEB]) },
};
export const ALL_PRODUCTS = Object.keys(PRODUCTS);

/**
 * Brings the modules and the `wanted` products up to date. Deletes the other products if they are outdated, so that
 * nothing can run them. The scope "product" leaves out the tests, the type checks and the declarations.
 *
 * @param {readonly string[]} wanted
 * @param {"product" | "all"} scope
 */
export async function build(wanted = ALL_PRODUCTS, scope = "all") {
  const states = fileStates();
  // The library and the command line start the broker's program.
  const needed = ["modules", ...wanted, ...(wanted.includes("bundles") ? ["program"] : [])];
  const update = (name) => updateProduct(name, needed.includes(name), scope, states);
  // tsc does not notice if its output files were deleted, so in that case everything is compiled again.
  if (!exist([...PRODUCTS.modules.outputs, ...(scope === "all" ? COMPILED : [])]))
    for (const path of [stampOf("modules"), ...BUILD_INFOS]) rmSync(path, { force: true });
  const updateServer = async () => {
    await update("modules");
    await bundleLibraries(root);
    await update("program");
    await update("bundles");
    markProgramAsCurrent();
    await update("tab");
  };
  await Promise.all([updateServer(), update("pages"), scope === "all" && update("page-types")]);
}

/**
 * Returns the scope of the build for `npm start`. Once `tsc -b` has run, it must do all compiling,
 * because it would not notice that another run has replaced its output.
 */
export function scopeOfStart() {
  return BUILD_INFOS.some((path) => existsSync(path)) ? "all" : "product";
}

/** A product's stamp has the digest of its inputs, followed by the files that `make` returned. */
async function updateProduct(name, isWanted, scope, states) {
  const { outputs = [], folders = [], reads, make } = PRODUCTS[name];
  const stampFor = (listed = []) => {
    const more = new Set(listed.filter((path) => states.has(path)));
    const inputs = [...states].filter(([path]) => dirname(path) === "." || reads(path) || more.has(path));
    const variant = name === "modules" || name === "bundles" ? scope : "";
    return [digest([variant, ...inputs.map(([, state]) => state)]), ...more].join("\n");
  };
  const stamp = readStamp(stampOf(name));
  if (exist(outputs) && stamp === stampFor(stamp.split("\n"))) return;
  rmSync(stampOf(name), { force: true });
  for (const folder of folders) rmSync(join(root, "dist", folder), { recursive: true, force: true });
  if (isWanted) writeFileSync(stampOf(name), stampFor(await make(scope)));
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

async function compile(scope) {
  // Each thread has its own type checker, which pays off only if much has to be checked.
  const threads = BUILD_INFOS.every((path) => existsSync(path)) ? ["--singleThreaded"] : [];
  await tsc("Building", scope === "all" ? ["-b", ...threads] : ["-p", "tsconfig.product.json"]);
  deleteOrphans(join(root, "dist"));
}

/** `brokerProgram` ignores a bundle that is older than tsc's last run, even if that run changed nothing. */
function markProgramAsCurrent() {
  const program = join(root, "dist", "program", "main.cjs");
  if (existsSync(program) && BUILD_INFOS.some((path) => changedMs(path) > changedMs(program)))
    utimesSync(program, new Date(), new Date());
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

function tsc(title, args) {
  return step(
    title,
    process.execPath,
    [join(root, "node_modules", "typescript", "bin", "tsc"), ...args],
    COMPILER_ENVIRONMENT,
  );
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
  const paths = [...COMPILED, "docs", "scripts"].flatMap((folder) => collect(join(root, folder), /^[^.]/));
  for (const path of paths.sort()) {
    const name = path.slice(root.length + 1);
    const { mtimeMs, size } = statSync(path);
    states.set(name, `${name} ${mtimeMs} ${size}\n`);
  }
  return states;
}

/**
 * Deletes compiled files whose source no longer exists, because the test runner would still run
 * them.
 */
function deleteOrphans(dist) {
  const outputs = [];
  for (const folder of COMPILED) collect(join(dist, folder), /\.js$/, outputs);
  for (const path of outputs) {
    const source = join(root, relative(dist, path)).replace(/\.js$/, "");
    if (existsSync(`${source}.ts`) || existsSync(`${source}.tsx`)) continue;
    for (const suffix of [".js", ".js.map", ".d.ts"]) rmSync(path.replace(/\.js$/, suffix), { force: true });
  }
}

export function collect(folder, pattern, found = []) {
  if (!existsSync(folder)) return found;
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) collect(path, pattern, found);
    else if (pattern.test(entry.name)) found.push(path);
  }
  return found;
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
