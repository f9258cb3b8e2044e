/**
 * Saves the code that has been compiled so far, so that later processes need not compile it for this
 * `use`. Only the first call for each use in an installation takes time. Does nothing unless
 * library-loader.ts has loaded this module.
 */
export function saveCode(use: string): void {
  (import.meta as { saveCode?(use: string): void }).saveCode?.(use);
}
