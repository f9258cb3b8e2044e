import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { test } from "node:test";
import { read } from "../house/source.ts";
import { mavenClassPath } from "../support/java-programs.ts";

const SOURCES = "bindings/java/src/testcontainers/java/holdfast/testcontainers";
const CLASSES = [
  "containers.KafkaContainer",
  "kafka.KafkaContainer",
  "kafka.ConfluentKafkaContainer",
  "redpanda.RedpandaContainer",
];

/** Returns the public constants, constructors and methods in a class's text, with their parameters' simple types. */
function membersOf(text: string): string[] {
  const members = text
    .replaceAll(/\b[a-z][a-z.]*\.(?=[A-Z])/g, "")
    .matchAll(/^ {2}public [^(=;]*?(\w+)(\(.*?\)| =|;)/gm);
  return [...members].map(([, name, rest]) =>
    rest.startsWith("(") ? name + rest.replaceAll(/ \w+(?=[,)])(?<!, \w+)/g, "") : name,
  );
}

// The stand-ins inherit the methods of GenericContainer from the user's own release.
test("the stand-ins have every public member of Testcontainers' classes for Java", async () => {
  const modules = ["kafka", "redpanda"].map((name) => `org.testcontainers:testcontainers-${name}:2.0.5`);
  const folder = dirname(await mavenClassPath(...modules));
  const jars = readdirSync(folder).map((name) => join(folder, name));
  const missing = CLASSES.flatMap((name) => {
    const args = ["-public", "-cp", jars.join(delimiter), `org.testcontainers.${name}`];
    const theirs = membersOf(execFileSync("javap", args, { encoding: "utf8" }));
    assert.ok(theirs.includes("getBootstrapServers()"), name);
    const ours = [name.split(".")[1], "HoldfastContainer"].flatMap((each) =>
      membersOf(read(`${SOURCES}/${each}.java`)),
    );
    return theirs.filter((member) => !ours.includes(member)).map((member) => `${name}.${member}`);
  });
  assert.deepEqual(missing, []);
});
