import { join } from "node:path";
import { brokerArtifacts, copyWithMaven } from "../../src/cluster/engines/kafka.ts";
import { chooseKafkaJvm } from "./kafka-jvm.ts";
import { CACHE, createOnce } from "./tools.ts";

/** The release of Apache Kafka whose feature levels a new cluster of Holdfast has. */
export const PREVIOUS_KAFKA_VERSION = "4.3.1";

/** Returns a folder that has the jars of that release in `libs`, like its distribution. */
export function previousKafkaHome(): Promise<string> {
  return createOnce(join(CACHE, `kafka-home-${PREVIOUS_KAFKA_VERSION}`), (home) =>
    copyWithMaven(brokerArtifacts(PREVIOUS_KAFKA_VERSION), join(home, "libs")),
  );
}

/** Runs `work` while KAFKA_HOME selects that release. */
export async function withPreviousKafka<R>(work: () => Promise<R>): Promise<R> {
  // The JVM's flags are chosen once, and must name the class archive of the usual release.
  await chooseKafkaJvm();
  const usual = process.env.KAFKA_HOME;
  process.env.KAFKA_HOME = await previousKafkaHome();
  try {
    return await work();
  } finally {
    if (usual === undefined) delete process.env.KAFKA_HOME;
    else process.env.KAFKA_HOME = usual;
  }
}
