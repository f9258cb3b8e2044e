import assert from "node:assert/strict";
import { test } from "node:test";
import { onTopic, rightText } from "../../src/admin/access/rights.ts";
import { Admin } from "../../src/admin/admin.ts";
import { ledgerTopic } from "../../src/admin/dead-letters/ledger-names.ts";
import { CommandTarget, targetProperties } from "../support/command-target.ts";
import { DeadLetterTopic, interruptedAt, Killed } from "../support/dead-letters.ts";
import { freePorts, NodeGroup } from "../support/node-group.ts";

test("`dlq` names each missing right, and continues a killed run without Read on the origin", async (context) => {
  const { brokers, controllers } = await freePorts(1);
  const properties = {
    ...targetProperties("org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
    "controller.quorum.voters": `1@127.0.0.1:${controllers[0]}`,
    "controller.listener.names": "CONTROLLER",
    "process.roles": "broker,controller",
    listeners: `CLIENTS://127.0.0.1:${brokers[0]},CONTROLLER://127.0.0.1:${controllers[0]}`,
  };
  const group = await NodeGroup.make([{ id: 1, port: brokers[0], properties }]);
  context.after(() => group.end());
  await group.format(1);
  await group.start();
  const { bootstrapServers, directory } = group;
  const target = await CommandTarget.connect({ bootstrapServers, directory, hasAuthorizer: true });
  context.after(() => target.close());
  const dlq = await DeadLetterTopic.create(target.admin, "orders", 1);
  await dlq.add([{ value: "a" }, { value: "b", partition: 1 }]);

  const read = onTopic("read", "orders-dlt");
  await target.grantOnly([read]);
  assert.match(
    (await target.run("dlq list orders-dlt")).text,
    /2 +0 +orders .*lacks Read on topic orders-holdfast-resent/s,
  );
  const onLedger = (["create", "read", "write"] as const).map((each) => onTopic(each, ledgerTopic(dlq.topic)));
  const rights = [...onLedger, read, onTopic("write", "orders")];
  for (const missing of rights) {
    await target.grantOnly(rights.filter((right) => right !== missing));
    assert.match((await target.run("dlq resend orders-dlt --all")).text, new RegExp(`lacks ${rightText(missing)} `));
  }
  assert.deepEqual(await dlq.states(), ["waiting", "waiting"]);

  await target.grantOnly(rights.slice(1));
  await assert.rejects(dlq.resend({}, {}, interruptedAt(target.admin, 3)), Killed);
  const tomorrow = Object.create(target.runtime, { wallMs: { value: () => Date.now() + 86_400_000 } });
  const late = await Admin.connect(bootstrapServers, "test", undefined, tomorrow);
  context.after(() => late.close());
  assert.match((await dlq.resend({}, { dryRun: true }, late)).problems[0].reason, /needs Read on the topic/);
  assert.equal((await target.run("dlq resend orders-dlt --all")).code, 0);
  assert.deepEqual(await dlq.arrived(), ["a", "b"]);

  // Rights on the former name still suffice, and a team that cannot see that ledger does not repeat its resends.
  const bills = await DeadLetterTopic.create(target.admin, "bills", 1);
  await bills.add([{ value: "a" }]);
  const resendWith = async (ledger: string): Promise<string> => {
    await target.grantOnly(
      ["bills", "bills-dlt", ledger].flatMap((name) => onLedger.map((each) => ({ ...each, name }))),
    );
    return (await target.run("dlq resend bills-dlt --all")).text;
  };
  assert.match(await resendWith("holdfast-resent-bills-dlt"), /Sent 1/);
  assert.match(await resendWith(ledgerTopic(bills.topic)), /bills:0@0 looks like a dead letter that was resent/);
  assert.deepEqual(await bills.arrived(), ["a", ""]);
  const second = await target.run("dlq resend bills-dlt --all --ledger-prefix bills --dry-run");
  assert.match(second.text, /may not describe the new ledger would send these dead letters again/);
});
