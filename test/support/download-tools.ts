import { testJars } from "../kafka-tests/harness.ts";
import { RELEASES } from "../kafka-tests/releases.ts";
import { jarsOf } from "../kafka-versions/kafka-node.ts";
import { frameworkJars } from "./java.ts";
import { kafkaJvm } from "./kafka-jvm.ts";
import { previousKafkaHome } from "./previous-kafka.ts";
import { goProgram, npmPackage, pythonClients } from "./tools.ts";
import { typeScriptTools } from "./typescript-tools.ts";

// A program that fills the tests' cache for the stages of `.ci/run` in its arguments, or for all. Tests download what
// they lack themselves, but several files would then download the same tools at the same time.

const stages = process.argv.slice(2);

await kafkaJvm();
await frameworkJars();
await pythonClients();
if (stages.length === 0 || stages.includes("ship")) await typeScriptTools();
if (stages.length === 0 || stages.includes("clients")) {
  await previousKafkaHome();
  await jarsOf("3.9");
  await testJars(RELEASES[0]);
  await goProgram();
  await npmPackage("@platformatic/kafka@2.20.0");
}
