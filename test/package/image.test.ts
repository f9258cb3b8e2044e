import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { after, afterEach, before, beforeEach, describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { read } from "../house/source.js";
import { sample, unlessAllVariants } from "../support/variants.js";
import { type Container, ContainerNetwork, type Logged, skipWithoutContainers, unpackImage } from "./containers.js";
import { shellExamplesOf } from "./guide-examples.js";
import { root, run } from "./newcomer.js";
import { KAFKA_MODULES } from "./testcontainers-modules.js";

const READY = "Kafka Server started";
const SEED_FILES = { "/seed.json": /```json\n([^`]*)/.exec(read("docs/guide/seed-file.md"))?.[1] ?? "" };
const COMPOSE = read("examples/compose.yaml");

async function started(container: Container): Promise<Logged> {
  const node = container.run();
  await node.untilLogged(READY);
  return node;
}

function shell(container: Container, line: string): Promise<string> {
  return container.run(["sh", "-ec", line]).output();
}

function variablesIn(text: string, pattern: RegExp): Record<string, string> {
  return Object.fromEntries([...text.matchAll(pattern)].map(([, name, value]) => [name, value]));
}

describe("the image", { skip: skipWithoutContainers }, () => {
  const [build, oneNode] = shellExamplesOf("image").map((code) => code.replaceAll("\\\n", "").trim().split("\n"));
  let folder = "";
  let archive = "";
  let network: ContainerNetwork;

  const buildInto = (path: string): string =>
    run(root, "sh", "-c", build[0].replace("dist/release", `'${path}'`)).trim();

  before(() => {
    folder = mkdtempSync(join(tmpdir(), "image-"));
    archive = buildInto(folder);
    unpackImage(archive, JSON.parse(read("package.json")).version, folder);
  });
  after(() => rmSync(folder, { recursive: true, force: true }));
  beforeEach(async () => {
    network = await ContainerNetwork.open(folder);
  });
  afterEach(() => network?.close());

  async function assertServesClients(port: number): Promise<void> {
    const client = fileURLToPath(new URL("image-client.js", import.meta.url));
    assert.match(await network.run([process.execPath, client, `localhost:${port}`]).output(), /^hello$/m);
  }

  test("without variables it serves transactions and groups, stops cleanly and keeps its data", async () => {
    const container = network.create();
    const node = await started(container);
    await assertServesClients(9092);
    assert.equal(await node.stop("SIGTERM"), 0, node.log);
    assert.doesNotMatch(node.log, /"level":"error"|"component":"config"/);
    await shell(container, '[ ! -e "$HOLDFAST_READY_FILE" ]');
    await started(container);
    assert.equal(await shell(container, "id -u; holdfast consume greetings --from-beginning"), "1000\nhello\n");
  });

  test("the guide's commands name this image, and create its topics and records", async () => {
    const [start, ...commands] = oneNode;
    const [name] = JSON.parse(readFileSync(join(folder, "layout", "manifest.json"), "utf8"))[0].RepoTags;
    assert.ok(start.endsWith(` ${name}`) && COMPOSE.includes(`image: ${name}\n`), name);
    assert.equal(basename(build[1]), basename(archive).replace("arm64", "amd64"));
    const container = network.create({ variables: variablesIn(start, /-e (\w+)=(\S+)/g), files: SEED_FILES });
    await started(container);
    const output = await shell(container, commands.join("\n").replaceAll("docker exec kafka ", ""));
    for (const word of ["orders", "invoices", "Alice", "Bob"]) assert.ok(output.includes(word), output);
  });

  test("the compose file's nodes seed once, and keep their records through a kill and a restart", async () => {
    const [common, ...services] = COMPOSE.split(/^ {2}kafka-\d:\n(?= {4})/m);
    const containers = services.map((service) => {
      const variables = { ...variablesIn(common + service, /^ +([A-Z_]+): (.*)$/gm), HOLDFAST_SEED_FILE: "/seed.json" };
      return network.create({ variables, files: SEED_FILES });
    });
    const nodes = containers.slice(0, 2).map((container) => container.run());
    await nodes[0].untilLogged("Waiting for 3 brokers");
    nodes.push(containers[2].run());
    for (const node of nodes) await node.untilLogged(READY);
    await containers[0].run(JSON.parse(/test: (.*)/.exec(COMPOSE)?.[1] ?? "").slice(1)).output();
    await nodes[0].stop("SIGKILL");
    // With --help, only the start script can remove the killed node's ready file.
    await shell(containers[0], '/etc/kafka/docker/run --help; [ ! -e "$HOLDFAST_READY_FILE" ]');
    await shell(containers[1], "holdfast produce customers Carol --key carol --bootstrap-server localhost:9093");
    await started(containers[0]);
    const output = await shell(containers[0], "holdfast consume customers --from-beginning");
    assert.deepEqual(output.match(/Alice|Bob|Carol/g)?.sort(), ["Alice", "Bob", "Carol"]);
  });

  for (const { name, variables, steps, port, waitsFor, user } of sample(KAFKA_MODULES)) {
    test(`it starts as Testcontainers starts it: ${name}`, async () => {
      const container = network.create({
        variables,
        command: ["sh", "-c", "sleep 0.1 && /usr/sbin/start.sh"],
        files: { "/usr/sbin/start.sh": ["#!/bin/bash -e", ...steps].join("\n") },
        writable: ["/etc/confluent", "/var/lib/holdfast"],
      });
      const node = container.run();
      await node.untilLogged(typeof waitsFor === "string" ? waitsFor : READY);
      for (const each of typeof waitsFor === "string" ? [] : waitsFor)
        await shell(container, `until (< /dev/tcp/localhost/${each}); do sleep 0.1; done`);
      await assertServesClients(port);
      if (user !== undefined) assert.ok((await shell(container, "holdfast user list")).includes(user));
    });
  }

  test("a rejected seed stops a node at each start, and the error names what is missing", async () => {
    const files = { "/mnt/seed": JSON.stringify({ schemas: [{ subject: "id", schema: '"long"', type: "avro" }] }) };
    const container = network.create({ variables: { HOLDFAST_SEED_FILE: "/mnt/seed" }, files });
    for (let start = 0; start < 2; start++) {
      const node = container.run();
      await node.untilLogged("holdfast.schema.registry=true and, in a container, http.listeners");
      await node.untilLogged("The node stopped.");
      assert.equal(await node.ended, 1, node.log);
      assert.ok(!node.log.includes(READY), node.log);
    }
  });

  test("a topic that cannot be created stops a new node, but not one that has been ready", {
    skip: unlessAllVariants,
  }, async () => {
    const variables = {
      KAFKA_CREATE_TOPICS: "orders:1:3",
      // As with a published port, the advertised address does not exist inside the container.
      KAFKA_LISTENERS: "PLAINTEXT://:9092",
      KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://localhost:19092",
    };
    const container = network.create({ variables });
    const first = container.run();
    assert.equal(await first.ended, 1, first.log);
    assert.ok(!first.log.includes(READY));
    const reason = "Could not create topic orders";
    const corrected = container.run(["env", "KAFKA_CREATE_TOPICS=other", "/etc/kafka/docker/run"]);
    await corrected.untilLogged(READY);
    await corrected.stop("SIGTERM");
    for (const node of [first, await started(container)]) await node.untilLogged(reason);
  });

  test("a node with mounted properties, logins and ACLs seeds with its own login", {
    skip: unlessAllVariants,
  }, async () => {
    const properties = `advertised.listeners=SASL_PLAINTEXT://localhost:9092
      listener.security.protocol.map=SASL_PLAINTEXT:SASL_PLAINTEXT
      inter.broker.listener.name=SASL_PLAINTEXT
      sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512
      sasl.mechanism.inter.broker.protocol=PLAIN
      listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="x" user_node="x";
      listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
      authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
      super.users=User:node;User:ANONYMOUS`;
    const seed = {
      topics: [{ name: "orders", records: ["first"] }],
      users: { shop: "secret" },
      acls: [{ user: "shop", operation: "read", topic: "orders" }],
    };
    const files = {
      "/mnt/shared/config/server.properties": properties,
      "/mnt/seed": JSON.stringify(seed),
      "/mnt/client":
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.username=shop\nsasl.password=secret",
    };
    const container = network.create({ variables: { HOLDFAST_SEED_FILE: "/mnt/seed" }, files });
    await started(container);
    assert.equal(
      await shell(container, "holdfast consume orders --from-beginning --command-config /mnt/client"),
      "first\n",
    );
  });

  test("it runs a whole cluster in one container", { skip: unlessAllVariants }, async () => {
    const container = network.create({ writable: ["/tmp"] });
    assert.match(await shell(container, "holdfast exec --topic orders:3:3 -- holdfast topic list"), /orders/);
  });

  test("a second build has the same bytes", { skip: unlessAllVariants }, () => {
    assert.ok(readFileSync(buildInto(join(folder, "again"))).equals(readFileSync(archive)));
  });
});
