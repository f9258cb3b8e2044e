import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import type { Guardian } from "../../cluster/guardian.ts";
import { asFailure } from "../../cluster/system-failure.ts";

/**
 * Runs `work` with the environment variable for a search path on which `holdfast` is this program.
 * Without it, a program's tests would find the command only if npm had started them.
 */
export async function withOwnCommand<T>(
  guardian: Guardian,
  work: (path: Readonly<Record<string, string>>) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-path-")).catch((error: unknown) => {
    throw asFailure(error, tmpdir());
  });
  guardian.removeDirectory(folder);
  try {
    const words = [process.execPath, process.argv[1]];
    const quoted = words.map((word) => `'${word.replaceAll("'", "'\\''")}'`);
    await writeFile(join(folder, "holdfast"), `#!/bin/sh\nexec ${quoted.join(" ")} "$@"\n`, { mode: 0o700 });
    if (process.platform === "win32") {
      const line = words.map((word) => `"${word.replaceAll("%", "%%")}"`).join(" ");
      await writeFile(join(folder, "holdfast.cmd"), `@${line} %*\r\n`);
    }
    // Windows usually spells the variable "Path".
    const name = Object.keys(process.env).find((each) => /^(PATH|Path)$/.test(each)) ?? "PATH";
    const inherited = process.env[name];
    return await work(inherited ? { [name]: `${folder}${delimiter}${inherited}` } : {});
  } finally {
    await rm(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
