// Builds everything that is outdated. Writes to standard error only if there is something to build.
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { bundle, isBundleStale } from "./bundle.mjs";
import { compress } from "./compress.mjs";
import { endChild, isInterrupted, onInterruption } from "./interruption.mjs";
import { completePageNotices } from "./notices.mjs";

export const root = dirname(dirname(fileURLToPath(import.meta.url)));

const BUILD_STAMP = join(root, "dist", ".holdfast-build");
const WEB_STAMP = join(root, "dist", "web", ".holdfast-build");
const COMPILED = ["src", "test", "bench", "proof"];
/** Files that the console's pages import from outside the console and course folders. */
const IMPORTED_BY_PAGES = [
  "docs/guide/concepts.md",
  "src/admin/clients/client-reports.ts",
  "src/admin/groups/group-rebalance-report.ts",
  "src/admin/groups/share-deliveries-report.ts",
  "src/admin/groups/streams-report.ts",
  "src/admin/health/summary.ts",
  "src/admin/registry/registry-reports.ts",
  "src/admin/registry/schema-choice.ts",
  "src/admin/reports.ts",
  "src/admin/undo-reports.ts",
  "src/core/base/clock-bounds.ts",
  "src/core/base/events.ts",
  "src/core/base/text.ts",
  "src/core/replication/conditional-append.ts",
  "src/learn/tab/chapter-replay.ts",
  "src/learn/tab/link.ts",
  "src/learn/tab/protocol.ts",
  "src/learn/tab/script-actions.ts",
  "src/learn/tab/worker-backend.ts",
  "src/runtime/release.ts",
  "src/schemas/json-text.ts",
  "src/schemas/levels.ts",
];

/**
 * Builds the server and the console's pages if their sources have changed since the last successful
 * build.
 */
export async function build() {
  await Promise.all([buildServer(), buildWeb()]);
}

/** Returns a digest that changes with each new build. */
export function buildDigest() {
  return digest([BUILD_STAMP, WEB_STAMP].map((path) => readFileSync(path)));
}

async function buildServer() {
  const wanted = digest(sources());
  const compiled = ["src/cli/main.js", "src/index.js", "test", "bench", "proof"].map((path) =>
    join(root, "dist", path),
  );
  // tsc does not notice if its output files were deleted, so in that case everything is built
  // again.
  if (!compiled.every((path) => existsSync(path))) rmSync(join(root, "dist"), { recursive: true, force: true });
  if (existsSync(BUILD_STAMP) && readFileSync(BUILD_STAMP, "utf8") === wanted) {
    if (isBundleStale(root)) await bundle(root);
    return;
  }
  rmSync(BUILD_STAMP, { force: true });
  await step("Building", process.execPath, [join(root, "node_modules", "typescript", "bin", "tsc"), "-b"]);
  deleteOrphans(join(root, "dist"));
  await bundle(root);
  mkdirSync(join(root, "dist"), { recursive: true });
  writeFileSync(BUILD_STAMP, wanted);
}

/** Builds the console's pages with Vite if one of their sources has changed. */
async function buildWeb() {
  const web = join(root, "src", "console", "web");
  // The pages import many files of the console and the course, but no server code.
  const serverFolders = ["console/server", "learn/server", "learn/tab"].map((folder) => join(root, "src", folder));
  const found = ["console", "learn"]
    .flatMap((folder) => collect(join(root, "src", folder), /\.(ts|tsx|css|html|svg|json)$/))
    .filter((path) => !serverFolders.some((folder) => path.startsWith(folder)));
  found.push(...IMPORTED_BY_PAGES.map((path) => join(root, path)));
  // The digest covers the lock file's contents, because npm rewrites the file even if nothing has
  // changed.
  const lock = readFileSync(join(root, "package-lock.json"));
  const wanted = digest([lock, ...fileStates(found)]);
  const exists = existsSync(join(root, "dist", "web", "index.html")) && existsSync(WEB_STAMP);
  if (exists && readFileSync(WEB_STAMP, "utf8") === wanted) return;
  rmSync(WEB_STAMP, { force: true });
  const bin = (name, file) => join(root, "node_modules", name, ...file.split("/"));
  await step("Checking the console's pages", process.execPath, [bin("typescript", "bin/tsc"), "-p", web]);
  await step("Building the console's pages", process.execPath, [
    bin("vite", "bin/vite.js"),
    "build",
    web,
    "--config",
    join(web, "vite.config.ts"),
    "--logLevel",
    "warn",
  ]);
  completePageNotices(join(root, "dist", "web"));
  compress(join(root, "dist", "web", "assets"));
  writeFileSync(WEB_STAMP, wanted);
}

function sources() {
  const found = [];
  for (const name of readdirSync(root)) {
    if (/^tsconfig.*\.json$|^package\.json$/.test(name)) found.push(join(root, name));
  }
  for (const folder of COMPILED) collect(join(root, folder), /\.(ts|tsx)$/, found);
  return fileStates(found.filter((path) => !/[\\/]src[\\/](console|learn)[\\/]web[\\/]/.test(path)));
}

function fileStates(paths) {
  return paths.sort().map((path) => {
    const { mtimeMs, size } = statSync(path);
    return `${relative(root, path)} ${mtimeMs} ${size}\n`;
  });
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
export function step(title, command, args) {
  process.stderr.write(`${title} …\n`);
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      cwd: root,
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
