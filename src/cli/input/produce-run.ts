import { requireTopicRight } from "../../admin/access/topic-rights.ts";
import type { Admin } from "../../admin/admin.ts";
import { recordPorts } from "../../admin/client/record-ports.ts";
import { topicExists } from "../../admin/lookups.ts";
import type { PlacedRecord } from "../../admin/records/key-placement.ts";
import type { ProducerTransaction } from "../../admin/records/producer-transaction.ts";
import { RecordSender, type SentBatch } from "../../admin/records/record-sender.ts";
import type { RecordSchemas } from "../../admin/registry/record-encoder.ts";
import { parseAssignment } from "../../admin/topics/assignments.ts";
import { batchLimit } from "../../admin/topics/topic-settings.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { Failure } from "../../runtime/failure.ts";
import { ACKS, CODECS, type ProduceOptions } from "../commands/produce.ts";
import { counted, note, print, printJson } from "../output/output.ts";
import { ProgressLine } from "../output/progress-line.ts";
import { textOrBase64, withDecoded } from "../output/record-text.ts";
import { withAdmin } from "../with-admin.ts";
import { readChecked } from "./checked-input.ts";
import type { LineLimits } from "./input-lines.ts";
import { keyChooser } from "./key-chooser.ts";
import { keyBytes } from "./number-keys.ts";
import type { Encode } from "./record-converter.ts";
import { recordsOf } from "./record-input.ts";
import { type LineFormat, parseLineRecord } from "./record-lines.ts";

type Batches = AsyncIterable<RecordInput[]> | Iterable<RecordInput[]>;

const MAX_REQUEST_BYTES = 100 * 1024 * 1024;
const REQUEST_LIMIT: LineLimits = { maxBytes: MAX_REQUEST_BYTES, limitName: "the maximum request size" };

const OUTCOME_BY_ACKS = {
  "0": "sent without acknowledgement to",
  "1": "acknowledged by the leader of",
  all: "acknowledged by all in-sync replicas of",
} as const;

/** Sends the values on the command line or, if there are none, the records from standard input. */
export async function produce(topic: string, values: readonly string[], options: ProduceOptions): Promise<void> {
  const schemas = await loadSchemas(options);
  if (options.dryRun) return printRecords(readBatches(values, options, schemas, REQUEST_LIMIT), schemas);
  await withAdmin(options, async (admin) => {
    const isInput = values.length === 0 && options.tombstone !== true;
    const limits = isInput ? await lineLimit(admin, topic, options) : REQUEST_LIMIT;
    if (options.tombstone && !(await topicExists(admin, topic)))
      throw new Failure(
        `Topic ${topic} does not exist, so a tombstone would delete nothing.`,
        "`holdfast topic list` shows the topics.",
      );
    const check =
      options.input === "json"
        ? await (await import("./import-check.ts")).importCheck(admin, topic, options)
        : undefined;
    const batches = readBatches(values, options, schemas, limits, check);
    const { transactionalId } = options;
    if (transactionalId !== undefined) return sendInTransaction(admin, topic, options, transactionalId, batches);
    const run = new ProduceRun(admin, topic, options, undefined);
    const removeHandlers = run.reportWhenStopped();
    try {
      await run.send(batches);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      throw new Failure(error.message, [error.advice, run.summary()].join("\n").trim(), error.exitCode);
    } finally {
      removeHandlers();
    }
    if (!options.json) note(run.summary());
  });
}

/** Returns the schemas in --schema and --key-schema; undefined if there are none. */
async function loadSchemas(options: ProduceOptions): Promise<RecordSchemas | undefined> {
  if (options.schema === undefined && options.keySchema === undefined) return undefined;
  const [{ requireRegistry }, { recordSchemas }] = await Promise.all([
    import("../which-registry.ts"),
    import("../../admin/registry/record-encoder.ts"),
  ]);
  return recordSchemas(await requireRegistry(options), options);
}

async function sendInTransaction(
  admin: Admin,
  topic: string,
  options: ProduceOptions,
  transactionalId: string,
  batches: Batches,
): Promise<void> {
  const [{ ProducerTransaction }, { runInTransaction }] = await Promise.all([
    import("../../admin/records/producer-transaction.ts"),
    import("./in-transaction.ts"),
  ]);
  const transaction = new ProducerTransaction(admin, transactionalId);
  const run = new ProduceRun(admin, topic, options, transaction);
  await runInTransaction(transaction, (untilStopped) => run.send(untilStopped(batches)));
  if (!options.json) note(run.summary());
}

/**
 * Prints the records instead of sending them. The format is that of `consume --json`, without the
 * topic, partition and offset.
 */
async function printRecords(batches: Batches, schemas: RecordSchemas | undefined): Promise<void> {
  let count = 0;
  for await (const records of batches) {
    for (const { key, value, headers, timestamp } of records) {
      const shown = (headers ?? []).map((header) => ({
        key: textOrBase64(header.key),
        value: textOrBase64(header.value),
      }));
      const json = JSON.stringify({ key: textOrBase64(key), value: textOrBase64(value), headers: shown, timestamp });
      print(withDecoded(json, await schemas?.decode({ key, value })));
    }
    count += records.length;
  }
  note(`${counted(count)} read, none sent (--dry-run).`);
}

/** Sends the records of one run to a topic. */
class ProduceRun {
  private readonly admin: Admin;
  private readonly topic: string;
  private readonly options: ProduceOptions;
  private readonly transaction: ProducerTransaction | undefined;
  private readonly progress = new ProgressLine(process.stdin.isTTY !== true);
  /** Number of acknowledged records. */
  private count = 0;
  /** Whether a message about retries was printed since the last acknowledgement. */
  private isRetryReported = false;

  constructor(admin: Admin, topic: string, options: ProduceOptions, transaction: ProducerTransaction | undefined) {
    this.admin = admin;
    this.topic = topic;
    this.options = options;
    this.transaction = transaction;
  }

  async send(batches: Batches): Promise<void> {
    const { partition } = this.options;
    let sender: RecordSender | null = null;
    try {
      for await (const records of batches) {
        // Opening the sender creates the topic, so open it only if there are records.
        sender ??= await this.openSender();
        if (partition === undefined) await sender.send(records);
        else await sender.sendTo(partition, records);
        this.progress.show(`${this.count} records`);
      }
      // Beginning a transaction aborts one that an earlier run left open. This must happen even if
      // there are no records.
      if (sender === null) await this.transaction?.begin();
    } finally {
      this.progress.clear();
    }
  }

  summary(): string {
    const how = this.transaction === undefined ? OUTCOME_BY_ACKS[this.options.acks] : "committed to";
    return `${counted(this.count)} ${how} ${this.topic}.`;
  }

  /**
   * Installs signal handlers that print the number of records sent so far. Returns a function that
   * removes the handlers.
   */
  reportWhenStopped(): () => void {
    const onSignal = (signal: NodeJS.Signals): void => {
      removeHandlers();
      this.progress.clear();
      note(this.summary());
      process.kill(process.pid, signal);
    };
    const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
    const removeHandlers = (): void => {
      for (const signal of signals) process.off(signal, onSignal);
    };
    for (const signal of signals) process.on(signal, onSignal);
    return removeHandlers;
  }

  private async openSender(): Promise<RecordSender> {
    const { admin, topic, transaction } = this;
    const { acks, compression, partition, json } = this.options;
    const sender = new RecordSender(admin, topic, await recordPorts(), CODECS[compression], {
      acks: ACKS[acks],
      transaction,
      place: keyChooser(admin, topic, this.options),
      onProblem: (problem) => this.reportProblem(problem),
      onSent: (batch) => this.countBatch(batch),
    });
    const isMissing = !json && (await isTopicMissing(admin, topic));
    await sender.open();
    // With acks=0, a broker can deny a batch only by closing the connection. A transaction that is
    // denied its first partition cannot be aborted.
    if (acks === "0" || transaction !== undefined) await requireTopicRight(admin, "write", topic);
    // The name may be misspelled, so point out that a new topic was created.
    if (isMissing) {
      const size = `${counted(sender.partitionCount, "partition")}, ${counted(sender.replicationFactor, "replica")}`;
      note(`Created topic ${topic} (${size}).`);
    }
    if (partition !== undefined && partition >= sender.partitionCount)
      throw new Failure(
        `Topic ${topic} has no partition ${partition}; its last partition is ${sender.partitionCount - 1}.`,
      );
    return sender;
  }

  /**
   * Reports that a batch is being retried. Prints nothing more until another batch is acknowledged.
   */
  private reportProblem(problem: string): void {
    if (this.isRetryReported) return;
    this.isRetryReported = true;
    this.progress.clear();
    note(`Retrying. ${problem}`);
  }

  private countBatch({ partition, baseOffset, count }: SentBatch): void {
    this.isRetryReported = false;
    this.count += count;
    const offset = baseOffset < 0 ? null : baseOffset;
    if (this.options.json) printJson({ topic: this.topic, partition, offset, records: count });
  }
}

function readBatches(
  values: readonly string[],
  options: ProduceOptions,
  schemas: RecordSchemas | undefined,
  limits: LineLimits,
  check?: (record: Pick<PlacedRecord, "timestamp" | "partition">) => void,
): Batches {
  const format = toLineFormat(options);
  const encode: Encode = (record, number) => {
    check?.(record);
    return schemas?.encode(record, number) ?? (record as RecordInput);
  };
  if (options.tombstone) return [[encode({ key: format.key, value: null, headers: format.headers }, 1)]];
  const encoder = new TextEncoder();
  if (values.length > 0) {
    const records = values.map((value) => parseLineRecord(encoder.encode(value), format));
    return [records.map((record, at) => encode(record, at + 1))];
  }
  const read = (input: AsyncIterable<Uint8Array>, isRepeat: boolean): AsyncIterable<RecordInput[]> =>
    recordsOf(input, {
      form: options.input,
      encoding: options.encoding ?? null,
      format,
      limits,
      separator: options.separator ?? null,
      keyColumn: options.key ?? null,
      skippedColumns: options.skipColumn,
      skippedFields: options.skipField,
      headerLine: options.headerLine,
      hasNewTimestamps: options.newTimestamps,
      isFormChosen: options.isInputChosen,
      decimalMark: options.decimalMark,
      dateOrder: options.dateOrder,
      dateSystem: options.dateSystem,
      timeZone: options.timeZone,
      keepsPartitions: options.keepPartitions === true,
      outline: schemas?.outline(),
      takesKey: schemas?.takesKey,
      encode,
      onNote: isRepeat ? () => undefined : note,
    });
  return options.dryRun
    ? read(process.stdin, false)
    : readChecked(read, options.input !== "text" || schemas !== undefined);
}

function toLineFormat({ input, key, keySeparator, keyFormat, keySchema, header }: ProduceOptions): LineFormat {
  const encoder = new TextEncoder();
  return {
    // In CSV input, the keys come from a column.
    key: key === undefined || input === "csv" ? null : keyBytes(encoder.encode(key), keyFormat),
    keySeparator: keySeparator === undefined ? null : encoder.encode(keySeparator),
    keyFormat,
    hasJsonKeys: keySchema !== undefined,
    headers: header.map((word) => {
      const [name, value] = parseAssignment(word, "--header");
      return { key: encoder.encode(name), value: encoder.encode(value) };
    }),
  };
}

/**
 * Returns the maximum line length, so that a line that is too long for the topic can be rejected
 * without being read in full. With compression, lines may be as long as the maximum request size.
 */
async function lineLimit(
  admin: Admin,
  topic: string,
  { compression, input, schema }: ProduceOptions,
): Promise<LineLimits> {
  if (compression !== "none" || input !== "text" || schema !== undefined) return REQUEST_LIMIT;
  return (await batchLimit(admin, topic)) ?? REQUEST_LIMIT;
}

/**
 * Returns whether the brokers report that the topic does not exist. Returns false if no broker
 * responds.
 */
async function isTopicMissing(admin: Admin, topic: string): Promise<boolean> {
  try {
    const { topics } = await admin.metadata([topic]);
    return topics[0]?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  } catch (error) {
    if (error instanceof Failure) return false;
    throw error;
  }
}
