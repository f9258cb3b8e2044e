import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { copyWithMaven, kafkaJars } from "../../src/cluster/engines/kafka.js";
import { KAFKA_VERSION } from "../../src/cluster/engines/kafka-version.js";
import { CACHE, createOnce } from "../support/tools.js";

/** The release whose messages and records Holdfast implements. Everything else is compared with KAFKA_VERSION. */
export const PROTOCOL_VERSION = "4.4.0";

/** Returns the folder for a release's jars: KAFKA_HOME/libs, or the cache of jars downloaded with Maven. */
function folderOf(version: string): string {
  const home = process.env.KAFKA_HOME;
  if (version !== KAFKA_VERSION) return join(CACHE, `kafka-protocol-${version}`);
  return home !== undefined && home !== "" ? join(home, "libs") : join(CACHE, `kafka-${version}`);
}

export function downloadProtocolJars(): Promise<string> {
  return createOnce(folderOf(PROTOCOL_VERSION), (folder) =>
    copyWithMaven([["org.apache.kafka", "kafka_2.13", PROTOCOL_VERSION]], folder),
  );
}

/**
 * Returns the reason to skip a test against Apache Kafka's jars, or false if the test can run. In
 * CI, the test must run, because Maven can fetch the jars there.
 */
export async function skipReason(needs: {
  readonly java: boolean;
  readonly version?: string;
}): Promise<string | false> {
  const { version = KAFKA_VERSION } = needs;
  const isCi = process.env.CI === "true";
  const hasJars = () => existsSync(jarPath("kafka-clients", version));
  if (isCi && !hasJars()) await (version === KAFKA_VERSION ? kafkaJars() : downloadProtocolJars());
  if (!hasJars()) return `the jars of Apache Kafka ${version} are not in ${folderOf(version)}; CI=true downloads them`;
  if (!needs.java || spawnSync("java", ["-version"]).status === 0) return false;
  if (isCi) throw new Error("conformance cannot be tested: java is not installed");
  return "java is not installed";
}

export function jarPath(artifact: string, version: string = KAFKA_VERSION): string {
  return join(folderOf(version), `${artifact}-${version}.jar`);
}
