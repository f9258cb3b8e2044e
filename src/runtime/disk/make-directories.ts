import * as fs from "node:fs";
import { dirname } from "node:path";
import { modesAt } from "./file-modes.ts";

/**
 * Creates a directory and its missing parents. Used instead of Node's recursive mkdir, which loops
 * forever if a parent exists but cannot contain directories, as in /proc.
 */
export function makeDirectories(path: string, mode?: number): void {
  if (isDirectory(path)) return;
  const parent = dirname(path);
  if (parent !== path) makeDirectories(parent, mode);
  try {
    fs.mkdirSync(path, { mode: mode ?? modesAt(path).folder });
  } catch (error) {
    // Another process may have created the directory in the meantime.
    if ((error as NodeJS.ErrnoException).code !== "EEXIST" || !isDirectory(path)) throw error;
  }
}

function isDirectory(path: string): boolean {
  return fs.statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
}
