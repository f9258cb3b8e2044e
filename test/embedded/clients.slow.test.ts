import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import kafkajs from "kafkajs";
import type { ClientsReport } from "../../src/admin/clients/client-reports.ts";
import { Holdfast } from "../../src/embedded/holdfast.ts";
import { until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";

let cluster: Holdfast;
let cli: CommandLine;
before(async () => {
  [cluster, cli] = await Promise.all([Holdfast.start({ topics: ["orders:3:3"] }), CommandLine.open()]);
});
after(() => Promise.all([cluster.stop(), cli.close()]));

const status = (...flags: string[]) =>
  cli.out("status", "--clients", "--bootstrap-server", cluster.bootstrapServers, ...flags);
const report = async (): Promise<ClientsReport> => JSON.parse(await status("--json"));
const client = (clientId: string) =>
  new kafkajs.Kafka({
    clientId,
    brokers: [...cluster.brokerList],
    logLevel: kafkajs.logLevel.NOTHING,
    retry: { retries: 100, maxRetryTime: 500 },
  });

test("a temporary cluster passes `status --check`", async () => {
  assert.doesNotMatch(
    await cli.out("status", "--check", "--bootstrap-server", cluster.bootstrapServers),
    /not-durable/,
  );
});

test("`status --clients` lists the risky settings of clients while they are connected", async (context) => {
  await cluster.produce("orders", ["from the embedded API, which is not listed"]);
  assert.deepEqual(await report(), { clients: [], unreportedBrokers: [] });
  const hasty = client("hasty").producer();
  const careful = client("careful").producer({ transactionalId: "careful", idempotent: true });
  const reader = client("reader").consumer({ groupId: "billing", readUncommitted: true, maxWaitTimeInMs: 100 });
  const disconnect = () => Promise.all([hasty, careful, reader].map((each) => each.disconnect()));
  context.after(disconnect);
  await Promise.all([hasty.connect(), careful.connect(), reader.subscribe({ topic: "orders", fromBeginning: true })]);
  const messages = [0, 1, 2].map((partition) => ({ partition, value: "x" }));
  await hasty.send({ topic: "orders", acks: 1, messages });
  await new Promise((resolve) => reader.run({ eachMessage: async (each) => resolve(each) }));
  const risks = async () =>
    (await report()).clients.map((each) => [each.clientId, ...each.risks.map(({ kind }) => kind)]);
  assert.deepEqual(await risks(), [["hasty", "acks-1", "no-idempotence"], ["reader"]]);

  const transaction = await careful.transaction();
  await transaction.send({ topic: "orders", messages });
  await transaction.commit();
  assert.deepEqual(await risks(), [["hasty", "acks-1", "no-idempotence"], ["reader", "read-uncommitted"], ["careful"]]);
  const text = await status();
  assert.match(text, /^3 clients found, 2 with risky settings\.$/m);
  assert.match(text, /^hasty +- +127\.0\.0\.1 +acks-1, no-idempotence +acks=1, not idempotent, no transactions$/m);
  assert.match(text, /^reader .*group "billing"/m);
  assert.match(text, /^acks-1: .* Set acks=all\.$/m);

  await disconnect();
  await until("no client is listed", 60_000, async () => (await report()).clients.length === 0);
});
