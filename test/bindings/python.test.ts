import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { read } from "../house/source.ts";
import { unlessAllVariants } from "../support/variants.ts";
import { blocksOf, UserProject, unlessOnLinux } from "./user-project.ts";

describe("the wheel, in an empty virtual environment without Node", { skip: unlessOnLinux }, () => {
  const [build, install, runTests] = blocksOf("pytest", "sh");
  let project: UserProject;

  before(async () => {
    project = new UserProject();
    // The project already has the clone.
    await project.run(`${build.replace(/^git clone .*\n/, "")}python3 -m venv .venv`);
    project.write("versions.txt", `${read("test/interop/python/requirements.txt")}pytest-xdist==3.9.0\n`);
    Object.assign(project.environment, {
      PATH: join(project.folder, ".venv", "bin"),
      PIP_CONSTRAINT: "versions.txt",
      PIP_COMPILE: "false",
    });
    await project.run(install);
  });
  after(() => project?.close());

  test("the guide's first test passes", async () => {
    project.writeExamples(blocksOf("pytest", "python"));
    assert.match(await project.run(runTests), /\b1 passed\b/);
  });

  test("the order service's tests pass in two workers", async () => {
    project.copyExample("pytest", "billing");
    assert.match(await project.run("pip install --quiet pytest-xdist; pytest -n 2 billing"), /\b5 passed\b/);
  });

  test("the example of a share group's worker passes", async () => {
    project.write("queue/test_worker.py", blocksOf("share-groups", "python").join("\n\n"));
    assert.match(await project.run("pytest -W error queue"), /\b1 passed\b/);
  });

  test("the binding's own tests pass", async () => {
    await project.run("pytest -W error ../bindings/python/tests");
  });

  test("the user's fixtures open and close clients within ours", async () => {
    project.write("order/test_order.py", read("test/bindings/order/test_order.py"));
    assert.match(await project.run("pytest -W error order"), /\b2 passed\b/);
  });

  test("a test holds the requests of confluent-kafka", { skip: unlessAllVariants }, async () => {
    project.write("holds/test_holds.py", read("test/bindings/holds/test_holds.py"));
    await project.run("pytest -W error holds");
  });

  test("a wait reports the test's faults before pytest-timeout ends the test", async () => {
    project.write(
      "late/test_late.py",
      `import pytest
@pytest.mark.timeout(4, func_only=True)
def test_late(holdfast):
    holdfast.broker(1).kill()
    holdfast.wait_for_record("never", timeout=3600)
`,
    );
    project.write(
      "late/test_report.py",
      `import signal, pytest
class Failure(Exception):
    def __str__(self):
        return f"The alarm is in {signal.getitimer(signal.ITIMER_REAL)[0]} s."
@pytest.mark.timeout(600)
def test_report():
    raise Failure()
`,
    );
    const output = await project.run("pip install --quiet pytest-timeout==2.5.0; ! pytest late");
    // An alarm while pytest formats a failure would abort the whole run.
    assert.match(output, /^E .*The alarm is in 0.0 s/m);
    assert.match(output, /the test was about to time out.*Broker 1 was killed/s);
  });

  test("the command has the package's version", async () => {
    const { version } = JSON.parse(read("package.json"));
    const packaged = `python -c 'from importlib.metadata import version; print(version("holdfast"))'`;
    assert.equal(await project.run(`holdfast --version; ${packaged}`), `${version}\n${version}\n`);
  });

  test("killing pytest leaves no process or directory of the configured cluster", async () => {
    project.write(
      "killed/pytest.ini",
      "[pytest]\nholdfast_topics = a b:2\nholdfast_seed_file = ../../bindings/seed.json\n",
    );
    project.write(
      "killed/waits.py",
      `import pytest
@pytest.mark.holdfast(mode="processes", brokers=1, secure=True)
def test_waits(holdfast):
    assert holdfast.records("customers") and holdfast.leader("b", 1)
    print("started", flush=True)
    holdfast.wait_for_record("a", timeout=3600)
`,
    );
    await project.assertKillLeavesNothing("pytest -s killed/waits.py");
  });
});
