import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { kafkaJars } from "../../src/cluster/engines/kafka.ts";
import { KAFKA_VERSION } from "../../src/cluster/engines/kafka-version.ts";
import { CACHE } from "../support/tools.ts";

const { KAFKA_HOME } = process.env;

/** Folder for Apache Kafka's jars: KAFKA_HOME/libs, or the cache of jars downloaded with Maven. */
export const JARS = KAFKA_HOME ? join(KAFKA_HOME, "libs") : join(CACHE, `kafka-${KAFKA_VERSION}`);

/**
 * Returns the reason to skip a test against Apache Kafka's jars, or false if the test can run. In
 * CI, the test must run, because Maven can fetch the jars there.
 */
export async function skipReason(needs: { readonly java: boolean }): Promise<string | false> {
  const isCi = process.env.CI === "true";
  const hasJars = () => existsSync(jarPath("kafka-clients"));
  if (isCi && !hasJars()) await kafkaJars();
  if (!hasJars()) return `the jars of Apache Kafka ${KAFKA_VERSION} are not in ${JARS}; CI=true downloads them`;
  if (!needs.java || spawnSync("java", ["-version"]).status === 0) return false;
  if (isCi) throw new Error("conformance cannot be tested: java is not installed");
  return "java is not installed";
}

export function jarPath(artifact: string): string {
  return join(JARS, `${artifact}-${KAFKA_VERSION}.jar`);
}
