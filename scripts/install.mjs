// Installs the build's dependencies if they are missing. Also decides whether npm's lifecycle
// scripts need to run a build.
import {
  accessSync,
  constants,
  existsSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { homedir, tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { changedMs, digest, readStamp, root, step } from "./build.mjs";
import { onInterruption } from "./interruption.mjs";

const STAMP = join(root, "node_modules", ".holdfast-install");
/** The file in which npm records what it has installed. */
const RECORD = join(root, "node_modules", ".package-lock.json");
const LOCK = join(root, "package-lock.json");
/**
 * Options for npm. The last three reset options that commands such as `npm pack --dry-run` and `npm
 * install --global` would pass on to the nested npm process.
 */
const OPTIONS = [
  ...["--include=dev", "--no-audit", "--no-fund", "--ignore-scripts"],
  ...["--no-dry-run", "--no-global", "--no-package-lock-only"],
];

/**
 * Installs the locked packages if some are missing, or if the lock file or the platform has changed
 * since the last installation. Node's version does not matter, because all native modules use
 * Node-API. The scope "product" leaves out the workspace `test/tools`.
 *
 * @param {"product" | "all"} scope
 */
export async function install(scope = "all") {
  const stampFor = (each) => digest([readFileSync(LOCK), process.platform, process.arch, each]);
  const isIntact = isInstalledAsRecorded() && hasTools();
  const isComplete = isIntact && (scope === "product" || isInstalled("holdfast-test-tools"));
  if (isComplete && [scope, "all"].map(stampFor).includes(readStamp(STAMP))) return;
  const isInstalledManually = changedMs(RECORD) >= Math.max(changedMs(LOCK), changedMs(STAMP));
  if (!isComplete || !(isInstalledManually || isInstalling())) {
    // `npm ci` would first delete the packages that a cluster from `npm start` may be using.
    const command = isIntact && existsSync(RECORD) ? ["install", "--no-save"] : ["ci"];
    await installLocked(scope === "all" ? command : [...command, "--workspaces=false"]);
  }
  writeFileSync(STAMP, stampFor(scope));
}

/**
 * Returns whether `prepack` or `preprepare` has to run a build. npm and pnpm run `prepack` before
 * packing. They run `preprepare` when installing from git, and after installing a clone's
 * dependencies. (The script is not called `prepare`, because npm would warn about that when it
 * installs the archive.) No build is needed for `npm ci` in a clone or for an installation without
 * development tools, because `npm start` and `npm test` build what they need.
 */
export function isBuildNeeded() {
  return !isInstalling() || (hasTools() && process.env.npm_command !== "ci");
}

/** Returns whether npm or pnpm has just installed the dependencies of this folder. */
function isInstalling() {
  const { npm_lifecycle_event: event, npm_command: command, npm_config_local_prefix: project } = process.env;
  if (event !== "preprepare") return false;
  // pnpm does not report where it installs, so assume this folder if all development tools are
  // present.
  if (!process.env.npm_config_user_agent?.startsWith("npm/")) return hasTools();
  return (command === "install" || command === "ci") && project !== undefined && realpathSync(project) === root;
}

async function installLocked(command) {
  if (process.env.HOLDFAST_TESTED_CLONE === root)
    throw new Error(`A test must not reinstall the dependencies of ${root}, because other tests are using them.`);
  // npm needs a cache that it can write to, even if the home directory is read-only.
  const isCacheReadOnly = !isWritable(process.env.npm_config_cache ?? join(homedir(), ".npm"));
  const cache = isCacheReadOnly ? mkdtempSync(join(tmpdir(), "holdfast-npm-")) : null;
  const forget = onInterruption(() => {
    if (cache !== null) rmSync(cache, { recursive: true, force: true });
  });
  try {
    await step("Installing dependencies", "npm", [
      ...command,
      ...OPTIONS,
      ...(cache === null ? [] : ["--cache", cache]),
    ]);
  } finally {
    forget();
    if (cache !== null) rmSync(cache, { recursive: true, force: true });
  }
}

/** Returns whether this user can write to a folder, or create it. */
function isWritable(folder) {
  if (!existsSync(folder)) return dirname(folder) !== folder && isWritable(dirname(folder));
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/**
 * Returns whether all packages that npm recorded as installed still exist. Some may be missing
 * after an interrupted installation, or if folders were deleted. pnpm and yarn write no record, so
 * their installations count as complete.
 */
export function isInstalledAsRecorded(folder = root) {
  const record = join(folder, "node_modules", ".package-lock.json");
  if (!existsSync(record)) return true;
  const { packages } = JSON.parse(readFileSync(record, "utf8"));
  return Object.entries(packages).every(([path, { optional }]) => optional || existsSync(join(folder, path)));
}

function hasTools() {
  return isInstalled("typescript");
}

function isInstalled(name) {
  return existsSync(join(root, "node_modules", name, "package.json"));
}
