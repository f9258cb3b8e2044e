import { join } from "node:path";
import { javaCommand, mavenClassPath, unlessJava } from "../../support/java-programs.ts";
import { startPostgres, unlessPostgres } from "../databases.ts";
import { advises, SERVICES, testSamples } from "../samples.ts";

testSamples(
  "Spring Kafka with PostgreSQL",
  unlessJava || unlessPostgres,
  async (variant, context) => {
    const jars = await mavenClassPath(
      "org.slf4j:slf4j-api:2.0.20",
      "org.springframework.boot:spring-boot-starter-jdbc:4.2.1",
      "org.springframework.boot:spring-boot-starter-kafka:4.2.1",
      "org.postgresql:postgresql:42.7.15",
    );
    const { address, query } = await startPostgres(context);
    return {
      command: [...(await javaCommand(join(SERVICES, "SpringLedger.java"), "ledger.SpringLedger", jars)), variant],
      dependency: `SPRING_DATASOURCE_URL=jdbc:postgresql://${address}/postgres?user=postgres`,
      setup: query("drop table if exists invoices; create table invoices (id bigint)"),
      output: undefined,
      check: query("table invoices"),
    };
  },
  [
    { variant: "retries" },
    { variant: "slow-in-small-polls", options: { only: ["slow-handler"] } },
    {
      variant: "default-error-handler",
      bug: ["write-fails", "lost", advises("spring-kafka", "check-writes")],
      isInGate: true,
    },
    { variant: "plain-insert", bug: ["response-lost", "duplicated", /write is not idempotent.*unique key/] },
    { variant: "slow", bug: ["slow-handler", "stalled", advises("spring-kafka", "poll-interval")] },
  ],
);
