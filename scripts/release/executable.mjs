// Builds the single executable for this machine's platform: docs/guide/install.md.
import { execFileSync } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { digest, root } from "../build.mjs";
import { buildForm, nodeLicence } from "./form.mjs";
import { payloadFiles, VERSION } from "./payload.mjs";

await buildForm(async (directory, scratch) => {
  const contents = (await payloadFiles({ native: true })).map((path) => [path, readFileSync(join(root, path))]);
  contents.push(["LICENSE-node", readFileSync(nodeLicence())]);
  const files = contents.map(([path, bytes]) => [path, bytes.length]);
  const id = `${VERSION}-${digest([process.version, ...contents.flat()]).slice(0, 16)}`;
  const output = join(directory, process.platform === "win32" ? "holdfast.exe" : "holdfast");
  const assets = { index: "index", contents: "contents" };
  const inputs = {
    index: JSON.stringify({ id, files }),
    contents: gzipSync(Buffer.concat(contents.map(([, bytes]) => bytes))),
    "main.cjs": readFileSync(new URL("executable-main.cjs", import.meta.url)),
    "sea.json": JSON.stringify({ main: "main.cjs", output, assets, disableExperimentalSEAWarning: true }),
  };
  for (const [name, data] of Object.entries(inputs)) writeFileSync(join(scratch, name), data);
  // An executable that is running cannot be overwritten.
  rmSync(output, { force: true });
  execFileSync(process.execPath, ["--build-sea", "sea.json"], { cwd: scratch });
  // macOS kills a program whose signature does not match its contents.
  if (process.platform === "darwin") execFileSync("codesign", ["--force", "--sign", "-", output]);
  return output;
});
