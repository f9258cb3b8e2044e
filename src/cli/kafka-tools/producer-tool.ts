import type { Admin } from "../../admin/admin.ts";
import { RecordSender } from "../../admin/records/record-sender.ts";
import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { ACKS, CODECS } from "../commands/produce.ts";
import { linesOf } from "../input/input-lines.ts";
import { note } from "../output/output.ts";
import type { Arguments, Tool } from "./arguments.ts";
import { CONNECTION_OPTIONS, withCluster } from "./connection.ts";
import { lineParser, READER_PROPERTIES } from "./line-parser.ts";
import { clientProperties, lineProperties, type Properties } from "./properties.ts";

const PROPERTIES = ["acks", "compression.type", "max.request.size", "max.block.ms"];
const UNSUPPORTED = ["transactional.id", "partitioner.class", "partitioner.ignore.keys", "interceptor.classes"];
const TUNING_OPTIONS = [
  ...["batch-size", "max-memory-bytes", "max-partition-memory-bytes", "socket-buffer-size", "timeout"],
  ...["message-send-max-retries", "retry-backoff-ms", "request-timeout-ms", "metadata-expiry-ms"],
];
/** The brokers' default for `socket.request.max.bytes`. */
const MAX_LINE_BYTES = 100 * 1024 * 1024;

export const consoleProducer: Tool = {
  options: [
    ...[...CONNECTION_OPTIONS, "broker-list=", "producer.config=", "command-property=", "producer-property="],
    ...["topic=", "property=", "reader-property=", "reader-config="],
    ...["sync", "request-required-acks=", "compression-codec?", "max-block-ms="],
    ...TUNING_OPTIONS.map((name) => `${name}=`),
  ],
  help: [
    `Options without effect: --${TUNING_OPTIONS.join(" --")}`,
    "A record that is rejected ends the tool with exit code 1, even without --sync.",
    `Reader properties: ${READER_PROPERTIES.join(" ")}`,
    `Producer properties: ${PROPERTIES.join(" ")}`,
  ],
  run,
};

function run(args: Arguments): Promise<void> {
  const topic = args.required("topic");
  const client = producerProperties(args);
  const parse = lineParser(lineProperties(args, "reader", READER_PROPERTIES));
  const acks = { ...ACKS, "-1": ACKS.all }[client.choice("acks", ["all", "-1", "0", "1"])];
  const codec = CODECS[client.choice("compression.type", Object.keys(CODECS) as (keyof typeof CODECS)[])];
  const limits = { maxBytes: client.count("max.request.size") ?? MAX_LINE_BYTES, limitName: "max.request.size" };
  const work = async (admin: Admin): Promise<void> => {
    const sender = new RecordSender(admin, topic, await admin.runtime.recordPorts(), codec, { acks, onProblem: note });
    prompt();
    for await (const lines of linesOf(process.stdin, limits)) {
      const records: RecordInput[] = [];
      try {
        for (const line of lines) for (const record of parse(line)) records.push(record);
      } finally {
        // Like Kafka's tool, this sends the lines before an invalid one, and creates no topic without a record.
        if (records.length > 0 && sender.partitionCount === 0) await sender.open();
        if (records.length > 0) await sender.send(records);
      }
      prompt();
    }
  };
  return withCluster(args, work, client, client.count("max.block.ms"));
}

function producerProperties(args: Arguments): Properties {
  for (const name of TUNING_OPTIONS) args.count(name, Number.MAX_SAFE_INTEGER, 0);
  const assignments = [
    ...args.all("command-property", "producer-property"),
    ...args.all("request-required-acks").map((value) => `acks=${value}`),
    ...args.all("max-block-ms").map((value) => `max.block.ms=${value}`),
    ...(args.has("compression-codec") ? [`compression.type=${args.text("compression-codec") || "gzip"}`] : []),
  ];
  return clientProperties(args.text("command-config", "producer.config"), assignments, PROPERTIES, UNSUPPORTED);
}

function prompt(): void {
  if (process.stdin.isTTY && process.stdout.isTTY) process.stdout.write(">");
}
