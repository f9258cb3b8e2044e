import { createHash } from "node:crypto";
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { kafkaJars, runProgram } from "../../src/cluster/engines/kafka.ts";
import { DEFAULT_OPTIONS, LocalCluster } from "../../src/cluster/local-cluster.ts";
import { CACHE, createOnce } from "./tools.ts";

/**
 * JVM flags for short parallel runs: a small heap, and only the fast compiler. The old generation, which is two thirds
 * of the heap, must hold the log cleaner's buffer of 128 MiB beside whatever else is alive when a broker allocates it.
 */
export const JVM_FLAGS: readonly string[] = ["-Xmx384m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];
const ARCHIVE = "kafka.jsa";
const ARCHIVE_TIMEOUT_MS = 180_000;
let flags: Promise<readonly string[]> | null = null;

/**
 * Returns the JVM flags that tests use to run Apache Kafka's brokers and programs. Brokers spend
 * most of their startup time loading classes, so the flags include a class archive that makes
 * startup three times as fast. The archive is created once, by starting and stopping a broker.
 */
export function kafkaJvm(): Promise<readonly string[]> {
  flags ??= flagsWithArchive();
  return flags;
}

/**
 * Sets the flags from `kafkaJvm` for the brokers that this process starts, unless the environment
 * already sets JVM flags.
 */
export async function chooseKafkaJvm(): Promise<void> {
  process.env.HOLDFAST_KAFKA_JVM ??= (await kafkaJvm()).join(" ");
}

async function flagsWithArchive(): Promise<readonly string[]> {
  const jars = await kafkaJars();
  // An archive is only valid for the same JVM, jars and flags.
  const hash = createHash("sha256").update(`${(await runProgram("java", ["-version"])).output}\n${jars}\n${JVM_FLAGS}`);
  for (const name of readdirSync(jars).sort()) hash.update(`\n${name} ${statSync(join(jars, name)).mtimeMs}`);
  const state = hash.digest("hex").slice(0, 12);
  const folder = await createOnce(join(CACHE, `kafka-classes-${state}`), (target) =>
    createArchive(join(target, ARCHIVE)),
  );
  const archive = join(folder, ARCHIVE);
  // Without an archive, the brokers still start, just more slowly. Some JVMs cannot create an
  // archive.
  return existsSync(archive) ? [...JVM_FLAGS, `-XX:SharedArchiveFile=${archive}`] : JVM_FLAGS;
}

async function createArchive(archive: string): Promise<void> {
  const previous = process.env.HOLDFAST_KAFKA_JVM;
  process.env.HOLDFAST_KAFKA_JVM = [...JVM_FLAGS, `-XX:ArchiveClassesAtExit=${archive}`].join(" ");
  try {
    const options = { ...DEFAULT_OPTIONS, engine: "kafka" as const, brokers: 1, anyPort: true, consolePort: null };
    const cluster = await LocalCluster.start(options);
    await cluster.broker(1).stop(ARCHIVE_TIMEOUT_MS);
    await cluster.stop();
  } finally {
    if (previous === undefined) delete process.env.HOLDFAST_KAFKA_JVM;
    else process.env.HOLDFAST_KAFKA_JVM = previous;
  }
}
