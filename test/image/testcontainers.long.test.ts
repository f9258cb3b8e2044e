// Each program in testcontainers/ starts the image with its language's Kafka module, prints the
// address, and stops the container when its input ends.
import assert from "node:assert/strict";
import type { Server } from "node:net";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { root } from "../package/newcomer.ts";
import { javaCommand, mavenClassPath, unlessJava } from "../support/java-programs.ts";
import {
  goProgram,
  npmPackage,
  pythonPackages,
  pythonPath,
  pythonSkipReason,
  toolSkipReason,
} from "../support/tools.ts";
import { sample } from "../support/variants.ts";
import { IMAGE, Podman, unlessPodman } from "./podman.ts";
import { serveWholeCopies } from "./whole-copies.ts";

const PROGRAMS = join(root, "test", "image", "testcontainers");
/** The modules for Node and Python use KRaft only if the tag is that of a recent image of Confluent. */
const RECENT = "localhost/holdfast:8.0.0";

describe("Testcontainers starts the image", { skip: unlessPodman }, () => {
  const podman = new Podman();
  let engine: Server;
  before(async () => {
    await podman.command("tag", IMAGE, RECENT);
    engine = await serveWholeCopies(join(podman.folder, "api"), podman.socket);
  });
  after(() => engine?.close());

  async function assertStarts(command: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<void> {
    // Ryuk, which removes forgotten containers, is an image that would have to be pulled.
    const program = podman.run(command, {
      TESTCONTAINERS_RYUK_DISABLED: "true",
      DOCKER_HOST: `unix://${engine.address()}`,
      ...env,
    });
    try {
      await program.untilLogged(" serves clients");
      await podman.assertServesClients(/(\S+) serves clients/.exec(program.log)?.[1] ?? "");
    } finally {
      program.child.stdin?.end();
    }
    await program.output();
    assert.equal(await podman.command("ps", "--quiet"), "");
  }

  for (const kind of sample(["apache", "confluent", "zookeeper"]))
    test(`Java: ${kind}`, { skip: unlessJava }, async () => {
      const jars = await mavenClassPath("org.testcontainers:kafka:1.21.4");
      const command = await javaCommand(join(PROGRAMS, "StartKafka.java"), "StartKafka", jars);
      await assertStarts([...command, IMAGE, kind], { TESTCONTAINERS_CHECKS_DISABLE: "true" });
    });

  test("Go", { skip: toolSkipReason("go", "version") }, async () => {
    await assertStarts([await goProgram(join(PROGRAMS, "go")), IMAGE]);
  });

  for (const [image, mode] of sample([
    [IMAGE, "zookeeper"],
    [RECENT, "kraft"],
  ])) {
    test(`Python: ${mode}`, { skip: pythonSkipReason() }, async () => {
      const packages = await pythonPackages(join(PROGRAMS, "requirements.txt"));
      const env = { ...pythonPath(packages), TESTCONTAINERS_CONNECTION_MODE: "docker_host" };
      await assertStarts(["python3", join(PROGRAMS, "start_kafka.py"), image, mode], env);
    });

    test(`Node: ${mode}`, async () => {
      const packages = await npmPackage("@testcontainers/kafka@12.2.0");
      const env = { NODE_PATH: join(packages, "node_modules") };
      await assertStarts([process.execPath, join(PROGRAMS, "start-kafka.cjs"), image], env);
    });
  }
});
