import assert from "node:assert/strict";
import { delimiter, join } from "node:path";
import { after, before, describe, test } from "node:test";
import { root } from "../house/source.ts";
import { Project } from "../support/project.ts";
import { pythonClients, pythonPath, pythonSkipReason } from "../support/tools.ts";
import { unlessOnWindows } from "../support/windows.ts";

const skip = pythonSkipReason() || unlessOnWindows("programs as shell scripts");

describe("tests in Python, with `holdfast exec --in-process`", { skip }, () => {
  let clients: string;
  let project: Project;

  before(async () => {
    clients = await pythonClients();
    project = Project.open();
  });
  after(() => project?.close());

  /** Runs a command line that must succeed, and returns its output. */
  async function run(command: string): Promise<string> {
    const path = [join(project.folder, "node_modules", ".bin"), join(clients, "bin"), process.env.PATH];
    const environment = { ...pythonPath(clients), PATH: path.join(delimiter) };
    const { ended, stdout, stderr } = await project.run(command, environment);
    assert.equal(await ended, 0, `${stdout}${stderr}`);
    return stdout;
  }

  test("librdkafka clients keep working across a restore without losing acknowledged records", async () => {
    const program = join(root, "test", "embedded", "connected_librdkafka.py");
    await run(`holdfast exec --in-process --topic orders:1:3 -- python3 ${program} seeded.snapshot 5`);
  });
});
