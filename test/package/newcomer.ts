import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { withRegistryAccess } from "../support/registry-access.ts";
import { repositoryRoot } from "../support/repository.ts";

export const root = repositoryRoot();

const NOBODY = 65_534;
const isRoot = process.getuid?.() === 0;
const canLeaveNetwork = isRoot && spawnSync("unshare", ["--net", "ip", "link", "set", "lo", "up"]).status === 0;
/** Reason why commands cannot run as another user and without a network; null if they can. */
export const skipReason = canLeaveNetwork
  ? null
  : "switching users and leaving the network need root and network namespaces";

const AS_NOBODY = ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups", "--"];
const WITHOUT_NETWORK = ["unshare", "--net", "--", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"];

/**
 * Command for the main use case: it starts a cluster of three brokers, sends a record through it,
 * and prints the record.
 */
export const ROUND_TRIP_COMMAND = [
  ...["holdfast", "exec", "--topic", "orders:3:3", "--", "sh", "-c"],
  "echo hello | holdfast produce orders && holdfast consume orders --from-beginning",
];

/**
 * Option for `npm install` that revalidates the cache. Packages outside the lock file need it,
 * because a stale cache may lack the versions that they depend on.
 */
export const REVALIDATE = "--no-prefer-offline";

/** Settings that turn off registry requests that are not needed for an installation. */
const NO_EXTRA_REQUESTS = {
  npm_config_prefer_offline: "true",
  npm_config_audit: "false",
  npm_config_fund: "false",
  npm_config_update_notifier: "false",
};

/** Runs a command as the current user, and returns its standard output. */
export function run(cwd: string, command: string, ...args: string[]): string {
  return runWithNode(process.execPath, cwd, command, ...args);
}

/** Runs a command like `run`, but with the given `node` executable first on the PATH. */
export function runWithNode(node: string, cwd: string, command: string, ...args: string[]): string {
  const env = { ...withRegistryAccess(), ...NO_EXTRA_REQUESTS, PATH: pathWith(node) };
  return printed({ cwd, env }, command, args);
}

function pathWith(node: string): string {
  return [dirname(node), process.env.PATH].join(delimiter);
}

function printed(options: { cwd: string; env?: NodeJS.ProcessEnv }, command: string, args: readonly string[]): string {
  const { status, stdout, stderr, error } = spawnSync(command, args, { ...options, encoding: "utf8" });
  assert.equal(status, 0, `${command} ${args.join(" ")}: ${error ?? ""}${stdout}${stderr}`);
  return stdout;
}

/**
 * Returns the npm settings that this machine needs to reach its registry. All other settings are
 * those of a new user.
 */
function registrySettings(): NodeJS.ProcessEnv {
  const found: NodeJS.ProcessEnv = {};
  for (const name of ["registry", "cafile"]) {
    const value = run(root, "npm", "config", "get", name).trim();
    if (value !== "null" && value !== "undefined" && value !== "") found[`npm_config_${name}`] = value;
  }
  for (const name of ["HTTPS_PROXY", "https_proxy"])
    if (process.env[name] !== undefined) found[name] = process.env[name];
  return found;
}

/**
 * A new user's working folder, which contains clones and empty projects. Its path contains spaces
 * and non-Latin characters.
 */
export class Workplace {
  readonly folder: string;
  private readonly top: string;
  private readonly registry = registrySettings();

  constructor() {
    this.top = mkdtempSync(join(tmpdir(), "first-hour-"));
    this.folder = join(this.top, "Meine Versuche, первый час, 東京");
    mkdirSync(this.folder);
    mkdirSync(join(this.top, "home"), { mode: 0o555 });
    mkdirSync(join(this.top, "tmp"));
    chmodSync(join(this.top, "tmp"), 0o1777);
    // Other users need access to the folder.
    for (const path of [this.top, tmpdir()]) {
      const { mode } = statSync(path);
      if ((mode & 0o001) === 0) chmodSync(path, mode | 0o001);
    }
  }

  remove(): void {
    rmSync(this.top, { recursive: true, force: true });
  }

  /** Clones the committed files, without any build output. */
  clone(name: string): string {
    const at = join(this.folder, name);
    // With hard links, a change of the clone's owner would also affect the repository's objects.
    run(this.folder, "git", "clone", "--quiet", "--no-hardlinks", root, at);
    return at;
  }

  /** Packs a clone. Returns the path of the archive. */
  pack(clone: string, name: string, ...options: string[]): string {
    const at = this.emptyFolder(name);
    run(clone, "npm", "pack", "--silent", "--pack-destination", at, ...options);
    return join(at, readdirSync(at)[0]);
  }

  /** Creates an empty project, and installs `packages` in it. */
  project(name: string, ...packages: string[]): string {
    const at = this.emptyFolder(name);
    writeFileSync(
      join(at, "package.json"),
      '{ "name": "mine", "version": "1.0.0", "private": true, "type": "module" }',
    );
    if (packages.length > 0) run(at, "npm", "install", "--ignore-scripts", ...packages);
    return at;
  }

  emptyFolder(name: string): string {
    const at = join(this.folder, name);
    mkdirSync(at);
    return at;
  }

  /**
   * Runs a command as a new user would, as far as this machine permits: not as root, with a
   * read-only home directory, and without a network unless `isOnline` is true.
   */
  asNewcomer(cwd: string, command: readonly string[], isOnline = false): string {
    const env = {
      PATH: pathWith(process.execPath),
      HOME: join(this.top, "home"),
      TMPDIR: join(this.top, "tmp"),
      ...NO_EXTRA_REQUESTS,
      ...this.registry,
    };
    if (isRoot) run(this.top, "chown", "-R", `${NOBODY}:${NOBODY}`, cwd);
    const words = [...(canLeaveNetwork && !isOnline ? WITHOUT_NETWORK : []), ...(isRoot ? AS_NOBODY : []), ...command];
    return printed({ cwd, env: isOnline ? withRegistryAccess(env) : env }, words[0], words.slice(1));
  }
}
