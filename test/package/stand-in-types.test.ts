import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { npmPackage } from "../support/tools.ts";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));

test("the started stand-ins have the type of Testcontainers", async (context) => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-types-"));
  context.after(() => rmSync(folder, { recursive: true }));
  symlinkSync(
    join(await npmPackage("@testcontainers/kafka@12.2.0"), "node_modules"),
    join(folder, "node_modules"),
    "junction",
  );
  writeFileSync(
    join(folder, "use.mts"),
    `import type { StartedTestContainer } from "testcontainers";
    import * as own from ${JSON.stringify(join(ROOT, "dist/types/embedded/switching/testcontainers.js"))};
    for (const Container of [own.KafkaContainer, own.RedpandaContainer, own.SchemaRegistryContainer]) {
      const started = (await new Container().start()) satisfies StartedTestContainer;
      started.stop() satisfies Promise<void>;
    }`,
  );
  const options = "--noEmit --strict --skipLibCheck --module nodenext --target esnext --types node use.mts".split(" ");
  const { status, stdout } = spawnSync(process.execPath, [join(ROOT, "node_modules/typescript/bin/tsc"), ...options], {
    cwd: folder,
    encoding: "utf8",
  });
  assert.equal(status, 0, stdout);
});
