import assert from "node:assert/strict";
import { test } from "node:test";
import { type Right, rightText } from "../../src/admin/access/rights.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { writeBatch } from "../../src/sim/workload/records.ts";
import { until } from "./cluster.ts";
import { COMMAND_CASES, type CommandCase } from "./command-cases.ts";
import type { CommandTarget } from "./command-target.ts";
import { documentedRights } from "./documented-rights.ts";
import { sample } from "./variants.ts";

export interface TargetTraits {
  /** Release of Apache Kafka whose APIs the brokers offer, such as "3.9". */
  readonly release: string;
  readonly brokers: number;
  readonly hasAuthorizer: boolean;
}

/** Rows whose commands change nothing, and so can run more than once. */
const READ_ONLY = /^(status|recover|trace|why|consume$)|list|describe/;

/** Declares a test for each command case. With an authorizer, the user has only the documented rights. */
export function commandTests(target: () => CommandTarget, { release, brokers, hasAuthorizer }: TargetTraits): void {
  for (const each of COMMAND_CASES) {
    const { line, since = release, requires } = each;
    if (requires === "two brokers" && brokers < 2) continue;
    if (Number(since) > Number(release))
      test(`\`${line}\` names the release that it requires`, async () => {
        const { required, optional } = documentedRights(each.row);
        if (hasAuthorizer) await target().grantOnly([...required, ...optional]);
        await assertFails(target(), each, `requires Apache Kafka ${since} or newer`);
      });
    else if (hasAuthorizer)
      test(`\`${line}\` works with its documented rights, and names each missing one`, () =>
        checkRights(target(), each, release));
    else if (requires === "authorizer")
      test(`\`${line}\` says that it needs an authorizer`, () => assertFails(target(), each, "authorizer.class.name"));
    else test(`\`${line}\` works`, () => assertWorks(target(), each));
  }
}

async function checkRights(target: CommandTarget, each: CommandCase, release: string): Promise<void> {
  const { required, optional } = documentedRights(each.row);
  if (each.isHanging) await writeHangingTransaction(target);
  // Kafka 2.8 does not check these commands' rights, because it lacks the requests that need them.
  const checked = release === "2.8" && ["recover", "config list"].includes(each.row) ? [] : required;
  for (const missing of sample(checked.toReversed())) {
    const others = required.filter((right) => right !== missing);
    // With Describe, the command passes its lookups and is denied by a later request.
    const describe: Right = { ...missing, operation: "describe" };
    // Cancelling requires Alter only if there is a reassignment.
    const hasWeaker = missing.operation !== "describe" && !each.row.endsWith("--cancel");
    for (const instead of sample(hasWeaker ? [[describe], []] : [[]])) {
      await target.grantOnly([...others, ...instead]);
      // `why` can give some answers without Read.
      const named =
        each.row === "why" && instead.length === 0 ? `(Read|Describe) on ${missing.type}` : rightText(missing);
      await assertFails(target, each, `lacks ${named}`);
    }
  }
  await target.grantOnly(required);
  if (optional.length > 0 && READ_ONLY.test(each.row)) {
    const { code, text } = await target.run(each.line);
    assert.equal(code, 0, text);
    await target.grantOnly([...required, ...optional]);
  } else if (each.line.includes("--if-not-exists")) await target.grantOnly([...required, ...optional]);
  await assertWorks(target, { ...each, isHanging: false });
}

async function assertWorks(target: CommandTarget, { row, line, input, shows, isHanging }: CommandCase): Promise<void> {
  if (isHanging) await writeHangingTransaction(target);
  let outcome = await target.run(line, input);
  // Apache Kafka responds to a change before its brokers have applied it.
  const isOutdated = (): boolean => READ_ONLY.test(row) && outcome.code === 0 && !shows.test(outcome.text);
  if (isOutdated())
    await until("the broker has applied the earlier changes", 30_000, async () => {
      outcome = await target.run(line, input);
      return !isOutdated() || assert.fail(outcome.text);
    });
  assert.equal(outcome.code, 0, outcome.text);
  assert.match(outcome.text, shows);
}

async function assertFails(target: CommandTarget, { line, input }: CommandCase, reason: string): Promise<void> {
  const { code, text } = await target.run(line, input);
  assert.match(text, new RegExp(reason));
  assert.equal(code, 1);
}

async function writeHangingTransaction({ admin }: CommandTarget): Promise<void> {
  const [{ partitions }] = (await admin.metadata(["orders"])).topics;
  const producer = { producerId: 4711, producerEpoch: 0, baseSequence: 0, isTransactional: true };
  const records = writeBatch({ ...producer, timestamp: Date.now(), values: ["hanging"] });
  const topicData = [{ name: "orders", partitionData: [{ index: 0, records }] }];
  const request = { transactionalId: "nobody", acks: -1, timeoutMs: 5_000, topicData };
  const { responses } = await (await admin.broker(partitions[0].leaderId)).call(Apis.Produce, request, 10_000, 11);
  assert.equal(responses[0].partitionResponses[0].baseOffset, 4);
}
