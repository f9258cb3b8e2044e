// Builds the worker that runs a simulated cluster inside a page. The worker is a single file
// without dependencies.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { viteOptions } from "./vite-options.mjs";

/** Where a module needs Node, the file `NAME.browser.ts` next to it takes its place. */
const browserModules = {
  name: "browser-modules",
  enforce: "pre",
  load(path) {
    const replacement = path.replace(/\.ts$/, ".browser.ts");
    return replacement !== path && existsSync(replacement) ? readFileSync(replacement, "utf8") : null;
  },
};

/** Writes `tab-worker.js` to `folder`. */
export async function buildTabWorker(root, folder) {
  const { build } = await import("vite");
  const entry = join(root, "src", "learn", "tab", "worker.ts");
  const options = viteOptions(root, {
    plugins: [browserModules],
    build: {
      target: "es2022",
      outDir: folder,
      emptyOutDir: false,
      reportCompressedSize: false,
      lib: { entry, formats: ["es"], fileName: () => "tab-worker.js" },
      rolldownOptions: {
        checks: { bundlerTimings: false },
        // Vite keeps whitespace in library builds, so minification must be enabled here.
        output: { codeSplitting: false, minify: true, comments: false },
      },
    },
  });
  await build(options);
}
