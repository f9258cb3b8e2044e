// Builds the Python wheel: node scripts/release/wheel.mjs OUTPUT-DIRECTORY. Needs Python 3 with pip.
import { execFileSync } from "node:child_process";
import { chmodSync, cpSync } from "node:fs";
import { join } from "node:path";
import { root } from "../build.mjs";
import { buildForm } from "./form.mjs";
import { NAMES, wheelOf } from "./names.mjs";
import { VERSION, writePayload } from "./payload.mjs";

await buildForm(async (output, scratch) => {
  for (const name of ["pyproject.toml", "README.md", "src"])
    cpSync(join(root, "bindings", "python", name), join(scratch, name), { recursive: true });
  for (const name of ["LICENSE", "NOTICE"]) cpSync(join(root, name), join(scratch, name));
  // Without the native addons, one wheel serves all platforms.
  await writePayload(join(scratch, "src", "holdfast", "_runtime"), { native: false });
  const pip = ["-m", "pip", "wheel", "--quiet", "--disable-pip-version-check", "--no-deps", "--wheel-dir", output];
  execFileSync(process.platform === "win32" ? "python" : "python3", [...pip, scratch], { stdio: "inherit" });
  const wheel = join(output, `${wheelOf(NAMES.pypi)}-${VERSION}-py3-none-any.whl`);
  // pip leaves the file readable only for its owner.
  chmodSync(wheel, 0o644);
  return wheel;
});
