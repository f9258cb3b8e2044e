import { join } from "node:path";
import { javaCommand, mavenClassPath, unlessJava } from "../support/java-programs.ts";
import { advises, PROGRAMS, testSamples } from "./samples.ts";

/** The sample has no banner and logs only errors, so nothing reveals its framework. */
const NAMED = { framework: "spring-kafka" } as const;

testSamples(
  "Spring Kafka",
  unlessJava,
  async (variant) => {
    const jars = await mavenClassPath(
      "org.slf4j:slf4j-api:2.0.20",
      "org.springframework.boot:spring-boot-starter:4.2.1",
      "org.springframework.boot:spring-boot-starter-kafka:4.2.1",
    );
    return {
      command: [...(await javaCommand(join(PROGRAMS, "SpringBilling.java"), "billing.SpringBilling", jars)), variant],
    };
  },
  [
    { variant: "waits" },
    {
      variant: "does-not-wait",
      options: NAMED,
      bug: ["kill-after-commit", "lost", advises("spring-kafka", "commit-late")],
      isInGate: true,
    },
    { variant: "does-not-wait", bug: ["send-fails", "lost", advises("spring-kafka", "check-sends")], options: NAMED },
    {
      variant: "poisoned",
      options: { patienceMs: 15_000 },
      bug: ["poison", "stalled", advises("spring-kafka", "poison")],
    },
  ],
);
