import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../house/source.ts";

function download(module: string): string {
  const args = ["mod", "download", "-json", `github.com/testcontainers/testcontainers-go${module}`];
  return JSON.parse(execFileSync("go", args, { cwd: tmpdir(), encoding: "utf8" })).Dir;
}

/** Returns the exported methods of these types in a package; "" stands for its functions. */
function exported(folder: string, ...types: string[]): string[] {
  const names = readdirSync(folder)
    .filter((file) => /(?<!_test)\.go$/.test(file))
    .flatMap((file) => [...readFileSync(join(folder, file), "utf8").matchAll(/^func (?:\(.*?(\w+)\) )?([A-Z]\w*)\(/gm)])
    .filter(([, type = ""]) => types.includes(type))
    .map(([, , name]) => name);
  assert.notDeepEqual(names, [], `${folder} has no ${types}`);
  return names;
}

test("the stand-ins have every exported method and option of Testcontainers for Go", () => {
  const [core, kafka, redpanda] = ["@v0.45.0", "/modules/kafka@v0.45.0", "/modules/redpanda@v0.42.0"].map(download);
  const own = (name: string, ...types: string[]) => exported(join(root, "bindings/go", name), ...types);
  const docker = exported(core, "DockerContainer");
  const pairs = {
    kafka: [own("kafka", "", "KafkaContainer", "withoutDocker"), [...docker, ...exported(kafka, "", "KafkaContainer")]],
    registry: [own("kafka", "SchemaRegistryContainer", "withoutDocker"), docker],
    redpanda: [own("redpanda", "", "Container"), exported(redpanda, "", "Container")],
    network: [
      own("network", "", "DockerNetwork"),
      [...exported(join(core, "network"), ""), ...exported(core, "DockerNetwork")],
    ],
  };
  const missing = Object.entries(pairs).flatMap(([kind, [ours, theirs]]) =>
    theirs.filter((name) => !ours.includes(name)).map((name) => `${kind}.${name}`),
  );
  // That is an HTTP client for an API whose address the stand-in refuses to give.
  assert.deepEqual(missing, ["redpanda.NewAdminAPIClient"]);
});
