// @ts-check
// Writes the files that the Dockerfile copies onto its base, with their owners. It must run as root.
import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { buildForm } from "./form.mjs";
import { WRITABLE, writeOverlay } from "./image-overlay.mjs";
import { writePayload } from "./payload.mjs";

await buildForm(async (/** @type {string} */ cwd) => {
  await writePayload(join(cwd, "opt", "holdfast"), { native: true });
  writeOverlay(cwd);
  // The base has its own.
  for (const name of ["passwd", "group", "nsswitch.conf"]) rmSync(join(cwd, "etc", name));
  execFileSync("chmod", ["-R", "a+rX,go-w", "."], { cwd });
  execFileSync("chmod", ["1777", "tmp"], { cwd });
  execFileSync("chown", ["-R", "1000:0", ...WRITABLE], { cwd });
  execFileSync("chmod", ["-R", "775", ...WRITABLE], { cwd });
  return cwd;
});
