// @ts-check
// The scripts and folders with which the image stands in for other images of Apache Kafka.
import { cpSync, mkdirSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { root } from "../build.mjs";

/** Folders that the image's user may change. So may group 0, for platforms that choose their own user id. */
export const WRITABLE = [
  ...["etc/confluent/docker", "etc/kafka/secrets", "var/lib/holdfast", "var/lib/kafka/data"],
  // A new volume gets the owner of the folder that it covers.
  ...["bitnami", "opt/bitnami/kafka/data", "tmp/kafka-logs", "tmp/kraft-combined-logs"],
];
/** Those that src/cli/kafka-tools implements. */
const KAFKA_TOOLS = [
  ...["acls", "broker-api-versions", "cluster", "configs", "console-consumer", "console-producer", "consumer-groups"],
  ...["get-offsets", "topics", "metadata-quorum"],
].map((name) => `kafka-${name}`);

/** @type {(system: string) => void} */
export function writeOverlay(system) {
  cpSync(join(root, "scripts", "release", "image"), system, { recursive: true });
  linkKafkaTools(system);
  for (const path of [...WRITABLE, "bitnami/kafka/data"]) mkdirSync(join(system, path), { recursive: true });
}

/**
 * Puts the scripts where the images of Apache, Confluent and Bitnami have them.
 * @type {(system: string) => void}
 */
function linkKafkaTools(system) {
  /** @type {(path: string, target: string) => void} */
  const link = (path, target) => {
    mkdirSync(dirname(join(system, path)), { recursive: true });
    symlinkSync(target, join(system, path));
  };
  link("usr/bin/cub", "kafka-tool");
  for (const name of KAFKA_TOOLS) link(`usr/bin/${name}`, "kafka-tool");
  for (const name of [...KAFKA_TOOLS, "kafka-storage", "kafka-server-start"]) link(`usr/bin/${name}.sh`, name);
  for (const home of ["opt/kafka", "opt/bitnami/kafka"]) link(`${home}/bin`, "/usr/bin");
  link("opt/bitnami/scripts/kafka/run.sh", "/etc/kafka/docker/run");
}
