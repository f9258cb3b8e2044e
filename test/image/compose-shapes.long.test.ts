import assert from "node:assert/strict";
import { mkdtempSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { afterEach, describe, test } from "node:test";
import { toolSkipReason } from "../support/tools.ts";
import { sampleSize } from "../support/variants.ts";
import { SHAPES, type Shape } from "./compose-shapes.ts";
import { IMAGE, Podman, unlessPodman } from "./podman.ts";

describe("compose files for other images", { skip: unlessPodman || toolSkipReason("micromamba", "--version") }, () => {
  const podman = new Podman();
  afterEach(() => podman.removeContainers());
  let count = 0;

  /** Writes the shape's files. Returns the names of its brokers' services, and a function that runs Compose. */
  function writeProject(shape: Shape) {
    const folder = mkdtempSync(join(podman.folder, "project-"));
    const files = { ...shape.files, "/client.properties": shape.clientProperties ?? "" };
    const mounts = Object.entries(files).map(([path, text]) => {
      writeFileSync(join(folder, basename(path)), text, { mode: 0o755 });
      return `${join(folder, basename(path))}:${path}:ro`;
    });
    const variables = Object.entries(shape.variables).map(([name, value]) => [
      (shape.prefix ?? "KAFKA_") + name,
      value,
    ]);
    const { health, published, init, volumes = [] } = shape;
    const common = { image: IMAGE, pull_policy: "never" };
    const name = shape.nodes === undefined ? "kafka" : "kafka-#";
    const broker = JSON.stringify({
      ...common,
      environment: { ...Object.fromEntries(variables), ...shape.others },
      volumes: [...mounts, ...volumes.map((path, index) => `${name}-${index}:${path}`)],
      ports: published && [`127.0.0.1:${published[0].split(":")[1]}:${published[1]}`],
      healthcheck: health && { test: typeof health === "string" ? health : ["CMD", ...health], timeout: "120s" },
      ...shape.service,
    });
    const forNodes = (text: string) => (shape.nodes ?? [1]).map((id) => text.replaceAll("#", String(id)));
    const brokers = forNodes(name);
    const project = {
      name: `shape-${++count}`,
      services: {
        ...Object.fromEntries(forNodes(broker).map((text, index) => [brokers[index], JSON.parse(text)])),
        init: init && { ...common, entrypoint: init.entrypoint, command: init.command, volumes: mounts },
      },
      volumes: Object.fromEntries(brokers.flatMap((each) => volumes.map((_, index) => [`${each}-${index}`, {}]))),
    };
    writeFileSync(join(folder, "compose.json"), JSON.stringify(project));
    const compose = (...args: string[]) => podman.compose("-f", join(folder, "compose.json"), ...args);
    return { brokers, compose, hostAddress: published && forNodes(published[0])[0] };
  }

  const containerOf = async (service: string): Promise<string> =>
    (await podman.command("ps", "--all", "--quiet", `--filter=label=com.docker.compose.service=${service}`)).trim();

  for (const shape of SHAPES.filter((_, index) => index % sampleSize(5, 1) === 0)) {
    test(shape.name, async () => {
      const { brokers, compose, hostAddress } = writeProject(shape);
      const { init, refusal } = shape;
      const assertExits = async (service: string, isSuccess: boolean): Promise<void> => {
        const code = await podman.command("wait", await containerOf(service));
        assert.equal(code.trim() === "0", isSuccess, await compose("logs"));
      };
      const untilHealthy = async (): Promise<void> => {
        for (const service of brokers) await podman.untilHealthy(await containerOf(service));
      };
      const address = shape.internal ?? (shape.nodes ? "localhost:9092" : (hostAddress ?? "kafka:9092"));
      const holdfast = async (line: string): Promise<string> => {
        const variables = `export KAFKA_BROKERS=${address} HOLDFAST_COMMAND_CONFIG=/client.properties`;
        return podman.shell(await containerOf(brokers[0]), `${variables}; ${line}`);
      };

      await compose("up", "--detach", ...brokers, ...(init?.isEarly ? ["init"] : []));
      if (refusal !== undefined) {
        // Podman fails to remove a container that ends at the same moment.
        for (const service of brokers) await assertExits(service, false);
        assert.match(await compose("logs"), refusal);
        return;
      }
      await untilHealthy();
      if (init !== undefined) {
        if (!init.isEarly) await compose("up", "--detach", "init");
        await assertExits("init", true);
        const [command, output] = init.check ?? ["holdfast topic list", /^orders /m];
        assert.match(await holdfast(command), output);
      }
      await holdfast("holdfast topic create greetings");
      if (hostAddress !== undefined) await podman.assertServesClients(hostAddress);
      else {
        await holdfast("holdfast produce greetings hello --transactional-id shop");
        assert.match(await holdfast("holdfast consume greetings --from-beginning --group billing"), /^hello$/m);
      }
      if (shape.volumes === undefined) return;
      // The containers go, with the image's own volume.
      await compose("rm", "--force", "--stop", "--volumes");
      await compose("up", "--detach", ...brokers);
      await untilHealthy();
      assert.match(await holdfast("holdfast topic list"), /^greetings /m);
    });
  }
});
