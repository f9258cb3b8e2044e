import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { read } from "../house/source.ts";
import { root } from "../package/newcomer.ts";
import { toolSkipReason } from "../support/tools.ts";
import { sampleSize } from "../support/variants.ts";
import { GUIDE, Podman, unlessPodman } from "./podman.ts";

const SERVICES = ["kafka-1", "kafka-2", "kafka-3"];
const containerOf = (service: string): string => `holdfast-${service}-1`;

describe("the compose file", { skip: unlessPodman || toolSkipReason("micromamba", "--version") }, () => {
  const podman = new Podman();

  const compose = (...args: string[]): Promise<string> =>
    podman.compose("-f", join(root, "examples", "compose.yaml"), "-f", "seeded.json", ...args);

  async function up(): Promise<void> {
    await compose("up", "--detach");
    for (const service of SERVICES) await podman.untilHealthy(containerOf(service));
  }

  /** Runs a command outside the containers, through the published ports. */
  function holdfast(line: string): Promise<string> {
    const env = { KAFKA_BROKERS: "localhost:9092,localhost:9093,localhost:9094" };
    return podman.run([process.execPath, join(root, "bin", "holdfast.js"), ...line.split(" ")], env).output();
  }

  test("the guide's file serves the host and other services, and its volume passes the check", async (context) => {
    const [, check, start] = GUIDE;
    writeFileSync(
      join(podman.folder, "guide.yaml"),
      /```yaml\n([^`]*)/.exec(read("docs/guide/containers.md"))?.[1] ?? "",
    );
    const run = (line: string) => podman.compose("-p", "guide", "-f", "guide.yaml", ...line.split(" ").slice(2));
    context.after(() => run("docker compose down --volumes"));

    // Without systemd, podman does not run the health check that --wait needs.
    await run(start[0].replace(" --wait", ""));
    await podman.untilHealthy("guide-kafka-1");
    await run(start[1]);
    assert.match(await run(start[2]), /^hello$/m);
    await podman.assertServesClients("localhost:9092");
    const fromAnotherService = "holdfast consume greetings --from-beginning --bootstrap-server kafka:19092";
    assert.match(await run(`docker compose run --rm --no-deps kafka ${fromAnotherService}`), /^hello$/m);

    await run(check[0]);
    assert.match(await run(check[1]), /^ *go\b/m);
  });

  test("three nodes seed once, keep their records through a kill and restarts, and stop by themselves", async () => {
    const seed = { topics: [{ name: "customers", records: ["seeded"] }] };
    const seeded = {
      environment: { HOLDFAST_SEED_FILE: "/seed.json" },
      volumes: [`${join(podman.folder, "seed.json")}:/seed.json:ro`],
    };
    const services = Object.fromEntries(SERVICES.map((name) => [name, seeded]));
    writeFileSync(join(podman.folder, "seed.json"), JSON.stringify(seed));
    writeFileSync(join(podman.folder, "seeded.json"), JSON.stringify({ services }));
    await up();
    await podman.assertServesClients("localhost:9093");

    await compose("kill", "kafka-1");
    await holdfast("produce customers without-1");
    const expected = ["seeded", "without-1"];
    await up();
    for (let round = 0; round < sampleSize(1, 10); round++) {
      await holdfast(`produce customers round-${round}`);
      expected.push(`round-${round}`);
      await compose("stop");
      // After its grace period, a container is killed and has the exit code 137.
      const codes = await podman.command("inspect", "--format={{.State.ExitCode}}", ...SERVICES.map(containerOf));
      assert.equal(codes, "0\n0\n0\n", await compose("logs", "--tail=15"));
      await compose("down");
      await up();
    }
    const output = await podman.shell(containerOf("kafka-1"), "holdfast consume customers --from-beginning");
    assert.deepEqual(output.trim().split("\n"), expected);
  });
});
