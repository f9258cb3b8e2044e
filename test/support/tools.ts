import { execFile, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { runProgram } from "../../src/cluster/engines/kafka.ts";
import { withRegistryAccess } from "./registry-access.ts";
import { repositoryRoot } from "./repository.ts";

/**
 * Folder for test dependencies. They are downloaded once, with each language's usual package
 * manager.
 */
export const CACHE = join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "holdfast");

async function run(command: string, args: readonly string[]): Promise<void> {
  const { code, output } = await runProgram(command, args);
  if (code !== 0) throw new Error(`${command} ${args.join(" ")} exited with code ${code}:\n${output}`);
}

/**
 * Returns a folder with the Kafka clients in test/interop/python/requirements.txt, for Python's
 * module path.
 */
export function pythonClients(): Promise<string> {
  return pythonPackages(join(repositoryRoot(), "test", "interop", "python", "requirements.txt"));
}

/** Returns a folder with the packages that the file `requirements` lists. */
export async function pythonPackages(requirements: string): Promise<string> {
  const { output: version } = await runProgram("python3", ["--version"]);
  const state = createHash("sha256").update(readFileSync(requirements)).update(version).digest("hex").slice(0, 12);
  return createOnce(join(CACHE, `python-${state}`), (folder) =>
    run("python3", [
      ...["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--root-user-action=ignore"],
      ...["--target", folder, "-r", requirements],
    ]),
  );
}

/**
 * Returns the reason to skip a test that needs Python, or false if the test can run. In CI, the
 * test always runs, and fails without Python.
 */
export function pythonSkipReason(): string | false {
  if (process.env.CI === "true" || spawnSync("python3", ["-m", "pip", "--version"]).status === 0) return false;
  return "Python 3 with pip (python3 -m pip) is not on the PATH";
}

/** Like `pythonSkipReason`, for any tool. `probe` is an argument with which the tool succeeds. */
export function toolSkipReason(tool: string, probe: string): string | false {
  return process.env.CI !== "true" && spawnSync(tool, [probe]).status !== 0 && `${tool} is not on the PATH`;
}

/** Returns the path of the program in the folder `source`, built with the modules in its go.sum. */
export async function goProgram(source = join(repositoryRoot(), "test", "interop", "go")): Promise<string> {
  const { output: version } = await runProgram("go", ["version"]);
  const hash = createHash("sha256").update(version);
  for (const name of readdirSync(source).sort()) hash.update(readFileSync(join(source, name)));
  const folder = await createOnce(join(CACHE, `go-${hash.digest("hex").slice(0, 12)}`), (target) =>
    run("go", ["-C", source, "build", "-mod=readonly", "-o", join(target, "exchange"), "."]),
  );
  return join(folder, "exchange");
}

/** Returns a folder in which packages are installed that are too large to be development dependencies. */
export function npmPackage(spec: string, ...peers: string[]): Promise<string> {
  return createOnce(join(CACHE, `npm-${spec.replace(/[^\w.]+/g, "-")}`), async (folder) => {
    const args = ["install", "--prefix", folder, "--ignore-scripts", "--no-audit", "--no-fund", spec, ...peers];
    await promisify(execFile)("npm", args, { env: withRegistryAccess() });
  });
}

/** Returns the prefix in which a package of conda-forge is installed. */
export async function condaPackage(name: string, version: string): Promise<string> {
  const installed = await createOnce(join(CACHE, `${name}-${version}`), (folder) =>
    run("micromamba", ["create", "-q", "-y", "-p", join(folder, "env"), "-c", "conda-forge", `${name}=${version}`]),
  );
  return join(installed, "env");
}

export function pythonPath(folder: string): Record<string, string> {
  const { PYTHONPATH: inherited, PYENV_VERSION: chosen } = process.env;
  return {
    PYTHONPATH: inherited ? `${folder}${delimiter}${inherited}` : folder,
    PYTHONDONTWRITEBYTECODE: "1",
    // Outside the repository, pyenv would choose another Python than the one that has installed the packages.
    PYENV_VERSION: chosen ?? readFileSync(join(repositoryRoot(), ".python-version"), "utf8").trim(),
  };
}

/**
 * Creates the folder `target` by calling `fill`, unless the folder already exists. `fill` writes to
 * a temporary folder that is then renamed, so `target` is always complete.
 */
export async function createOnce(target: string, fill: (folder: string) => Promise<void>): Promise<string> {
  if (existsSync(target)) return target;
  mkdirSync(dirname(target), { recursive: true });
  const fresh = mkdtempSync(`${target}-part-`);
  await fill(fresh);
  try {
    renameSync(fresh, target);
  } catch (error) {
    // Another process created the folder at the same time.
    if (!existsSync(target)) throw error;
    rmSync(fresh, { recursive: true, force: true });
  }
  return target;
}
