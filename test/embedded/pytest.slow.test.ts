import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { after, before, describe, test } from "node:test";
import { runProgram } from "../../src/cluster/engines/kafka.js";
import { read, root } from "../house/source.js";
import { Project } from "../support/project.js";
import { CACHE, createOnce, pythonClients, pythonPath, pythonSkipReason } from "../support/tools.js";
import { unlessOnWindows } from "../support/windows.js";

const PLUGINS = ["pytest-xdist==3.9.0", "execnet==2.1.2"];
const skip = pythonSkipReason() || unlessOnWindows("programs as shell scripts");

/** Returns a folder with pytest-xdist, for Python's module path. */
function pytestPlugins(): Promise<string> {
  return createOnce(join(CACHE, PLUGINS.join("-")), async (folder) => {
    const { code, output } = await runProgram("python3", [
      "-m",
      "pip",
      "install",
      "--no-deps",
      "--target",
      folder,
      ...PLUGINS,
    ]);
    assert.equal(code, 0, output);
  });
}

describe("tests in Python, with `holdfast exec --in-process`", { skip }, () => {
  let clients: string;
  let plugins: string;
  let project: Project;

  before(async () => {
    [clients, plugins] = await Promise.all([pythonClients(), pytestPlugins()]);
    project = Project.open();
  });
  after(() => project?.close());

  /** Runs a command line that must succeed, and returns its output. */
  async function run(command: string): Promise<string> {
    const path = [join(project.folder, "node_modules", ".bin"), join(clients, "bin"), process.env.PATH];
    const environment = { ...pythonPath(`${clients}${delimiter}${plugins}`), PATH: path.join(delimiter) };
    const { ended, stdout, stderr } = await project.run(command, environment);
    assert.equal(await ended, 0, `${stdout}${stderr}`);
    return stdout;
  }

  test("the example tests in the pytest guide pass with the command shown there", async () => {
    const guide = read("docs/guide/pytest.md");
    const [, command] = /```sh\n(pytest .*)\n```/.exec(guide) ?? [];
    const [, code] = /```python\n([\s\S]*?)```/.exec(guide) ?? [];
    writeFileSync(join(project.folder, "test_orders.py"), code);
    assert.match(await run(command), /\b2 passed\b/);
  });

  test("librdkafka clients keep working across a restore without losing acknowledged records", async () => {
    const program = join(root, "test", "embedded", "connected_librdkafka.py");
    await run(`holdfast exec --in-process --topic orders:1:3 -- python3 ${program} seeded.snapshot 5`);
  });
});
