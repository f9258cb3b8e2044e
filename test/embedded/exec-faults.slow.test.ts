import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { CommandLine } from "../support/command-line.ts";
import { produce } from "../support/embedded-cluster.ts";
import { kafkaJs } from "../support/kafkajs.ts";
import type { Outcome, Running } from "../support/main-process.ts";
import { unlessOnWindows } from "../support/windows.ts";

const WAITING = [process.execPath, "-e", "console.log(process.env.KAFKA_BROKERS); setInterval(() => {}, 1000);"];

let cli: CommandLine;
let running: Running;
let address: string;

before(async () => {
  cli = await CommandLine.open();
  running = cli.start(["exec", "--in-process", "-n", "1", "--topic", "orders", "--topic", "other", "--", ...WAITING]);
  [address] = await running.lines(1);
});
after(async () => {
  running?.child.kill("SIGTERM");
  await running?.ended;
  await cli?.close();
});

function fault(line: string): Promise<Outcome> {
  return cli.run(["fault", ...line.split(" ")], "", { KAFKA_BROKERS: address });
}

test("`fault error` fails the requests for one topic until `fault heal all`", async () => {
  const { stdout, stderr } = await fault("error TOPIC_AUTHORIZATION_FAILED --api Produce --topic orders");
  assert.match(stdout, /^Produce requests for orders fail with TOPIC_AUTHORIZATION_FAILED\./, stderr);
  await assert.rejects(produce(kafkaJs(address), "orders", ["no"]), { type: "TOPIC_AUTHORIZATION_FAILED" });
  await produce(kafkaJs(address), "other", ["yes"]);
  await fault("heal all");
  await produce(kafkaJs(address), "orders", ["yes"]);
});

test("an invalid request fault is a usage error that names the value", async () => {
  for (const [line, message] of [
    ["error NOPE --api Produce", /"NOPE", but must be a name such as/],
    ["delay --ms 5 --api JoinGroup --topic orders", /"JoinGroup", but must be one of Produce/],
    ["reset --api Fetch --broker 7", /Broker 7 does not exist/],
    ["reset", /--api/],
  ] as const) {
    const { code, stderr } = await fault(line);
    assert.equal(code, 2, stderr);
    assert.match(stderr, message);
  }
});

test("only the second kill of an in-process broker says that it is already down", async () => {
  assert.equal((await fault("kill 1")).stdout, "Broker 1 is killed.\n");
  assert.equal((await fault("kill 1")).stdout, "Broker 1 is already down (killed).\n");
});

test("the command of `exec` finds `holdfast` on its PATH", {
  skip: unlessOnWindows("programs as shell scripts"),
}, async () => {
  const words = ["exec", "--in-process", "-n", "1", "--topic", "found", "--", "/bin/sh", "-c", "holdfast topic list"];
  const { stdout, stderr } = await cli.start(words, "", { PATH: cli.scratch }).ended;
  assert.match(stdout, /found/, stderr);
});
