import { existsSync } from "node:fs";
import { copyFile, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { spawn } from "cross-spawn";
import { BOOTSTRAP_FILE, FIRST_SNAPSHOT } from "../../core/server/bootstrap-file.ts";
import { JOURNAL_FOLDER } from "../../core/storage/journal/journal-format.ts";
import { cacheDirectory } from "../../runtime/disk/cache-directory.ts";
import { renameWhenReleased } from "../../runtime/disk/held-files.ts";
import { makeDirectories } from "../../runtime/disk/make-directories.ts";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import type { BrokerCommand, Engine, LogExcerpt } from "../engine.ts";
import { type BrokerPlan, brokerProperties, type ClusterPlan } from "../plan.ts";
import { ALLOWED_URLS } from "../security/oauth-clients.ts";
import { KAFKA_VERSION } from "./kafka-version.ts";
import { metaProperties, newUuid } from "./meta-properties.ts";

const MAX_LINES = 12;
const JOURNAL_ADVICE =
  "Holdfast did not stop cleanly, so its journal may have records that the segments lack. Start and stop the cluster with Holdfast first.";

/**
 * Runs Apache Kafka's own brokers as processes. This requires Java. The jars come from KAFKA_HOME,
 * or from a cache that Maven fills.
 */
export class KafkaEngine implements Engine {
  readonly name = "kafka";
  readonly hasHttp = false;
  readonly readyTimeoutMs = 120_000;
  release: string | null = null;
  private classPath = "";
  private logConfigFile = "";
  /** Addresses of OAuth issuers in the brokers' properties. */
  private issuerUrls: string[] = [];
  private cancel: AbortSignal | null = null;

  async prepare(cancel: AbortSignal | null = null): Promise<void> {
    this.cancel = cancel;
    const { problem } = await findJava();
    if (problem !== null) throw problem;
    const jars = await kafkaJars(cancel);
    this.classPath = `${jars}/*`;
    this.release = await releaseOf(jars);
  }

  /** Returns timeouts that let controllers fence dead or paused brokers within seconds. */
  properties(): Record<string, string> {
    return { "broker.heartbeat.interval.ms": "500", "broker.session.timeout.ms": "4000" };
  }

  /**
   * Runs Kafka's StorageTool for the first broker only. Each of the other brokers gets its own ids
   * and a copy of the bootstrap checkpoint.
   */
  async format(plan: ClusterPlan, brokers: readonly BrokerPlan[]): Promise<void> {
    await this.writeLogConfig(plan.directory);
    this.issuerUrls = Object.entries({ ...brokerProperties(plan, plan.brokers[0]), ...plan.properties })
      .filter(([name]) => /sasl\.oauthbearer\.(jwks|token)\.endpoint\.url$/.test(name))
      .map(([, url]) => url);
    if (brokers.length === 0) return;
    const [first, ...others] = brokers;
    // Apache Kafka creates its files with the umask, so only their directory keeps other users out.
    makeDirectories(first.dataDir);
    const args = ["kafka.tools.StorageTool", "format", "-t", plan.clusterId, "-c", first.configFile];
    const { code, output } = await runProgram("java", [...this.javaArguments(), ...args], this.cancel);
    if (code !== 0) {
      const why = exceptionLine(output);
      const exitCode = why.includes("ConfigException") ? ExitCode.usage : ExitCode.failure;
      throw new Failure(`Apache Kafka could not format ${first.dataDir}: ${why}`, "", exitCode);
    }
    // Since 4.4, the tool writes the first records to the quorum's first snapshot instead.
    const bootstrap = existsSync(join(first.dataDir, BOOTSTRAP_FILE)) ? BOOTSTRAP_FILE : FIRST_SNAPSHOT;
    for (const broker of others) {
      makeDirectories(dirname(join(broker.dataDir, bootstrap)));
      await copyFile(join(first.dataDir, bootstrap), join(broker.dataDir, bootstrap));
      await writeFile(join(broker.dataDir, "meta.properties"), metaProperties(plan.clusterId, broker.id, newUuid()));
    }
  }

  /** Creates the brokers' logging configuration in this directory. */
  async writeLogConfig(directory: string): Promise<void> {
    this.logConfigFile = join(directory, "log4j2.properties");
    await writeFile(this.logConfigFile, LOG_CONFIG);
  }

  command(broker: BrokerPlan): BrokerCommand {
    const allowed = this.issuerUrls.length === 0 ? [] : [`-D${ALLOWED_URLS}=${this.issuerUrls.join()}`];
    return { file: "java", args: [...allowed, ...this.javaArguments(), "kafka.Kafka", broker.configFile], env: {} };
  }

  /**
   * Returns the last fatal error, or else the last error, without its stack trace. Other threads
   * may log errors of their own while the process ends.
   */
  lastLogLines(log: string): LogExcerpt {
    const lines = log.split("\n").filter((line) => line !== "" && !/^\s|^\S+ \S+ WARN /.test(line));
    const fatal = lines.findLastIndex((line) => /^\S+ \S+ (FATAL |ERROR .*\b[Ff]atal )/.test(line));
    const error = fatal >= 0 ? fatal : lines.findLastIndex((line) => /^\S+ \S+ ERROR /.test(line));
    const excerpt = error < 0 ? lines.slice(-MAX_LINES) : lines.slice(error, error + MAX_LINES);
    const exitCode = excerpt.some((line) => line.includes("failed to bind")) ? ExitCode.portTaken : ExitCode.failure;
    if (excerpt.some((line) => line.includes(JOURNAL_FOLDER))) excerpt.push(JOURNAL_ADVICE);
    return { text: excerpt.join("\n"), exitCode };
  }

  private javaArguments(): string[] {
    const heap = (process.env.HOLDFAST_KAFKA_JVM ?? "-Xmx512m -XX:+UseG1GC -XX:MaxGCPauseMillis=20").split(" ");
    return [...heap, `-Dlog4j2.configurationFile=${this.logConfigFile}`, "-cp", this.classPath];
  }
}

/** Java version that Apache Kafka's brokers are compiled for. */
const MIN_JAVA_VERSION = 17;

/** Returns the version line of the `java` on the PATH and, if that Java is unusable, the reason. */
export async function findJava(): Promise<{ name: string; problem: Failure | null }> {
  const { code, output } = await runProgram("java", ["-version"]);
  const version = /version "([^"]+)"/.exec(output)?.[1] ?? "";
  // Java 8 reports its version as 1.8.
  const major = Number(/^(?:1\.)?(\d+)/.exec(version)?.[1] ?? MIN_JAVA_VERSION);
  const name = output.split("\n").find((line) => line.includes(" version ")) ?? "";
  if (code === 0 && major >= MIN_JAVA_VERSION) return { name, problem: null };
  const problem = new Failure(
    code === 0
      ? `The \`java\` on the PATH has version ${version}, but Apache Kafka ${KAFKA_VERSION} requires ${MIN_JAVA_VERSION} or newer.`
      : "Apache Kafka requires Java, which was not found.",
    `Install Java ${MIN_JAVA_VERSION} or newer and make sure that \`java\` is on the PATH.`,
  );
  return { name, problem };
}

/** Returns the line of a stack trace that contains the exception's message. */
function exceptionLine(output: string): string {
  const line = output.split("\n").find((each) => each.includes("Exception")) ?? output.trim();
  return line.replace(/^Exception in thread "[^"]*" /, "");
}

const LOG_CONFIG = `status = error
rootLogger.level = WARN
rootLogger.appenderRef.stderr.ref = stderr
appender.stderr.type = Console
appender.stderr.name = stderr
appender.stderr.target = SYSTEM_ERR
appender.stderr.layout.type = PatternLayout
appender.stderr.layout.pattern = %d %p %c %m%n
`;

/** Returns the folder with Apache Kafka's jars. Downloads them with Maven if they are missing. */
export async function kafkaJars(cancel: AbortSignal | null = null): Promise<string> {
  const home = process.env.KAFKA_HOME;
  if (home !== undefined && home !== "") {
    const libs = join(home, "libs");
    if (await hasJars(libs)) return libs;
    throw new Failure(
      `KAFKA_HOME is ${home}, but its folder libs contains no kafka_*.jar.`,
      `Set it to the directory of an unpacked Apache Kafka ${KAFKA_VERSION} distribution.`,
    );
  }
  const cache = join(cacheDirectory(), `kafka-${KAFKA_VERSION}`);
  if (await hasJars(cache)) return cache;
  await downloadJars(cache, cancel);
  return cache;
}

async function hasJars(folder: string): Promise<boolean> {
  return existsSync(folder) && (await readdir(folder)).some((name) => /^kafka_.*\.jar$/.test(name));
}

/** Returns the release in the name of the clients' jar, or null if the folder has no such jar. */
async function releaseOf(jars: string): Promise<string | null> {
  const releases = (await readdir(jars)).map((name) => /^kafka-clients-(\d.*)\.jar$/.exec(name)?.[1]);
  return releases.find((release) => release !== undefined) ?? null;
}

/**
 * Downloads the jars into the cache. They go to a temporary folder next to the cache first, so that
 * an incomplete download is never used.
 */
async function downloadJars(cache: string, cancel: AbortSignal | null): Promise<void> {
  const partial = `${cache}.${process.pid}.part`;
  try {
    process.stderr.write(`Downloading Apache Kafka ${KAFKA_VERSION} with Maven …\n`);
    await copyWithMaven(brokerArtifacts(KAFKA_VERSION), partial, [], cancel);
    try {
      await renameWhenReleased(partial, cache);
    } catch (error) {
      // Another process may have filled the cache in the meantime.
      if (!(await hasJars(cache))) throw error;
    }
  } finally {
    await rm(partial, { recursive: true, force: true });
  }
}

export type Artifact = readonly [group: string, name: string, version: string, classifier?: string];

/** Returns the artifacts that the brokers and tools of a release need. */
export function brokerArtifacts(release: string): Artifact[] {
  return [
    ["org.apache.kafka", "kafka_2.13", release],
    ["org.apache.kafka", "kafka-tools", release],
    ["org.apache.kafka", "kafka-server", release],
    ["org.apache.logging.log4j", "log4j-slf4j-impl", "2.25.0"],
    ["org.apache.logging.log4j", "log4j-core", "2.25.0"],
  ];
}

/**
 * Copies the jars of these artifacts and their dependencies into a folder. `options` are passed to
 * Maven's `dependency:copy-dependencies`.
 */
export async function copyWithMaven(
  artifacts: readonly Artifact[],
  folder: string,
  options: readonly string[] = [],
  cancel: AbortSignal | null = null,
): Promise<void> {
  const scratch = await mkdtemp(join(tmpdir(), "holdfast-maven-"));
  try {
    const project = join(scratch, "pom.xml");
    await writeFile(project, mavenPom(artifacts));
    const args = ["-q", "-B", "-f", project, "dependency:copy-dependencies", `-DoutputDirectory=${folder}`, ...options];
    const { code, output } = await runProgram("mvn", args, cancel);
    cancel?.throwIfAborted();
    if (code === null) {
      throw new Failure(
        `Apache Kafka ${KAFKA_VERSION} was not found: KAFKA_HOME is not set, and Maven, which could download it, is not on the PATH.`,
        "Set KAFKA_HOME to an unpacked Apache Kafka distribution, or install Maven.",
      );
    }
    if (code !== 0)
      throw new Failure(`Maven could not download Apache Kafka ${KAFKA_VERSION}: ${output.trim().slice(-1000)}`);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

function mavenPom(artifacts: readonly Artifact[]): string {
  const dependencies = artifacts.map(
    ([group, artifact, version, classifier = ""]) =>
      `<dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version><classifier>${classifier}</classifier></dependency>`,
  );
  return `<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion>
<groupId>holdfast</groupId><artifactId>kafka</artifactId><version>1</version>
<dependencies>
${dependencies.join("\n")}
</dependencies></project>
`;
}

/**
 * Runs a program until it exits or is cancelled. `code` is null if the program could not be
 * started.
 */
export function runProgram(
  file: string,
  args: readonly string[],
  cancel: AbortSignal | null = null,
): Promise<{ code: number | null; output: string }> {
  return new Promise((resolve) => {
    let output = "";
    // On Windows, `mvn` is a .cmd file.
    const child = spawn(file, args, { stdio: ["ignore", "pipe", "pipe"], signal: cancel ?? undefined });
    const collect = (chunk: Buffer): void => {
      output += chunk.toString();
    };
    child.stdout?.on("data", collect);
    child.stderr?.on("data", collect);
    child.on("error", (error) => resolve({ code: null, output: messageOf(error) }));
    child.on("close", (code) => resolve({ code: code ?? 1, output }));
  });
}
