import { Command } from "commander";
import type { Admin } from "../../admin/admin.ts";
import type { RecordPorts } from "../../admin/client/client-runtime.ts";
import type { PartitionTrace } from "../../admin/records/trace.ts";
import { formatTimestampIso } from "../../console/moment.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { addresses, nonEmpty } from "../options.ts";
import { textOrBase64, withExactTimestamp } from "../output/record-text.ts";
import { addCommonOptions, type CommonOptions, withAdmin } from "../with-admin.ts";

export function define(): Command {
  return addCommonOptions(
    new Command("trace")
      .description("show which replicas have a partition or a record, and whether it is safe")
      .argument("<where>", "TOPIC, TOPIC:PARTITION or TOPIC:PARTITION@OFFSET"),
  )
    .option(
      "--send <value>",
      "first send this value to TOPIC:PARTITION (default 0), read it back, and show its journey",
      nonEmpty("--send"),
    )
    .option(
      "--http <host:port,…>",
      "with --send: the brokers' http.listeners; needed if `holdfast up` does not run the cluster here",
      addresses("--http"),
    )
    .addHelpText(
      "after",
      `
The record is fetched from every replica, and the CRCs of its batch are compared. Each replica reports the end of its own log. Replicas
in the ELR are not in sync, but have all committed records and can become leader. The exit code is 1 if something is wrong.

Brokers report a record's journey only while it happens, so --send sends a new record and follows it.

Examples:
  holdfast trace orders            all partitions
  holdfast trace orders:0@42       one record: whether it is committed, on which brokers, and which groups have read it
  holdfast trace orders --send hi  its journey: socket, leader, each follower, high watermark, acknowledgement, reader`,
    )
    .action(run);
}

interface TraceOptions extends CommonOptions {
  readonly send?: string;
  readonly http?: string;
}

async function run(given: string, options: TraceOptions): Promise<void> {
  const where = parseLocation(given);
  if (options.send !== undefined && where.offset !== null) {
    throw new Failure(
      `${given} is an existing record, but --send ${JSON.stringify(options.send)} writes a new one.`,
      "With --send, use TOPIC or TOPIC:PARTITION.",
      ExitCode.usage,
    );
  }
  if (options.http !== undefined && options.send === undefined)
    throw new Failure("--http needs --send, because only a record's journey is read over HTTP.", "", ExitCode.usage);
  await withAdmin(options, async (admin) => {
    const [{ tracePartition }, { recordPorts }, { describeTopics }, { requireTopicRight }, { print }] =
      await Promise.all([
        import("../../admin/records/trace.ts"),
        import("../../admin/client/record-ports.ts"),
        import("../../admin/topics/topics.ts"),
        import("../../admin/access/topic-rights.ts"),
        import("../output/output.ts"),
      ]);
    const ports = await recordPorts();
    await requireTopicRight(admin, "read", where.topic);
    if (options.send !== undefined) {
      await runSend(admin, ports, { topic: where.topic, partition: where.partition ?? 0 }, options);
      return;
    }
    const [topic] = await describeTopics(admin, [where.topic]);
    const partitions =
      where.partition === null ? topic.partitions.map(({ partition }) => partition) : [where.partition];
    const traces: PartitionTrace[] = [];
    for (const partition of partitions)
      traces.push(await tracePartition(admin, ports, { topic: where.topic, partition }, where.offset));
    if (options.json)
      for (const each of traces) {
        const text = JSON.stringify(toJson(each));
        print(each.record === null ? text : withExactTimestamp(text, each.record));
      }
    else for (const each of traces) print(await formatTrace(each));
    if (traces.some(({ ok }) => !ok)) process.exitCode = ExitCode.failure;
  });
}

async function runSend(
  admin: Admin,
  ports: RecordPorts,
  place: { topic: string; partition: number },
  options: TraceOptions,
): Promise<void> {
  const [{ brokerListeners }, { sendAndWatch, formatWaterfall }, { tracePartition }, { chosenAccess }, output, client] =
    await Promise.all([
      import("../launch/broker-listeners.ts"),
      import("../output/trace-journey.ts"),
      import("../../admin/records/trace.ts"),
      import("../which-cluster.ts"),
      import("../output/output.ts"),
      import("../../admin/admin.ts"),
    ]);
  const { bootstrapServers, runtime } = await chosenAccess(options);
  const opened: Admin[] = [];
  const connect = async (id: string): Promise<Admin> => {
    const connected = await client.Admin.connect(bootstrapServers, id, undefined, runtime);
    opened.push(connected);
    return connected;
  };
  try {
    const value = new TextEncoder().encode(options.send);
    const sent = await sendAndWatch(await brokerListeners(options), connect, ports, place, value);
    const trace = await tracePartition(admin, ports, place, sent.offset);
    if (options.json) {
      const { journey, unreachableBrokers } = sent;
      const stops = journey.map(({ key, label, broker, low, high }) => {
        const [lowNs, highNs] = [Math.floor(low), Number.isFinite(high) ? Math.ceil(high) : null];
        return { key, label, broker, ns: low === high ? Math.round(low) : null, lowNs, highNs };
      });
      output.printJson({ ...toJson(trace), journey: stops, unreachableBrokers });
    } else output.print(`${formatWaterfall(sent).join("\n")}\n\n${await formatTrace(trace)}`);
    if (!trace.ok) process.exitCode = ExitCode.failure;
  } finally {
    for (const each of opened) each.close();
  }
}

function parseLocation(text: string): { topic: string; partition: number | null; offset: number | null } {
  const match = /^([a-zA-Z0-9._-]{1,249})(?::(\d{1,6})(?:@(\d{1,16}))?)?$/.exec(text);
  if (match === null) {
    throw new Failure(
      `Invalid partition or record: "${text}".`,
      "Use TOPIC, TOPIC:PARTITION or TOPIC:PARTITION@OFFSET, such as orders:0@42.",
      ExitCode.usage,
    );
  }
  const toNumber = (word: string | undefined): number | null => (word === undefined ? null : Number(word));
  return { topic: match[1], partition: toNumber(match[2]), offset: toNumber(match[3]) };
}

function toJson({ record, ...rest }: PartitionTrace): object {
  if (record === null) return { ...rest, record };
  const headers = record.headers.map(({ key, value }) => ({ key: textOrBase64(key), value: textOrBase64(value) }));
  const { timestamp } = record;
  return { ...rest, record: { timestamp, key: textOrBase64(record.key), value: textOrBase64(record.value), headers } };
}

async function formatTrace(trace: PartitionTrace): Promise<string> {
  const { bold, counted, table } = await import("../output/output.ts");
  const { record, batch } = trace;
  const name = `${trace.topic}-${trace.partition}${trace.offset === null ? "" : ` at ${trace.offset}`}`;
  const lines = [`${bold(name)}: ${trace.verdict}`, ""];
  lines.push(
    `Leader ${trace.leader ?? "none"}, epoch ${trace.leaderEpoch}, ISR ${trace.isr.join(", ") || "empty"}, ELR ${trace.elr.join(", ") || "empty"}.`,
    "",
  );
  const rows = trace.replicas.map((each) => [
    each.broker,
    each.role,
    each.inSync ? "in sync" : trace.elr.includes(each.broker) ? "eligible" : "not in sync",
    String(each.start ?? "?"),
    String(each.highWatermark ?? "?"),
    String(each.end ?? "-"),
    each.crc === null ? "-" : `${each.crc}${each.crcValid ? "" : " WRONG"}`,
    each.problem ?? "",
  ]);
  lines.push(table(["broker", "role", "isr", "start", "high watermark", "end", "batch crc", ""], rows), "");
  if (batch !== null) {
    const producer = batch.producerId < 0 ? "" : `, producer ${batch.producerId} sequence ${batch.baseSequence}`;
    lines.push(
      `Batch ${batch.baseOffset}–${batch.lastOffset}: ${counted(batch.records)}, ${batch.bytes} bytes, ${batch.codec === "none" ? "uncompressed" : batch.codec}, written in epoch ${batch.leaderEpoch}${producer}.`,
    );
  }
  if (record !== null) {
    lines.push(
      `Record timestamped ${record.exactTimestamp ?? formatTimestampIso(record.timestamp)}: key ${abbreviate(record.key)}, value ${abbreviate(record.value)}.`,
    );
  }
  if (trace.groups === null)
    lines.push("Cannot tell which groups have read the record, because a possible coordinator is not responding.");
  for (const { group, committed, read } of trace.groups ?? []) {
    const what = read === null ? "" : read ? " and has read the record" : ", which does not cover the record yet";
    lines.push(`Group ${group} committed ${committed}${what}.`);
  }
  return `${lines.join("\n").trimEnd()}\n`;
}

const MAX_VALUE_LENGTH = 200;

function abbreviate(bytes: Uint8Array | null): string {
  const text = JSON.stringify(textOrBase64(bytes));
  return text.length > MAX_VALUE_LENGTH ? `${text.slice(0, MAX_VALUE_LENGTH)}… (${bytes?.length} bytes)` : text;
}
