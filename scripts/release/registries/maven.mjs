// @ts-check
// Maven Central's portal takes one archive in the layout of a repository, with a signature and checksums for each file.
import { createHash } from "node:crypto";
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { NAMES } from "../names.mjs";
import { VERSION } from "../payload.mjs";
import { requireFile, requireVariable, run } from "./registry.mjs";

const ARTIFACTS = ["holdfast-junit", "holdfast-quarkus", "holdfast-runtime"];
const POM_ELEMENTS = ["name", "description", "url", "licenses", "developers", "scm"];

/** @type {import("./registry.mjs").Registry} */
export function maven(directory, address, scratch) {
  if (!/^[a-z][\w-]*(\.[\w-]+)+$/.test(NAMES.mavenGroup))
    throw new Error(`mavenGroup is ${NAMES.mavenGroup}, but must be a reversed domain, such as io.github.OWNER.`);
  const token = requireVariable("MAVEN_TOKEN");
  const [repository, bundle] = [join(scratch, "maven"), join(scratch, "bundle.zip")];
  for (const artifact of ARTIFACTS)
    addArtifact(
      directory,
      `${artifact}-${VERSION}`,
      join(repository, ...NAMES.mavenGroup.split("."), artifact, VERSION),
    );
  run("jar", "--create", "--no-manifest", "--no-compress", "--file", bundle, "-C", repository, ".");
  requireAllowance(requireFile(bundle, 1000));
  return async () => {
    const body = new FormData();
    body.set("bundle", new Blob([readFileSync(bundle)]), `holdfast-${VERSION}.zip`);
    const response = await fetch(address, { method: "POST", headers: { Authorization: `Bearer ${token}` }, body });
    if (!response.ok) throw new Error(`${address} responded with ${response.status}: ${await response.text()}`);
  };
}

/**
 * The monthly limit depends on the account, and the runtime jars exceed a free one.
 * @type {(bundle: string) => void}
 */
function requireAllowance(bundle) {
  const megabytes = Math.ceil(statSync(bundle).size / 1e6);
  const allowed = process.env.MAVEN_ALLOWANCE_MB;
  if (megabytes <= Number(allowed)) return;
  throw new Error(
    `Maven's bundle has ${megabytes} MB, but MAVEN_ALLOWANCE_MB is ${allowed || "not set"}. ` +
      "Set it to the megabytes that the portal's Usage Center allows this month. If those are too few, ask Sonatype for an exemption.",
  );
}

/** @type {(directory: string, prefix: string, folder: string) => void} */
function addArtifact(directory, prefix, folder) {
  const pom = readFileSync(requireFile(join(directory, `${prefix}.pom`), Infinity), "utf8");
  const head = pom
    .split(/<(?:properties|dependencies)>/)[0]
    .replace(/<(licenses|developers|scm)>[\s\S]*?<\/\1>/g, "<$1>");
  const missing = POM_ELEMENTS.filter((name) => !head.includes(`<${name}>`));
  if (missing.length > 0) throw new Error(`${prefix}.pom lacks ${missing.join(", ")}, which Maven Central requires.`);
  mkdirSync(folder, { recursive: true });
  for (const name of readdirSync(directory))
    if (name.startsWith(prefix) && /\.(jar|pom)$/.test(name)) copyFileSync(join(directory, name), join(folder, name));
  if (!pom.includes("<packaging>pom<")) {
    const jar = requireFile(join(folder, `${prefix}.jar`), Infinity);
    // Both are required even of a jar without classes, whose resources are then its sources.
    for (const path of ["sources", "javadoc"].map((kind) => join(folder, `${prefix}-${kind}.jar`)))
      if (!existsSync(path)) copyFileSync(jar, path);
  }
  for (const path of readdirSync(folder).map((name) => join(folder, name))) {
    run("gpg", "--batch", "--armor", "--detach-sign", path);
    for (const algorithm of ["md5", "sha1"])
      writeFileSync(`${path}.${algorithm}`, createHash(algorithm).update(readFileSync(path)).digest("hex"));
  }
}
