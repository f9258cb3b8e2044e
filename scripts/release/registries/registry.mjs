// @ts-check
import { spawnSync } from "node:child_process";
import { existsSync, statSync } from "node:fs";

/**
 * Checks the built files in `directory` against a registry's requirements, and returns the function that sends them to
 * `address`. Throws if they would be rejected.
 * @typedef {(directory: string, address: string, scratch: string) => () => void | Promise<void>} Registry
 */

/** @type {(program: string, ...args: string[]) => string} */
export function run(program, ...args) {
  const { status, error, stdout, stderr } = spawnSync(program, args, { encoding: "utf8", maxBuffer: 2 ** 26 });
  if (error) throw new Error(`${program} could not be started: ${error.message}`);
  if (status !== 0) throw new Error(`${program} exited with code ${status}:\n${stdout}${stderr}`);
  return stdout.trim();
}

/** @type {(path: string, maxMegabytes: number) => string} */
export function requireFile(path, maxMegabytes) {
  if (!existsSync(path)) throw new Error(`${path} does not exist. Build that form first.`);
  const megabytes = statSync(path).size / 1e6;
  if (megabytes <= maxMegabytes) return path;
  throw new Error(`${path} has ${Math.ceil(megabytes)} MB, but its registry allows ${maxMegabytes} MB.`);
}

/** @type {(name: string) => string} */
export function requireVariable(name) {
  const value = process.env[name];
  if (!value) throw new Error(`${name} is not set, but its registry needs it.`);
  return value;
}

/**
 * Returns the token in a variable, or null if the registry's client can log in with the workflow's identity instead.
 * @type {(name: string) => string | null}
 */
export function tokenUnlessTrusted(name) {
  const token = process.env[name] || null;
  if (token === null && !process.env.ACTIONS_ID_TOKEN_REQUEST_URL)
    throw new Error(`${name} is not set, and trusted publishing needs a workflow with "id-token: write".`);
  return token;
}
