import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { kafkaJars, runProgram } from "../../../../src/cluster/engines/kafka.ts";
import { repositoryRoot } from "../../../support/repository.ts";
import { createOnce, pythonClients, pythonPath, pythonSkipReason } from "../../../support/tools.ts";
import { ClientProgram } from "./client-program.ts";
import { KafkaJs } from "./kafkajs.ts";
import type { Library, LibraryName } from "./library.ts";

export type Libraries = Readonly<Record<LibraryName, Library>>;

const FOLDER = join(repositoryRoot(), "test", "embedded", "combinations", "clients");
const LIBRDKAFKA_CONSUMER = {
  "fetch.wait.max.ms": "200",
  "fetch.error.backoff.ms": "50",
  // A consumer that loses its connection just before it first joins waits for this refresh.
  "topic.metadata.refresh.interval.ms": "10000",
};

/** Returns the reason why the libraries cannot be used; false if they can, as they must in CI. */
export function librariesSkipReason(): string | false {
  if (process.env.CI === "true" || spawnSync("javac", ["-version"]).status === 0) return pythonSkipReason();
  return "a Java 25 development kit (java and javac) is not on the PATH";
}

export async function openLibraries(): Promise<Libraries> {
  const [java, librdkafka] = await Promise.all([openJava(), openLibrdkafka()]);
  return { java, librdkafka, kafkajs: new KafkaJs() };
}

export async function abandonClients(libraries: Libraries): Promise<void> {
  await Promise.all(Object.values(libraries).map((library) => library.abandon()));
}

async function openJava(): Promise<Library> {
  const folder = await kafkaJars();
  const names = readdirSync(folder).filter((name) => /^(kafka-clients|slf4j-api)-/.test(name));
  const jars = names.map((name) => join(folder, name)).join(delimiter);
  const source = join(FOLDER, "Clients.java");
  const hash = createHash("sha256").update(readFileSync(source)).digest("hex").slice(0, 12);
  const classes = await createOnce(join(repositoryRoot(), "dist", `java-${hash}`), async (target) => {
    const { code, output } = await runProgram("javac", ["-Xlint:all", "-Werror", "-cp", jars, "-d", target, source]);
    assert.equal(code, 0, output);
  });
  return new ClientProgram({
    command: "java",
    args: ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", `${jars}${delimiter}${classes}`, "Clients"],
    config: ({ login }) => ({ ...login?.java, "fetch.max.wait.ms": "200", "enable.metrics.push": "false" }),
  });
}

async function openLibrdkafka(): Promise<Library> {
  return new ClientProgram({
    command: "python3",
    args: [join(FOLDER, "clients.py")],
    environment: pythonPath(await pythonClients()),
    config: ({ kind, login }) => ({
      ...login?.librdkafka,
      ...(kind.role === "consumer" ? LIBRDKAFKA_CONSUMER : {}),
    }),
  });
}
