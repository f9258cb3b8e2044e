/**
 * The build's output folder, which contains the compiled modules, the bundles and the console's
 * pages. Modules and bundles are nested at different depths, so no relative path would work for
 * both.
 */
export const DISTRIBUTION = new URL(import.meta.url.slice(0, import.meta.url.lastIndexOf("/dist/") + "/dist/".length));
