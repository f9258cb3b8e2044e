import { spawnSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { kafkaJars as fetchedJars } from "../../src/cluster/engines/kafka.js";

const VERSION = "4.3.1";

/**
 * Returns the folder with Apache Kafka's jars: KAFKA_HOME/libs, or the cache of jars downloaded
 * with Maven.
 */
function kafkaJars(): { readonly folder: string } | { readonly missing: string } {
  const home = process.env.KAFKA_HOME;
  const folder =
    home !== undefined && home !== ""
      ? join(home, "libs")
      : join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "holdfast", `kafka-${VERSION}`);
  if (existsSync(folder) && readdirSync(folder).includes(`kafka-clients-${VERSION}.jar`)) return { folder };
  return { missing: `the jars of Apache Kafka ${VERSION} are not in ${folder}` };
}

/**
 * Returns the reason to skip a test against Apache Kafka's jars, or false if the test can run. In
 * CI, the test must run, because Maven can fetch the jars there.
 */
export async function skipReason(needs: { readonly java: boolean }): Promise<string | false> {
  const isCi = process.env.CI === "true";
  if (isCi && "missing" in kafkaJars()) await fetchedJars();
  const jars = kafkaJars();
  if ("missing" in jars) return jars.missing;
  if (!needs.java || spawnSync("java", ["-version"]).status === 0) return false;
  if (isCi) throw new Error("conformance cannot be tested: java is not installed");
  return "java is not installed";
}

export function jarPath(artifact: string): string {
  const jars = kafkaJars();
  if ("missing" in jars) throw new Error(jars.missing);
  return join(jars.folder, `${artifact}-${VERSION}.jar`);
}
