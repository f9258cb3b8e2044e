import assert from "node:assert/strict";
import { test } from "node:test";
import { openUpCommand } from "../support/up-command.ts";

const { shell, holdfast, up } = await openUpCommand();

test("topics can be created, listed, described and deleted from the command line", async () => {
  const running = await up("--no-console");
  const created = await holdfast(["topic", "create", "made:2:3", "--config", "retention.ms=60000", "--json"]);
  assert.equal(created.code, 0, created.stderr);
  assert.equal(JSON.parse(created.stdout).created, true);
  const again = await holdfast(["topic", "create", "made"]);
  assert.equal(again.code, 1);
  assert.match(again.stderr, /made/);
  const ensure = (spec: string, ...flags: string[]) => holdfast(["topic", "create", spec, "--if-not-exists", ...flags]);
  assert.equal((await ensure("made:2", "--config", "retention.ms=60000")).code, 0);
  const other = await ensure("made:4", "--config", "retention.ms=-1");
  assert.equal(other.code, 1);
  assert.match(other.stderr, /partitions: 2 instead of 4\.\n.*retention\.ms: 60000 instead of -1\.\n.*--force/);
  const described = JSON.parse((await holdfast(["topic", "describe", "made", "--json"])).stdout);
  assert.equal(described[0].partitions.length, 2);
  assert.equal(described[0].partitions[0].replicas.length, 3);
  assert.match((await holdfast(["topic", "list"])).stdout, /^made\s+2\s+3$/m);
  const tooFew = await holdfast(["topic", "reassign", "made", "--brokers", "1,2"]);
  assert.equal(tooFew.code, 1);
  assert.equal(
    tooFew.stderr,
    "holdfast: made has 3 replicas per partition, but --brokers names 2 brokers.\nList at least 3 brokers, or add --replication-factor 2.\n",
  );
  assert.equal((await holdfast(["topic", "delete", "made"])).code, 0);
  assert.equal((await holdfast(["topic", "describe", "made"])).code, 1);
  const unknown = await holdfast(["consume", "made", "--group", "readers"]);
  assert.equal(unknown.code, 1);
  assert.match(unknown.stderr, /Topic made: .*\(UNKNOWN_TOPIC_OR_PARTITION\)/);
  assert.equal((await shell.stop(running)).code, 0);
});
