// Builds the JUnit extension, and the runtime jar for this platform with the Node that runs the build:
// node scripts/release/jars.mjs OUTPUT-DIRECTORY [--install]. Needs Maven and a Java 25 development kit.
// `--install` also puts the jars into the local Maven repository.
import { createHash } from "node:crypto";
import { copyFileSync, cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../build.mjs";
import { buildForm, nodeLicence } from "./form.mjs";
import { NAMES } from "./names.mjs";
import { filesBelow, VERSION, writePayload } from "./payload.mjs";

const IS_MUSL = process.platform === "linux" && readFileSync("/proc/self/maps", "latin1").includes("/ld-musl-");
const PLATFORM = `${IS_MUSL ? "musl" : process.platform}-${process.arch}`;

const SOURCE = join(root, "bindings", "java");
const POM = readFileSync(join(SOURCE, "pom.xml"), "utf8");
const MAVEN = ["--batch-mode", "--quiet"];

await buildForm(
  async (output, scratch) => {
    await writeRuntime(output, scratch);
    const project = join(scratch, "extension");
    // Gradle finds no artifact without a POM.
    const runtimes = runtimesIn(output, writePom(output, "holdfast-runtime", "<packaging>pom</packaging>"));
    const own = [await writeExtension(output, project, runtimes), await writeQuarkus(output)];
    if (process.argv.includes("--install")) await install(project, [...own, ...runtimes]);
    return [...own.flatMap(Object.values), ...runtimes.map(({ file }) => file)].join("\n");
  },
  ["--install"],
);

async function writeExtension(output, project, runtimes) {
  for (const name of ["pom.xml", "src"]) cpSync(join(SOURCE, name), join(project, name), { recursive: true });
  for (const name of ["LICENSE", "NOTICE"])
    cpSync(join(root, name), join(project, "src/main/resources/META-INF", name));
  await run("mvn", ...MAVEN, "--file", project, "compile", "jar:jar", "source:jar-no-fork", "javadoc:jar");
  // Gradle ignores the profiles with which Maven would choose one platform, so the extension depends on all.
  const added = runtimes.map(({ artifactId, classifier }) =>
    dependency({ ...coordinates(artifactId), classifier, scope: "runtime" }),
  );
  writeFileSync(join(project, "released.xml"), POM.replace("  </dependencies>", `${added.join("")}$&`));
  const copy = (suffix, from = `target/holdfast-junit-${VERSION}${suffix}`) => {
    const path = join(output, `holdfast-junit-${VERSION}${suffix}`);
    copyFileSync(join(project, from), path);
    return path;
  };
  // The names are the parameters of Maven's install-file.
  return {
    file: copy(".jar"),
    pomFile: copy(".pom", "released.xml"),
    sources: copy("-sources.jar"),
    javadoc: copy("-javadoc.jar"),
  };
}

/** Writes the jar that turns off Quarkus's Dev Services for Kafka. Its classes are in the extension. */
async function writeQuarkus(output) {
  const file = join(output, `holdfast-quarkus-${VERSION}.jar`);
  await run("jar", "--create", "--file", file, "-C", join(SOURCE, "src/quarkus/resources"), ".");
  const body = `<dependencies>\n${dependency(coordinates("holdfast-junit"))}  </dependencies>`;
  return { file, pomFile: writePom(output, "holdfast-quarkus", body) };
}

/** Writes a POM with the extension's group, version and licence, and returns its path. */
function writePom(output, artifactId, body) {
  const path = join(output, `${artifactId}-${VERSION}.pom`);
  const head = POM.slice(POM.indexOf("<project"), POM.indexOf("<properties>"));
  writeFileSync(path, `${head.replace(/holdfast-junit|Holdfast for JUnit/g, artifactId)}${body}\n</project>\n`);
  return path;
}

/** Returns the parameters of install-file for each runtime jar, including those that other platforms have built. */
function runtimesIn(output, pomFile) {
  const prefix = `holdfast-runtime-${VERSION}-`;
  return readdirSync(output)
    .filter((name) => name.startsWith(prefix) && name.endsWith(".jar"))
    .map((name) => ({
      ...coordinates("holdfast-runtime"),
      classifier: name.slice(prefix.length, -".jar".length),
      file: join(output, name),
      pomFile,
      packaging: "jar",
    }));
}

function coordinates(artifactId) {
  return { groupId: NAMES.mavenGroup, artifactId, version: VERSION };
}

function dependency(fields) {
  const lines = Object.entries(fields).map(([name, value]) => `      <${name}>${value}</${name}>\n`);
  return `    <dependency>\n${lines.join("")}    </dependency>\n`;
}

async function install(project, artifacts) {
  for (const parameters of artifacts) {
    const options = Object.entries(parameters).map(([name, value]) => `-D${name}=${value}`);
    await run("mvn", ...MAVEN, "--file", project, "install:install-file", ...options);
  }
}

/** The jar holds one archive, which any class loader can stream, and a hash that names its unpacked folder. */
async function writeRuntime(output, scratch) {
  const [files, resources] = [join(scratch, "files"), join(scratch, "holdfast-runtime")];
  await writePayload(files, { native: true });
  copyFileSync(process.execPath, join(files, process.platform === "win32" ? "node.exe" : "node"));
  copyFileSync(nodeLicence(), join(files, "LICENSE.node"));
  const hash = createHash("sha256");
  for (const name of filesBelow(files).sort()) hash.update(`${name}\0`).update(readFileSync(join(files, name)));
  mkdirSync(resources);
  for (const name of ["LICENSE", "NOTICE"]) copyFileSync(join(root, name), join(resources, name));
  writeFileSync(join(resources, `${PLATFORM}.sha256`), hash.digest("hex"));
  await run("jar", "--create", "--no-manifest", "--file", join(resources, `${PLATFORM}.zip`), "-C", files, ".");
  const jar = join(output, `holdfast-runtime-${VERSION}-${PLATFORM}.jar`);
  await run("jar", "--create", "--no-compress", "--file", jar, "-C", scratch, "holdfast-runtime");
}

async function run(program, ...args) {
  // On Windows, mvn is a .cmd file. A fresh clone has cross-spawn only after the build.
  const { spawnSync } = await import("cross-spawn");
  const { status, error } = spawnSync(program, args, { stdio: ["ignore", 2, 2] });
  if (error)
    throw new Error(`${program} could not be started (${error.code}). Install Maven and a Java 25 development kit.`);
  if (status !== 0) throw new Error(`${program} exited with code ${status}.`);
}
