import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { read } from "../house/source.ts";
import { until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";

// Runs the commands of docs/guide/erasure.md, on brokers whose hours and minutes are seconds.

const HANG_MS = 180_000;
const SHORT_TIMES = [
  "log.cleaner.backoff.ms=500",
  "log.cleaner.delete.retention.ms=1000",
  "log.segment.delete.delay.ms=500",
  "log.retention.check.interval.ms=500",
  // test/sim/journal.test.ts shows that records leave the journal, which takes 90 s.
  "holdfast.journal.bytes=0",
];
const blocks = [...read("docs/guide/erasure.md").matchAll(/```sh\n(.*?)\n```/gs)].map(([, lines]) => lines.split("\n"));

test("after the guide's steps, no file of three brokers or their backups has the customer", async () => {
  await using stack = new AsyncDisposableStack();
  const shell = stack.adopt(await CommandLine.open(), (each) => each.close());
  const wordsOf = (line: string): string[] =>
    line.split(" ").map((word) => (/^(kafka-data|backups)$/.test(word) ? join(shell.scratch, word) : word));
  const run = async (lines: readonly string[]): Promise<string> => {
    let output = "";
    for (const line of lines) output += await shell.out(...wordsOf(line.replace("=3600000", "=1000")).slice(1));
    return output;
  };
  const up = shell.start(
    wordsOf(`up --json --any-port --no-console --data-dir kafka-data --set ${SHORT_TIMES.join(" --set ")}`),
  );
  stack.defer(async () => void (await shell.stop(up)));
  await up.lines(1);
  const [search, tombstone, deletion, purge, backups, [copies, grep]] = blocks;
  const holders = (): string => {
    const [program, ...words] = wordsOf(grep.split(" || ")[0]);
    return spawnSync(program, words, { encoding: "utf8" }).stdout;
  };
  await run([
    "holdfast topic create customers --partitions 2 --replication-factor 3 --config cleanup.policy=compact",
    "holdfast topic create orders --replication-factor 3",
    "holdfast produce customers old-street new-street --key c-4711",
    "holdfast produce customers other-street --key c-12",
    "holdfast produce orders tea-for-c-4711",
    backups[0],
  ]);
  assert.match(await run(search), /old-street.*new-street.*tea-for/s);
  assert.match(holders(), /^(?=.*broker-3.customers)(?=.*broker-2.orders)(?=.*backups)/s);

  await run([...tombstone, ...deletion, ...purge]);
  await until("no topic has the customer", HANG_MS, async () => (await run(search)) === "");
  await run(backups);
  await until("no file has the customer", HANG_MS, async () => holders() === "");
  assert.doesNotMatch(await run([copies]), /customers|orders/);
  assert.equal(await run(["holdfast consume customers --from-beginning"]), "other-street\n");
});
