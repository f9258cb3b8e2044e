import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { afterEach, describe, test } from "node:test";
import { read } from "../house/source.ts";
import { sample, unlessAllVariants } from "../support/variants.ts";
import { buildImage, GUIDE, IMAGE, type Logged, Podman, READY, unlessPodman } from "./podman.ts";
import { REPLAYED_MODULES } from "./replayed-modules.ts";

interface ContainerOptions {
  readonly variables?: Readonly<Record<string, string>>;
  /** Contents of files to mount, by path. */
  readonly files?: Readonly<Record<string, string>>;
  readonly flags?: readonly string[];
  readonly command?: readonly string[];
}

describe("one node of the image", { skip: unlessPodman }, () => {
  const podman = new Podman();
  afterEach(() => podman.removeContainers());

  /** Creates the container "kafka", and replaces an earlier one. */
  async function create(options: ContainerOptions = {}): Promise<void> {
    const { variables = {}, files = {}, flags = ["--read-only"], command = [] } = options;
    const folder = mkdtempSync(join(podman.folder, "files-"));
    const mounts = Object.entries(files).map(([path, text]) => {
      writeFileSync(join(folder, basename(path)), text, { mode: 0o755 });
      return `--volume=${join(folder, basename(path))}:${path}:ro`;
    });
    const settings = Object.entries(variables).map(([name, value]) => `--env=${name}=${value}`);
    const common = ["--name=kafka", "--replace", "--publish=127.0.0.1:9092-9093:9092-9093"];
    await podman.command("create", ...common, ...flags, ...mounts, ...settings, IMAGE, ...command);
  }

  const start = (): Logged => podman.run(["podman", "start", "--attach", "kafka"]);
  const shell = (line: string): Promise<string> => podman.shell("kafka", line);

  async function started(): Promise<Logged> {
    const node = start();
    await node.untilLogged(READY);
    return node;
  }

  test("without variables it serves transactions and groups, stops cleanly and keeps its data", async () => {
    await create();
    const node = await started();
    await podman.assertServesClients("localhost:9092");
    await shell("nc -z ::1 9092");
    await podman.command("stop", "--time=120", "kafka");
    assert.doesNotMatch(await node.output(), /"level":"error"|"component":"config"/);
    await started();
    assert.equal(await shell("id -u; holdfast consume greetings --from-beginning"), "1000\nhello\n");
  });

  test("the ready file goes with a stopped node, and that of a killed one goes at the next start", async () => {
    await create({ flags: [], command: ["sh", "-c", "echo idle; exec sleep 1000"] });
    await start().untilLogged("idle");
    const script = `
      stop_with() {
        /etc/kafka/docker/run > /dev/null 2>&1 &
        until [ -e "$HOLDFAST_READY_FILE" ]; do kill -0 $!; sleep 0.1; done
        kill -$1 $!; wait $! 2> /dev/null || true
      }
      report() { if [ -e "$HOLDFAST_READY_FILE" ]; then echo there; else echo gone; fi; }
      stop_with TERM; report
      stop_with KILL; report
      /etc/kafka/docker/run --help > /dev/null; report`;
    assert.deepEqual((await shell(script)).match(/there|gone/g), ["gone", "there", "gone"]);
  });

  test("the guide's commands create its topics and records", async () => {
    const [build, , , oneNode] = GUIDE;
    assert.equal(basename(build[1]), basename(podman.archive).replace("arm64", "amd64"));
    const seed = /```json\n([^`]*)/.exec(read("docs/guide/seed-file.md"))?.[1] ?? "";
    writeFileSync(join(podman.folder, "seed.json"), seed);
    const output = await podman.run(["sh", "-ec", ['docker() { podman "$@"; }', ...oneNode].join("\n")]).output();
    for (const word of ["orders", "invoices", "Alice", "Bob"]) assert.ok(output.includes(word), output);
  });

  for (const { name, variables, steps, port, waitsFor, user } of sample(REPLAYED_MODULES)) {
    test(`it starts by the steps of a Testcontainers module: ${name}`, async () => {
      const files = { "/usr/sbin/start.sh": ["#!/bin/bash -e", ...steps].join("\n") };
      await create({ variables, files, flags: ["--hostname=kafka"], command: ["sh", "-c", "/usr/sbin/start.sh"] });
      await start().untilLogged(waitsFor);
      await podman.assertServesClients(`localhost:${port}`);
      if (user !== undefined) assert.ok((await shell("holdfast user list")).includes(user));
    });
  }

  test("a rejected seed stops a node at each start, and the error names what is missing", async () => {
    const files = { "/mnt/seed": JSON.stringify({ schemas: [{ subject: "id", schema: '"long"', type: "avro" }] }) };
    await create({ variables: { HOLDFAST_SEED_FILE: "/mnt/seed" }, files });
    for (let attempt = 0; attempt < 2; attempt++) {
      const node = start();
      await node.untilLogged("holdfast.schema.registry=true and, in a container, http.listeners");
      await node.untilLogged("The node stopped.");
      assert.equal(await node.ended, 1, node.log);
      assert.ok(!node.log.includes(READY), node.log);
    }
  });

  test("a topic that cannot be created stops a new node, but not one that has been ready", {
    skip: unlessAllVariants,
  }, async () => {
    const withTopics = async (topics: string): Promise<Logged> => {
      const variables = {
        KAFKA_CREATE_TOPICS: topics,
        // As with a published port, the advertised address does not exist inside the container.
        KAFKA_LISTENERS: "PLAINTEXT://:9092",
        KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://localhost:19092",
      };
      await create({ variables, flags: ["--volume=data:/var/lib/kafka/data"] });
      return start();
    };
    const reason = "Could not create topic orders";
    const first = await withTopics("orders:1:3");
    assert.equal(await first.ended, 1, first.log);
    assert.ok(first.log.includes(reason) && !first.log.includes(READY), first.log);
    await (await withTopics("other")).untilLogged(READY);
    const last = await withTopics("orders:1:3");
    for (const text of [reason, READY]) await last.untilLogged(text);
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
    await create({ variables: { HOLDFAST_SEED_FILE: "/mnt/seed" }, files });
    await started();
    assert.equal(await shell("holdfast consume orders --from-beginning --command-config /mnt/client"), "first\n");
  });

  test("it runs under another user id", { skip: unlessAllVariants }, async () => {
    await create({ flags: ["--read-only", "--user=54321:0"] });
    await started();
    await podman.assertServesClients("localhost:9092");
  });

  test("it runs a whole cluster in one container", { skip: unlessAllVariants }, async () => {
    await create({ command: "holdfast exec --topic orders:3:3 -- holdfast topic list".split(" ") });
    assert.match(await start().output(), /orders/);
  });

  test("a second build has the same bytes", { skip: unlessAllVariants }, () => {
    assert.ok(readFileSync(buildImage(join(podman.folder, "again"))).equals(readFileSync(podman.archive)));
  });
});
