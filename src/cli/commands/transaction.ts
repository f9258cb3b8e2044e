import { Command } from "commander";
import type { OpenTransaction } from "../../admin/transactions.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { formatTime } from "../instant.ts";
import { each } from "../options.ts";
import { addPrune } from "../prune/command.ts";
import { addCommonOptions, type CommonOptions, withAdmin } from "../with-admin.ts";

export function define(): Command {
  const transaction = new Command("transaction").description("list, inspect and abort transactions");
  addCommonOptions(transaction.command("list").description("list all transactional ids and hanging transactions"))
    .addHelpText(
      "after",
      `
A transaction hangs if it is open in a partition for longer than transaction.max.timeout.ms and no coordinator will end it.
Consumers with read_committed wait at its first record until the transaction is aborted.`,
    )
    .action(list);
  addCommonOptions(
    transaction
      .command("describe")
      .description("show state, producer and partitions")
      .argument("<transactional-id...>", "the transactional.id of the producers", each(parseTransactionalId)),
  ).action(describe);
  addCommonOptions(
    transaction
      .command("abort")
      .description("abort a hanging transaction")
      .argument(
        "<begin>",
        "start of the transaction, as in `transaction list`: TOPIC:PARTITION@OFFSET",
        parseTransactionStart,
      ),
  )
    .addHelpText("after", "\nExample:\n  holdfast transaction abort orders:0@42")
    .action(abort);
  addPrune(transaction, "transaction");
  return transaction;
}

async function list(options: CommonOptions): Promise<void> {
  await withAdmin(options, async (admin) => {
    const [{ findHangingTransactions, listTransactions, formatTransactionStart }, { note, print, printJson, table }] =
      await loadModules();
    const transactions = await listTransactions(admin);
    const { hanging, unreportedPartitions, isIncomplete } = await findHangingTransactions(admin);
    if (isIncomplete) process.exitCode = ExitCode.failure;
    if (options.json) return printJson({ transactions, hanging, unreportedPartitions });
    if (transactions.length > 0) {
      const rows = transactions.map((each) => [each.transactionalId, each.state, each.producerId, each.coordinator]);
      print(table(["transactional id", "state", "producer", "coordinator"], rows));
    }
    if (hanging.length > 0) {
      const rows = hanging.map((each) => [formatTransactionStart(each), each.producerId, formatTime(each.lastWrite)]);
      print(`${transactions.length > 0 ? "\n" : ""}${table(["hangs at", "producer", "last write"], rows)}`);
      note("`holdfast transaction abort TOPIC:PARTITION@OFFSET` aborts a hanging transaction.");
    }
    for (const each of unreportedPartitions) note(`Could not check for hanging transactions in ${each}`);
  });
}

async function describe(ids: readonly string[], options: CommonOptions): Promise<void> {
  await withAdmin(options, async (admin) => {
    const [{ describeTransaction }, { print, printJson, table }] = await loadModules();
    const transactions = [];
    for (const id of ids) transactions.push(await describeTransaction(admin, id));
    if (options.json) return printJson(transactions);
    for (const description of transactions) {
      const { producerId, producerEpoch, startedAt } = description;
      print(`${description.transactionalId}: ${description.state}, coordinator ${description.coordinator}`);
      print(`producer ${producerId}, epoch ${producerEpoch}, timeout ${description.timeoutMs} ms`);
      if (startedAt !== null) print(`last started ${formatTime(startedAt)}`);
      const rows = description.partitions.map((each) => [each.topic, each.partition, String(each.startOffset ?? "-")]);
      if (rows.length > 0) print(`\n${table(["topic", "partition", "starts at"], rows)}`);
      print("");
    }
  });
}

async function abort(begin: TransactionStart, options: CommonOptions): Promise<void> {
  await withAdmin(options, async (admin) => {
    const [{ abortHangingTransaction, formatTransactionStart }, { print, printJson }] = await loadModules();
    const ended = await abortHangingTransaction(admin, begin);
    if (options.json) printJson(ended);
    else print(`Aborted the transaction of producer ${ended.producerId} at ${formatTransactionStart(ended)}.`);
  });
}

function loadModules() {
  return Promise.all([import("../../admin/transactions.ts"), import("../output/output.ts")]);
}

type TransactionStart = Pick<OpenTransaction, "topic" | "partition" | "startOffset">;

function parseTransactionStart(text: string): TransactionStart {
  const [, topic, partition, offset] = /^([a-zA-Z0-9._-]{1,249}):(\d{1,6})@(\d{1,15})$/.exec(text) ?? [];
  if (topic !== undefined) return { topic, partition: Number(partition), startOffset: Number(offset) };
  throw new Failure(
    `Invalid transaction start: "${text}".`,
    "Use TOPIC:PARTITION@OFFSET, such as orders:0@42.",
    ExitCode.usage,
  );
}

function parseTransactionalId(value: string): string {
  if (value !== "") return value;
  throw new Failure("The transactional id is empty.", "Use the transactional.id of a producer.", ExitCode.usage);
}
