import { accessSync, constants, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { counted } from "../../core/base/text.ts";
import { mayBeReadOnly } from "../../runtime/disk/disk.ts";
import { finding, type MoveFinding } from "./verdict.ts";

const { R_OK, W_OK, X_OK } = constants;

/** Checks that this user can use a data directory and everything in it. */
export function checkPermissions(directory: string): MoveFinding[] {
  const error = accessError(directory, W_OK);
  if (error === "EROFS")
    return [finding("warning", "permissions", `${directory} is mounted read-only.`, "Mount it writable for the move.")];
  if (error !== null) {
    const remedy = `Run Holdfast as its owner, user ${statSync(directory).uid}.`;
    return [finding("obstacle", "permissions", `This user cannot write to ${directory}.`, remedy)];
  }
  const [first, ...others] = deniedIn(directory);
  if (first === undefined) return [];
  const more = others.length === 0 ? "" : `, nor ${counted(others.length, "other file")}`;
  const remedy = `Give it everything in ${directory}, with chown -R and chmod -R u+rwX.`;
  return [finding("obstacle", "permissions", `This user cannot read and write ${first}${more}.`, remedy)];
}

function deniedIn(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    // This folder belongs to the file system.
    if (entry.name === "lost+found") return [];
    const mode = entry.isDirectory() ? R_OK | W_OK | X_OK : mayBeReadOnly(path) ? R_OK : R_OK | W_OK;
    if (accessError(path, mode) === "EACCES") return [path];
    return entry.isDirectory() ? deniedIn(path) : [];
  });
}

function accessError(path: string, mode: number): string | null {
  try {
    accessSync(path, mode);
    return null;
  } catch (error) {
    return String((error as NodeJS.ErrnoException).code);
  }
}
