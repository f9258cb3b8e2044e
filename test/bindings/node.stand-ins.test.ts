import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import * as ours from "../../src/embedded/switching/testcontainers.ts";
import { npmPackage } from "../support/tools.ts";

const KAFKA = "@testcontainers/kafka/build/kafka-container";
const REDPANDA = "@testcontainers/redpanda/build/redpanda-container";
const GENERIC = "testcontainers/build/generic-container/generic-container";
const STARTED = "testcontainers/build/generic-container/abstract-started-container";
const NETWORK = "testcontainers/build/network/network";

test("the stand-ins have every public method of Testcontainers for Node", async () => {
  const folder = await npmPackage(
    "testcontainers@12.2.4",
    "@testcontainers/kafka@12.2.0",
    "@testcontainers/redpanda@12.1.0",
  );
  // Only the declarations say which methods are public.
  const methodsOf = (file: string, name: string): string[] => {
    const text = readFileSync(join(folder, "node_modules", `${file}.d.ts`), "utf8");
    const [body] = new RegExp(`^export declare class ${name} .*?^}`, "ms").exec(text) ?? assert.fail(name);
    return [...body.matchAll(/^ {4}(?:static )?(\w+)[(<]/gm)].map(([, method]) => method);
  };
  const [generic, started] = [methodsOf(GENERIC, "GenericContainer"), methodsOf(STARTED, "AbstractStartedContainer")];
  assert.ok(generic.includes("withEnvironment") && started.includes("getHost"));
  const cluster = { brokerList: ["localhost:1"] } as never;
  const pairs: [object, string[]][] = [
    [new ours.KafkaContainer(), [...generic, ...methodsOf(KAFKA, "KafkaContainer")]],
    [new ours.RedpandaContainer(), [...generic, ...methodsOf(REDPANDA, "RedpandaContainer")]],
    [new ours.GenericContainer("schema-registry"), generic],
    [new ours.StartedKafkaContainer(cluster), [...started, ...methodsOf(KAFKA, "StartedKafkaContainer")]],
    [new ours.StartedRedpandaContainer(cluster), [...started, ...methodsOf(REDPANDA, "StartedRedpandaContainer")]],
    [new ours.StartedSchemaRegistryContainer(1, { url: "http://localhost:1" } as never), started],
    [new ours.Network(), methodsOf(NETWORK, "Network")],
    [new ours.StartedNetwork(), methodsOf(NETWORK, "StartedNetwork")],
  ];
  const missing = pairs.flatMap(([own, names]) =>
    names.filter((name) => !(name in own || name in own.constructor)).map((name) => `${own.constructor.name}.${name}`),
  );
  assert.deepEqual(missing, []);
});
