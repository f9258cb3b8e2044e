import { test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import { securedRuntime } from "../../src/admin/client/client-security.ts";
import { Holdfast } from "../../src/index.ts";
import { searchApply } from "../support/apply-search.ts";
import { chooseKafkaJvm } from "../support/kafka-jvm.ts";
import { sampleSize } from "../support/variants.ts";

test("random files converge on Apache Kafka too", async (t) => {
  await chooseKafkaJvm();
  await using cluster = await Holdfast.start({ engine: "kafka", brokers: 1, secure: true });
  const runtime = securedRuntime(new Map(Object.entries({ ...cluster.clientSettings?.java })), "test");
  const admin = await Admin.connect(cluster.bootstrapServers, undefined, undefined, runtime);
  t.after(() => admin.close());
  for (let seed = 1; seed <= sampleSize(2, 10); seed++) await searchApply(admin, seed);
});
