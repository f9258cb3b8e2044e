"use strict";
// The entry point of the single executable. Addons, worker threads and the console's pages must be
// files, so it unpacks the product into a cache and runs it from there.
const { lstatSync, mkdirSync, renameSync, rmSync, statSync, writeFileSync } = require("node:fs");
const { createRequire } = require("node:module");
const { homedir, tmpdir } = require("node:os");
const { dirname, isAbsolute, join, resolve } = require("node:path");
const { getAsset } = require("node:sea");

/** The scripts that the product passes to `process.execPath`: a broker, and the command line. */
const OWN_SCRIPT = /[\\/]dist[\\/](program[\\/]main\.cjs|lib[\\/]cli\.cjs)$/;

const [, , first = ""] = process.argv;
if (isAbsolute(first) && OWN_SCRIPT.test(first)) process.argv.splice(1, 1);
else {
  const distribution = join(unpackedFolder(), "dist");
  process.argv[1] = join(distribution, "lib", "cli.cjs");
  createRequire(process.argv[1])("./chunks/script-loader.cjs").cacheCode(process.argv.slice(2));
  if (["serve", "backup"].includes(first))
    createRequire(process.argv[1])("../../cjs/thread-pool.cjs").sizeThreadPool(process.argv.slice(3), process.env);
}
createRequire(process.argv[1])(process.argv[1]);

function unpackedFolder() {
  const { id, files } = JSON.parse(getAsset("index", "utf8"));
  // These are functions, because `homedir` throws for a user who has none.
  const places = [
    () => resolve(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "holdfast", `program-${id}`),
    () => resolve(tmpdir(), `holdfast.program-${id}-${process.getuid?.() ?? "user"}`),
  ];
  const problems = [];
  for (const place of places) {
    try {
      const folder = place();
      makePrivateFolder(folder);
      unpack(folder, files);
      return folder;
    } catch (error) {
      problems.push(error.message);
    }
  }
  process.stderr.write(
    `holdfast: the program cannot be unpacked: ${problems.join("; ")}.\nSet XDG_CACHE_HOME to a writable directory.\n`,
  );
  process.exit(1);
}

function makePrivateFolder(folder) {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  if (process.platform === "win32") return;
  const found = lstatSync(folder);
  if (!found.isDirectory() || found.uid !== process.getuid() || (found.mode & 0o022) !== 0)
    throw new Error(`other users can change ${folder}`);
}

/** Writes the files that are missing or truncated. Several processes may do this at the same time. */
function unpack(folder, files) {
  let contents = null;
  let end = 0;
  for (const [name, size] of files) {
    const path = join(folder, name);
    const isComplete = () => statSync(path, { throwIfNoEntry: false })?.size === size;
    end += size;
    if (isComplete()) continue;
    contents ??= require("node:zlib").gunzipSync(getAsset("contents"));
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    const temporary = `${path}.${crypto.randomUUID()}`;
    try {
      writeFileSync(temporary, contents.subarray(end - size, end), { mode: 0o600 });
      renameSync(temporary, path);
    } catch (error) {
      rmSync(temporary, { force: true });
      // Windows cannot replace a file that another process has written and opened in the meantime.
      if (!isComplete()) throw error;
    }
  }
}
