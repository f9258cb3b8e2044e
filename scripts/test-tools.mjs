// Finds the tools that test suites need.
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

const probe = (reason, command, ...args) => (spawnSync(command, args).status === 0 ? null : reason);

/** For each tool, a function that returns why it is missing, or null if it is installed. */
const TOOLS = {
  java: () => probe("a Java 25 development kit (java and javac) is not on the PATH", "javac", "-version"),
  kafka: () => {
    const home = process.env.KAFKA_HOME;
    if (home) return hasJars(join(home, "libs")) ? null : `KAFKA_HOME is ${home}, which contains no libs/*.jar`;
    const cache = join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "holdfast", "kafka-4.4.0");
    if (hasJars(cache)) return null;
    return probe("Apache Kafka 4.4.0 is needed: set KAFKA_HOME, or install Maven, which fetches it", "mvn", "-v");
  },
  maven: () => probe("Maven (mvn) is not on the PATH", "mvn", "-v"),
  namespaces: () => probe("Linux with the right to create namespaces is needed", "unshare", "-r", "--net", "true"),
  kcat: () => probe("kcat is not on the PATH", "kcat", "-V"),
  python: () => probe("Python 3 with pip (python3 -m pip) is not on the PATH", "python3", "-m", "pip", "--version"),
  go: () => probe("Go is not on the PATH", "go", "version"),
  helm: () => probe("Helm is not on the PATH", "helm", "version"),
  chromium: () => {
    const path = process.env.CHROMIUM_PATH ?? "/usr/bin/chromium";
    return existsSync(path) ? null : "Chromium is needed: install it, or set CHROMIUM_PATH";
  },
};

function hasJars(folder) {
  return existsSync(folder) && readdirSync(folder).some((name) => name.endsWith(".jar"));
}

const reasons = new Map();

/** Returns why one of the tools is missing, or null if all are installed. */
export function missingTool(names = []) {
  for (const name of names) {
    if (!reasons.has(name)) reasons.set(name, TOOLS[name]());
    if (reasons.get(name) !== null) return reasons.get(name);
  }
  return null;
}
