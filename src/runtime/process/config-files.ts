import { readFileSync } from "node:fs";
import { type ConfigFiles, MISSING_FILE } from "../../core/config/config-files.ts";
import { decodeProperties } from "../../core/config/file-text.ts";

/** The files and the environment of this process. */
export const PROCESS_FILES: ConfigFiles = {
  read(path) {
    try {
      return { text: decodeProperties(readFileSync(path)) };
    } catch (error) {
      return { problem: readProblem(error) };
    }
  },
  get environment() {
    return process.env;
  },
};

/** Returns why a file could not be read, given the error that reading it threw. */
export function readProblem(error: unknown): string {
  const { code } = error as NodeJS.ErrnoException;
  return code === "ENOENT" ? MISSING_FILE : `the file cannot be read (${code})`;
}
