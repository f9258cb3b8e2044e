import { join } from "node:path";
import { javaCommand, mavenClassPath, unlessJava } from "../support/java-programs.js";
import { PROGRAMS, testSamples } from "./samples.js";

testSamples(
  "Spring Kafka",
  unlessJava,
  async (variant) => {
    const jars = await mavenClassPath(
      "org.slf4j:slf4j-api:2.0.17",
      "org.springframework.boot:spring-boot-starter:3.5.6",
      "org.springframework.kafka:spring-kafka:3.3.10",
    );
    return {
      command: [...(await javaCommand(join(PROGRAMS, "SpringBilling.java"), "billing.SpringBilling", jars)), variant],
    };
  },
  [
    { variant: "waits" },
    { variant: "does-not-wait", bug: ["kill-after-commit", "lost", /Spring listener/], isInGate: true },
    { variant: "poisoned", options: { patienceMs: 15_000 }, bug: ["poison", "stalled", /ErrorHandlingDeserializer/] },
  ],
);
