// Starts the program, learns how it behaves without a fault, and names the cause if it does nothing.

import { awakeMs } from "../../runtime/time/awake-time.js";
import { MAX_EXITS, type Trial } from "./trial.js";

export const RECORDS = 10;
/** Time to wait for further outputs of the same inputs, in ms. */
const SPLIT_QUIET_MS = 500;

/** Returns why the program cannot be tested, or null if it can. */
export async function runBaseline(trial: Trial): Promise<string | null> {
  const { ledger, options, traffic } = trial;
  await trial.skipUsedIds();
  await trial.start();
  if (!(await trial.until(() => trial.isReady, trial.patienceMs))) return whyNotReading(trial);
  // A share group chooses its start a moment after its first fetch, and would skip records that arrive in between.
  if (traffic.isShareConsumer)
    await trial.stage.client.configureGroup(traffic.settings.groupId, { "share.auto.offset.reset": "earliest" });
  const inputs = await trial.feed(RECORDS);
  const counts = (): number[] => inputs.map((input) => ledger.countOf(input));
  const isEven = (): boolean => counts().every((count) => count > 0 && count === counts()[0]);
  const isConfirmed = (): boolean => options.input !== undefined || inputs.every((input) => trial.isPromised(input));
  const isQuiet = (): boolean => awakeMs() - trial.progressMs >= trial.patienceMs;
  trial.progressMs = awakeMs();
  await trial.until(() => (isEven() && isConfirmed()) || isQuiet(), Number.POSITIVE_INFINITY);
  await trial.until(() => false, trial.scaled(SPLIT_QUIET_MS));
  await trial.until(() => isEven() || isQuiet(), trial.patienceMs);
  if (counts().every((count) => count === 0)) return whyNoOutput(trial);
  if (!isEven()) {
    const [least, most] = [Math.min(...counts()), Math.max(...counts())];
    return `Without any fault, the ${RECORDS} records had between ${least} and ${most} outputs each, so a loss cannot be told from a filter. Use a ${options.nameOf("record")} template for which each record has the same number of outputs.`;
  }
  if (!isConfirmed())
    return "The program wrote its records, but did not print their ids. It must print the id of each record that it considers sent to standard output, and flush.";
  ledger.outputsPerInput = counts()[0];
  return null;
}

function whyNotReading(trial: Trial): string {
  const { traffic, options, stage } = trial;
  const { input, nameOf } = options;
  const waited = `within ${Math.round(trial.patienceMs / 1000)} s`;
  if (traffic.hasTriedLogin) return "The program tried to log in, but this cluster has neither SASL nor TLS.";
  if (trial.exits >= MAX_EXITS) {
    const when = traffic.hasConnected
      ? input === undefined
        ? "it wrote a record"
        : `it read "${input}"`
      : "it connected to the cluster";
    return `The program ${trial.lastEnd} before ${when}, ${MAX_EXITS} times in a row. It must keep running.`;
  }
  if (!traffic.hasConnected)
    return `The program did not connect ${waited}. It must use the addresses in KAFKA_BROKERS (${stage.bootstrapServers}), without TLS. For a fixed address such as localhost:9092, set ${nameOf("port")}; for a slow start, ${nameOf("patienceMs")}.`;
  if (input === undefined) return `The program connected, but wrote nothing to ${trial.output.label} ${waited}.`;
  if (traffic.topicsRead.has(input)) return `The program did not read both partitions of "${input}" ${waited}.`;
  const others = traffic.topicsRead.size === 0 ? "" : ` It read ${quoted(traffic.topicsRead)}.`;
  return `The program connected, but did not read "${input}" ${waited}.${others} Check ${nameOf("input")}, and create any other topics that it needs with ${nameOf("seedFile")}.`;
}

function whyNoOutput(trial: Trial): string {
  const { traffic, options, output, ledger } = trial;
  const { nameOf, record } = options;
  const format = `Each record was ${record}; if the program needs another format, set ${nameOf("record")}${options.input === undefined ? "" : ` or ${nameOf("schema")}`}.`;
  if (ledger.inputs.some((input) => ledger.isDeadLetter(input)))
    return `The program sent the records to its dead-letter topic. ${format}`;
  if (traffic.topicsWritten.size > 0 && !traffic.topicsWritten.has(options.outputTopic ?? ""))
    return `The program wrote to ${quoted(traffic.topicsWritten)}, but not to ${output.label}.`;
  if (ledger.written.some(({ ids }) => ids.length === 0))
    return `The program wrote to ${output.label}, but nothing there contains the id of an input record. Put {{id}} into a field of ${nameOf("record")} that the program copies, or use {{marker}} for a binary format.`;
  if (options.input === undefined && !traffic.hasConnected) return whyNotReading(trial);
  if (trial.lastEnd !== "") return `The program ${trial.lastEnd} when it got the first records. ${format}`;
  if (traffic.settings.isTransactional) return `The program wrote to ${output.label}, but committed no transaction.`;
  if (options.outputTopic === null && traffic.hasCommitted)
    return `The program committed the records, but wrote nothing to ${output.label}. If it buffers its output, a crash would lose them: flush before each commit. ${format}`;
  return `The program wrote nothing to ${output.label} within ${Math.round(trial.patienceMs / 1000)} s. ${format}`;
}

function quoted(topics: ReadonlySet<string>): string {
  return [...topics].map((topic) => `"${topic}"`).join(", ");
}
