// The built package in other runtimes, and under timers that were faked before its import.
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { npmPackage } from "../support/tools.ts";
import { UserProject, unlessOnLinux } from "./user-project.ts";

const FAILOVER = `const { Holdfast } = await import("holdfast");
const cluster = await Holdfast.start({ topics: ["orders"] });
await cluster.produce("orders", ["tea"]);
await (await cluster.leader("orders")).kill();
console.log((await cluster.records("orders"))[0].text(), cluster.now() > 1e12);
await cluster.stop();`;
const REFUSAL = "await Holdfast.start({ secure: true }).catch((error) => console.log(error.message));";
const RUNTIMES = [
  ["Bun", `@oven/bun-linux-${process.arch.replace("arm64", "aarch64")}`, "1.5.0", "bin/bun"],
  ["Deno", `@deno/linux-${process.arch}-glibc`, "2.9.6", "deno run -A"],
];

describe("the embedded API", { skip: unlessOnLinux }, () => {
  let project: UserProject;
  before(async () => {
    project = new UserProject();
    Object.assign(project.environment, {
      NO_COLOR: "1",
      DO_NOT_TRACK: "1",
      DENO_NO_UPDATE_CHECK: "1",
      DENO_DIR: "deno",
    });
    await project.run("echo {} > package.json; mkdir node_modules; ln -s ../../holdfast node_modules");
  });
  after(() => project?.close());

  const installed = async (name: string, version: string): Promise<string> =>
    join(await npmPackage(`${name}@${version}`), "node_modules", name);

  for (const [title, name, version, command] of RUNTIMES) {
    test(`survives a failover in ${title}, and names what does not work`, async () => {
      project.write("main.mjs", FAILOVER + REFUSAL);
      const output = await project.run(`"${await installed(name, version)}"/${command} main.mjs`);
      assert.match(output, new RegExp(`^tea true\\n.secure. does not work in ${title}`, "m"));
    });
  }

  test("runs under the fake timers of Vitest and Jest", async () => {
    const timers = JSON.stringify(await installed("@sinonjs/fake-timers", "14.0.0"));
    project.write(
      "fake.cjs",
      `require(${timers}).install({ toFake: ["setTimeout", "clearTimeout", "setImmediate", "setInterval", "clearInterval", "Date", "performance", "hrtime"] });`,
    );
    project.write("main.mjs", `import "./fake.cjs";\n${FAILOVER}`);
    assert.match(await project.run(`"${process.execPath}" main.mjs`), /^tea true$/m);
  });

  test("refuses to start under fake timers that hide the real ones", async () => {
    project.write("main.mjs", `import { mock } from "node:test";\nmock.timers.enable();\n${FAILOVER}`);
    assert.match(
      await project.run(`! "${process.execPath}" main.mjs`),
      /HoldfastError: Holdfast was imported under fake timers/,
    );
  });
});
