// Finds the package of each file that the image takes from this machine, because it must list them and their licences.
import { execFileSync, spawnSync } from "node:child_process";
import { realpathSync } from "node:fs";
import { basename, dirname, join } from "node:path";

/**
 * Returns the package of each path, and the file to copy for it. Throws if that file is not a package's, or was changed.
 * @type {(paths: string[]) => { path: string, source: string, owner: string }[]}
 */
export function attribute(paths) {
  const files = paths.map((path) => ({ path, source: realpathSync(path) }));
  const owners = ownersOf(files.flatMap(({ path, source }) => [path, source]));
  const found = files.map(({ path, source }) => {
    const owner = owners.get(withoutUsr(source));
    return owner === undefined ? originalOf(path, source, owners.get(withoutUsr(path))) : { path, source, owner };
  });
  const packages = new Set(found.map(({ owner }) => owner));
  const { stdout } = spawnSync("dpkg", ["--verify", ...packages], { encoding: "utf8" });
  const changed = new Set(stdout.match(/\/.*/g)?.map(withoutUsr));
  for (const { source, owner } of found)
    if (changed.has(withoutUsr(source)))
      throw new Error(`The image needs ${source}, which differs from that of ${owner}. Install that package again.`);
  return found;
}

/** Returns the package's own version of a library whose link leads to another, such as that of a newer GCC. */
function originalOf(path, source, owner) {
  const listed = owner === undefined ? "" : execFileSync("dpkg-query", ["--listfiles", owner], { encoding: "utf8" });
  const prefix = withoutUsr(join(realpathSync(dirname(path)), `${basename(path)}.`));
  const original = listed.split("\n").find((each) => withoutUsr(each).startsWith(prefix));
  if (original !== undefined) return { path, source: original, owner };
  throw new Error(`The image needs ${source}, which belongs to no package. Install Debian's package of that file.`);
}

/** Returns the names of the packages by path, without /usr. */
function ownersOf(paths) {
  // A package lists each file either with or without /usr, so half of these searches fail.
  const names = paths.map(withoutUsr).flatMap((path) => [path, `/usr${path}`]);
  const { stdout } = spawnSync("dpkg-query", ["--search", ...names], { encoding: "utf8" });
  return new Map([...stdout.matchAll(/^(\S+): (\/.*)/gm)].map(([, owner, path]) => [withoutUsr(path), owner]));
}

function withoutUsr(path) {
  return path.replace(/^\/usr(?=\/)/, "");
}
