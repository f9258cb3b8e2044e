// Collects the image's operating system from this machine: Node, a shell, a few tools and their libraries.
import { execFileSync, spawnSync } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { machine } from "node:os";
import { dirname, join } from "node:path";
import { attribute } from "./debian-packages.mjs";
import { nodeLicence } from "./form.mjs";
import { filesBelow } from "./payload.mjs";

/** Tools that start scripts, health checks and init containers call, and a few for looking around. */
const TOOLS = [
  "awk basename bash cat chmod chown cp cut date df dirname du echo env false grep head hostname id ls mkdir mv rm",
  "sed seq sleep sort tail tee test timeout touch tr true wc xargs",
].flatMap((line) => line.split(" "));
/** Unlike dash, bash passes on variables with hyphens, such as those for SCRAM-SHA-512. */
const LINKS = { bin: "usr/bin", sbin: "usr/sbin", lib: "usr/lib", lib64: "usr/lib64", "usr/bin/sh": "bash" };
const LIBRARIES = `/lib/${machine()}-linux-gnu`;
const LICENCES = "/usr/share/common-licenses";

/** Throws unless this machine can provide the system. Older versions of glibc need plugins to resolve host names. */
export function requireSystem() {
  const minor = Number(process.report.getReport().header.glibcVersionRuntime?.split(".")[1]);
  if (!(minor >= 34) || !existsSync("/var/lib/dpkg/status"))
    throw new Error("Building the image requires Debian 12, Ubuntu 22.04 or newer, whose libraries it copies.");
}

/** Writes the system into `directory`, with the libraries that the files in `addons` need. */
export function writeSystem(directory, addons) {
  const target = (path) => {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    return join(directory, path);
  };
  for (const name of ["bin", "sbin", "lib", "lib64"]) mkdirSync(target(`usr/${name}`));
  for (const [path, to] of Object.entries(LINKS)) symlinkSync(to, target(path));
  copyFileSync(process.execPath, target("usr/bin/node"));
  copyFileSync(nodeLicence(), target("usr/share/doc/node/LICENSE"));

  const tools = TOOLS.map((name) => `/usr/bin/${name}`);
  const programs = [process.execPath, ...tools, ...addons];
  const files = attribute([...tools, ...librariesOf(programs, LIBRARIES)]);
  for (const { path, source } of files) copyFileSync(source, target(path));
  // A program may need a later version of a library than its package has.
  librariesOf(programs, join(directory, LIBRARIES));
  const licences = filesBelow(LICENCES).map((name) => join(LICENCES, name));
  for (const path of [...licences, "/etc/os-release"]) copyFileSync(path, target(path));

  // The packages' versions lead to their sources and their known vulnerabilities.
  for (const qualified of new Set(files.map(({ owner }) => owner))) {
    const [name] = qualified.split(":");
    writeFileSync(target(`var/lib/dpkg/status.d/${name}`), execFileSync("dpkg-query", ["--status", qualified]));
    copyFileSync(`/usr/share/doc/${name}/copyright`, target(`usr/share/doc/${name}/copyright`));
  }
}

/**
 * Returns the libraries that these programs load, from `folder` if it has them. This machine may prefer others, such as
 * those of a newer GCC, which the image's loader would not find.
 * @type {(programs: string[], folder: string) => Set<string>}
 */
function librariesOf(programs, folder) {
  const env = { ...process.env, LD_LIBRARY_PATH: folder };
  const { stdout, stderr } = spawnSync("ldd", programs, { encoding: "utf8", env });
  const missing = `${stdout}${stderr}`.match(/\S.*not found.*/);
  if (missing !== null)
    throw new Error(`Debian's libraries do not suffice: ${missing[0]}. Use an official release of Node.`);
  return new Set(stdout.match(/\/\S+(?= \(0x)/g));
}
