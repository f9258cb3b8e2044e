const url = import.meta.url;

/** Whether this code runs from a clone's sources, as in tests, rather than from a bundle. */
export const RUNS_FROM_SOURCES: boolean = url.endsWith(".ts");

/** The build's output folder, which contains the bundles and the console's pages. Bundles are nested at several depths. */
export const DISTRIBUTION: URL = new URL(
  `${url.slice(0, url.lastIndexOf(RUNS_FROM_SOURCES ? "/src/" : "/dist/"))}/dist/`,
);
