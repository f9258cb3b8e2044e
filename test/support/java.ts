import { type ChildProcess, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { type Artifact, copyWithMaven, kafkaJars, runProgram } from "../../src/cluster/engines/kafka.ts";
import { KAFKA_VERSION } from "../../src/cluster/engines/kafka-version.ts";
import { ExchangeClient } from "./exchange-client.ts";
import { kafkaJvm } from "./kafka-jvm.ts";
import { PREVIOUS_KAFKA_VERSION } from "./previous-kafka.ts";
import { repositoryRoot } from "./repository.ts";
import { CACHE, createOnce } from "./tools.ts";

/**
 * Runs one of Apache Kafka's tools, or a class of this project, to completion. If it fails, throws
 * an error that contains its output. `jvm` replaces the usual JVM flags.
 */
export async function kafkaTool(
  className: string,
  args: readonly string[],
  jvm: readonly string[] | null = null,
): Promise<string> {
  const { code, output } = await runProgram("java", await toolArguments(className, args, jvm));
  if (code !== 0) throw new Error(`${className} ${args.join(" ")} exited with code ${code}:\n${output}`);
  return output;
}

/** Starts the test program that uses Apache Kafka's client. */
export async function javaClient(args: readonly string[]): Promise<ExchangeClient> {
  return ExchangeClient.start("java", await toolArguments("Exchange", args));
}

/**
 * Returns a function that starts clients as `javaClient` does, but without delay, because Java and
 * Apache Kafka have already been located.
 */
export async function javaClients(): Promise<(args: readonly string[]) => ExchangeClient> {
  const startArguments = await toolArguments("Exchange", []);
  return (args) => ExchangeClient.start("java", [...startArguments, ...args]);
}

/** Starts the Java client of test/stalls/, which prints the errors that its library logs. */
export async function steadyJavaClient(args: readonly string[]): Promise<ExchangeClient> {
  const jars = `${await kafkaJars()}/*`;
  const classPath = [jars, await compile(["Steady.java"], jars)].join(delimiter);
  const logging = `-Dlog4j2.configurationFile=${join(repositoryRoot(), "test", "stalls", "log4j2.properties")}`;
  return ExchangeClient.start("java", [...(await kafkaJvm()), logging, "-cp", classPath, "Steady", ...args]);
}

/** Runs Apache Kafka's tools one at a time in a single JVM. */
export class KafkaTools {
  private readonly child: ChildProcess;
  private parts: string[] = [];
  /** Why the JVM is gone; null while it runs. */
  private failure: Error | null = null;
  private waiting: {
    resolve: (result: { code: number; output: string }) => void;
    reject: (error: Error) => void;
  } | null;

  private constructor(child: ChildProcess) {
    this.child = child;
    this.waiting = null;
    child.stdin?.on("error", () => undefined);
    child.stdout?.setEncoding("utf8").on("data", (text: string) => this.onOutput(text));
    child.once("error", (error) => this.fail(error.message));
    child.once("close", (code) => this.fail(`exited with ${code}`));
  }

  /** `flags` are added to the usual JVM flags. */
  static async start(flags: readonly string[] = []): Promise<KafkaTools> {
    const args = [...flags, ...(await toolArguments("Tools", []))];
    return new KafkaTools(spawn("java", args, { stdio: ["pipe", "pipe", "inherit"] }));
  }

  /** Runs a tool to completion. If it fails, throws an error that contains its output. */
  async run(className: string, args: readonly string[], stdin = ""): Promise<string> {
    const { code, output } = await this.outcome(className, args, stdin);
    if (code !== 0) throw new Error(`${className} ${args.join(" ")} exited with code ${code}:\n${output}`);
    return output;
  }

  outcome(className: string, args: readonly string[], stdin = ""): Promise<{ code: number; output: string }> {
    return new Promise((resolve, reject) => {
      if (this.failure !== null) return reject(this.failure);
      this.waiting = { resolve, reject };
      this.child.stdin?.write(`${[Buffer.from(stdin).toString("base64"), className, ...args].join("\u001f")}\n`);
    });
  }

  stop(): void {
    this.child.kill("SIGKILL");
  }

  private onOutput(text: string): void {
    this.parts.push(text);
    if (!text.endsWith("\n")) return;
    const tail = this.parts.slice(-2).join("").slice(-20);
    const end = tail.lastIndexOf("\n\u001e");
    if (end < 0) return;
    const code = Number(tail.slice(end + 2));
    const output = this.parts.join("").slice(0, end - tail.length);
    this.parts = [];
    this.waiting?.resolve({ code, output });
    this.waiting = null;
  }

  private fail(reason: string): void {
    this.failure = new Error(`the JVM of Apache Kafka's tools: ${reason}: ${this.parts.join("")}`);
    this.waiting?.reject(this.failure);
    this.waiting = null;
  }
}

const CLIENTS = ["Exchange", "LogDirs", "ProducerRate", "Tools", "TransactionRate"].map((name) => `${name}.java`);
const FRAMEWORKS = ["AppInfoParser.java", "Attached.java", "TracedConsumers.java", "WordCount.java"];

/** Returns the `java` arguments that run a class from Apache Kafka or from this project. */
export async function toolArguments(
  className: string,
  args: readonly string[],
  jvm: readonly string[] | null = null,
): Promise<string[]> {
  const jars = `${await kafkaJars()}/*`;
  return javaArguments([jars, await compile(CLIENTS, jars)], className, args, jvm);
}

/**
 * Returns the arguments for `java`. The class path must begin with the brokers' class path, or the
 * JVM ignores the class archive.
 */
async function javaArguments(
  classPath: readonly string[],
  className: string,
  args: readonly string[],
  jvm: readonly string[] | null = null,
): Promise<string[]> {
  return [
    ...(jvm ?? (await kafkaJvm())),
    ...(await writeQuietLogConfig()),
    "-cp",
    classPath.join(delimiter),
    className,
    ...args,
  ];
}

/** Runs the test program that calls every method of the Admin client, and returns its output. */
export async function adminCalls(propertiesFile: string): Promise<string> {
  const jars = `${await kafkaJars()}/*`;
  const classes = await compile(["AdminCalls.java", "AdminResults.java"], jars);
  const { code, output } = await runProgram(
    "java",
    await javaArguments([jars, classes], "AdminCalls", [propertiesFile]),
  );
  if (code !== 0) throw new Error(`AdminCalls exited with code ${code}:\n${output}`);
  return output;
}

/**
 * Starts a test program that runs one of Apache Kafka's frameworks until its standard input is
 * closed. The class `WordCount` uses Kafka Streams. `Attached` runs another class, such as a Kafka
 * Connect worker.
 */
export async function frameworkProgram(className: string, args: readonly string[]): Promise<ExchangeClient> {
  return ExchangeClient.start("java", await frameworkArguments(className, args));
}

/** Returns the `java` arguments that run a class which needs Kafka Streams or Connect. */
export async function frameworkArguments(className: string, args: readonly string[]): Promise<string[]> {
  const jars = [`${await kafkaJars()}/*`, ...(await frameworkJars())];
  return javaArguments([...jars, await compile(FRAMEWORKS, jars.join(delimiter))], className, args);
}

/**
 * Returns the jars that Kafka Streams and Connect's file source need in addition to the brokers'
 * jars. If KAFKA_HOME is set, they are already in the Kafka installation.
 */
export async function frameworkJars(): Promise<string[]> {
  if (existsSync(join(await kafkaJars(), `kafka-streams-${KAFKA_VERSION}.jar`))) return [];
  const artifacts: Artifact[] = [
    ["org.apache.kafka", "kafka-streams", KAFKA_VERSION],
    // We have no artifact of 4.4.0's file source. AppInfoParser.java lets the older one run.
    ["org.apache.kafka", "connect-file", PREVIOUS_KAFKA_VERSION],
  ];
  const folder = await createOnce(join(CACHE, `kafka-frameworks-${KAFKA_VERSION}`), (target) =>
    copyWithMaven(artifacts, target, ["-DincludeArtifactIds=kafka-streams,connect-file,rocksdbjni"]),
  );
  return [`${folder}/*`];
}

const FOLDER = "test/interop/java";

/**
 * Compiles these sources unless they have been compiled already. Returns the folder with the
 * classes.
 */
async function compile(names: readonly string[], classPath: string): Promise<string> {
  const root = repositoryRoot();
  const sources = names.map((name) => join(root, FOLDER, name));
  const hash = createHash("sha256").update(classPath);
  for (const source of sources) hash.update(readFileSync(source));
  const target = join(root, "dist", `java-${hash.digest("hex").slice(0, 12)}`);
  return createOnce(target, async (folder) => {
    const { code, output } = await runProgram("javac", ["-cp", classPath, "-d", folder, ...sources]);
    if (code !== 0) throw new Error(`javac: ${output}`);
  });
}

/**
 * Writes a logging configuration that suppresses warnings, because clients log a warning for each
 * retry. Returns the JVM flags that select this configuration.
 */
async function writeQuietLogConfig(): Promise<string[]> {
  const { writeFile } = await import("node:fs/promises");
  const path = join(tmpdir(), "holdfast-test-log4j2.properties");
  if (!existsSync(path)) {
    const text =
      "status = error\nrootLogger.level = ERROR\nrootLogger.appenderRef.e.ref = e\nappender.e.type = Console\nappender.e.name = e\nappender.e.target = SYSTEM_ERR\nappender.e.layout.type = PatternLayout\nappender.e.layout.pattern = %p %c %m%n\n";
    await writeFile(path, text);
  }
  return [`-Dlog4j2.configurationFile=${path}`];
}
