// @ts-check
import { join } from "node:path";
import { NAMES, wheelOf } from "../names.mjs";
import { VERSION } from "../payload.mjs";
import { requireFile, run, tokenUnlessTrusted } from "./registry.mjs";

const TWINE = ["-m", "twine"];

/** @type {import("./registry.mjs").Registry} */
export function pypi(directory, address) {
  const wheel = requireFile(join(directory, `${wheelOf(NAMES.pypi)}-${VERSION}-py3-none-any.whl`), 100);
  // twine would take an empty variable for the password.
  if (tokenUnlessTrusted("TWINE_PASSWORD") === null) delete process.env.TWINE_PASSWORD;
  run("python3", ...TWINE, "check", "--strict", wheel);
  const options = [
    "--non-interactive",
    "--disable-progress-bar",
    "--username=__token__",
    `--repository-url=${address}`,
  ];
  // PyPI accepts the same file again, and rejects another one with its name.
  return () => void run("python3", ...TWINE, "upload", ...options, wheel);
}
