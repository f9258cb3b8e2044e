/** Access to the files and variables that a configuration refers to. */
export interface ConfigFiles {
  /** Returns the text of a file, or why it cannot be read, as in "the file does not exist". */
  read(path: string): { readonly text: string } | { readonly problem: string };
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** The problem that `ConfigFiles.read` reports for a path without a file. */
export const MISSING_FILE = "the file does not exist";
