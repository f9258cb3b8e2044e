// Bundles each file in src/runtime/libraries with its packages; see docs/decisions/0052-verify-uploads-and-name-credentials.md.
import { createHash } from "node:crypto";
import { copyFileSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { completeNotices } from "./notices.mjs";

const LIBRARIES = ["aws-credentials", "openid"];

/** Writes dist/libraries, unless it is current. It changes only with the packages, so most builds skip it. */
export async function bundleLibraries(root) {
  const folder = join(root, "dist", "libraries");
  const stamp = join(root, "dist", ".holdfast-libraries");
  const sourceOf = (name) => join(root, "src", "runtime", "libraries", `${name}.ts`);
  const inputs = [fileURLToPath(import.meta.url), join(root, "package-lock.json"), ...LIBRARIES.map(sourceOf)];
  const wanted = inputs.reduce((hash, path) => hash.update(readFileSync(path)), createHash("sha256")).digest("hex");
  if (existsSync(folder) && existsSync(stamp) && readFileSync(stamp, "utf8") === wanted) return;
  for (const path of [stamp, folder]) rmSync(path, { recursive: true, force: true });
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
  writeFileSync(stamp, wanted);
}

/** See docs/decisions/0072-lock-directories-in-the-kernel.md. */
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
