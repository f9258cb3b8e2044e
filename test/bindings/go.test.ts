import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { read } from "../house/source.ts";
import { unlessAllVariants } from "../support/variants.ts";
import { blocksOf, UserProject, unlessOnLinux } from "./user-project.ts";

describe("the Go module, in another module", { skip: unlessOnLinux }, () => {
  const [install, runTests] = blocksOf("go", "sh");
  let project: UserProject;

  before(async () => {
    project = new UserProject();
    project.write("go.mod", read("test/interop/go/go.mod").replace(/^module .*/, "module shop"));
    project.write("go.sum", read("test/interop/go/go.sum"));
    project.environment.HOLDFAST_BIN = (await project.run(`${install}echo "$HOLDFAST_BIN"`)).trim().split("\n").pop();
  });
  after(() => project?.close());

  test("the guide's examples pass", async () => {
    project.writeExamples(blocksOf("go", "go"));
    project.copyExample("go");
    assert.equal((await project.run(runTests)).match(/^--- PASS/gm)?.length, 7);
  });

  test("the binding's own tests pass", async () => {
    await project.run("go -C ../bindings/go test -count=1 ./...");
  });

  test("the cluster outlasts the clients that a test closes in its cleanups", async () => {
    project.write("order/order_test.go", read("test/bindings/order/order_test.go"));
    await project.run("go test ./order");
  });

  test("a test holds the requests of franz-go", { skip: unlessAllVariants }, async () => {
    project.write("holds/holds_test.go", read("test/bindings/holds/holds_test.go"));
    await project.run("go test ./holds");
  });

  test("a wait reports the test's faults before `go test -timeout` ends the test", async () => {
    project.write(
      "late/late_test.go",
      `package late
      import ("holdfast"; "testing")
      func TestLate(t *testing.T) {
        cluster := holdfast.Start(t)
        cluster.Broker(1).Kill()
        cluster.Produce("orders", holdfast.Text("a"), holdfast.Text("b"))
        println("found", string(cluster.WaitForRecords("orders", 2, nil)[1].Value))
        cluster.DeleteTopic("orders")
        cluster.WaitForRecord("orders", nil, holdfast.Fields{"timeoutMs": 3_600_000})
      }`,
    );
    const output = await project.run("! go test -v -timeout 12s ./late");
    assert.match(output, /found b.*the test was about to time out.*Broker 1 was killed/s);
  });

  test("killing the test leaves no process or directory", async () => {
    project.write(
      "killed/waits_test.go",
      `package killed
      import ("holdfast"; "testing")
      func TestWaits(t *testing.T) {
        cluster := holdfast.Start(t, holdfast.Brokers(1), holdfast.With("mode", "processes"))
        println("started")
        cluster.WaitForRecord("orders", nil, holdfast.Fields{"timeoutMs": 3_600_000})
      }`,
    );
    await project.run("go test -c ./killed");
    await project.assertKillLeavesNothing("./killed.test");
  });
});
