// Bundles each file in src/runtime/libraries with its packages.
// They are loaded on first use, so users install no further package. Amazon's SDK is pinned, because it drops old
// versions of Node in minor releases.
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { completeNotices } from "./notices.mjs";

const LIBRARIES = ["aws-credentials", "openid"];

/** Writes dist/libraries. */
export async function bundleLibraries(root) {
  const folder = join(root, "dist", "libraries");
  const sourceOf = (name) => join(root, "src", "runtime", "libraries", `${name}.ts`);
  const { build } = await import("vite");
  const bundle = (name) =>
    build({
      root,
      configFile: false,
      logLevel: "warn",
      publicDir: false,
      // Amazon's packages name their ES modules, from which unused code can be dropped, with "module".
      ssr: { noExternal: true, resolve: { mainFields: ["module", "main"] } },
      // This warning is about later versions of Amazon's packages, which users cannot install into the bundle.
      define: { "process.env.AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED": '"true"' },
      build: {
        ssr: true,
        license: { fileName: `${name}-licenses.md` },
        target: "node26",
        outDir: folder,
        emptyOutDir: false,
        minify: false,
        rolldownOptions: {
          checks: { bundlerTimings: false, ineffectiveDynamicImport: false },
          input: { [name]: sourceOf(name) },
          output: { format: "cjs", codeSplitting: false, entryFileNames: "[name].cjs", minify: true },
        },
      },
    });
  await Promise.all(LIBRARIES.map(bundle));
  for (const name of LIBRARIES) completeNotices(join(folder, `${name}-licenses.md`));
  copyLockAddon(root, folder);
}

/** See `loadAddon` in src/runtime/disk/file-lock.ts. */
function copyLockAddon(root, folder) {
  const source = join(root, "node_modules", "fs-native-extensions");
  const { name, version, license, author } = JSON.parse(readFileSync(join(source, "package.json"), "utf8"));
  for (const system of ["linux-x64", "linux-arm64"])
    copyFileSync(join(source, "prebuilds", system, `${name}.node`), join(folder, `file-lock-${system}.node`));
  const text = readFileSync(join(source, "LICENSE"), "utf8");
  writeFileSync(
    join(folder, "file-lock-licenses.md"),
    `## ${name} - ${version} (${license})\n\nBy ${author}.\n\n${text}`,
  );
}
