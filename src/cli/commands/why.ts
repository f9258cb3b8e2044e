import { Command } from "commander";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { nonEmpty } from "../options.ts";
import { addCommonOptions, type CommonOptions, withAdmin } from "../with-admin.ts";

interface WhyOptions extends CommonOptions {
  readonly group: string;
}

export function define(): Command {
  const why = new Command("why")
    .description("explain why a consumer group has not received a record")
    .argument("<record>", "TOPIC:PARTITION@OFFSET")
    .requiredOption("--group <name>", "the consumer group", nonEmpty("--group"));
  return addCommonOptions(why)
    .addHelpText(
      "after",
      `
The command checks the log, open transactions, the group's members and its committed offset. If the group may be reading the partition, it
watches the group for up to 6 s. Brokers cannot see inside a consumer, so the command lists all causes that fit the evidence.

Example:
  holdfast why orders:0@42 --group billing`,
    )
    .action(explain);
}

async function explain(record: string, options: WhyOptions): Promise<void> {
  const [, topic, partition, offset] = /^(.+):(\d{1,6})@(\d{1,15})$/.exec(record) ?? [];
  if (offset === undefined)
    throw new Failure(
      `"${record}" is not a record.`,
      "Use TOPIC:PARTITION@OFFSET, such as orders:0@42.",
      ExitCode.usage,
    );
  await withAdmin(options, async (admin) => {
    const [{ why }, { recordPorts }, { print, printJson, table }] = await Promise.all([
      import("../../admin/why/why.ts"),
      import("../../admin/client/record-ports.ts"),
      import("../output/output.ts"),
    ]);
    const question = { topic, partition: Number(partition), offset: Number(offset), group: options.group };
    const found = await why(admin, await recordPorts(), question);
    if (options.json) return printJson(found);
    print(`${found.message}\n`);
    const rows = found.evidence.map((each) => [each.request, each.found]);
    print(table(["request", "found"], rows));
  });
}
