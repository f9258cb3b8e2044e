// Starts the program, learns how it behaves without a fault, and names the cause if it does nothing.

import { awakeMs } from "../../runtime/time/awake-time.ts";
import { HttpFeed } from "../inputs/http-feed.ts";
import type { Input } from "../ledger.ts";
import { learnPattern, REPEATS } from "./output-pattern.ts";
import { MAX_EXITS, type Trial } from "./trial.ts";

export const RECORDS = 10;
/** Number of records from which a filter is learned. They reveal a period of up to 20 ids. */
const LEARNING_RECORDS = 60;
/** Time to wait for further outputs of the same inputs, in ms. */
const SPLIT_QUIET_MS = 500;
/** Time to wait for the output of a committed record before it counts as filtered out, in ms. */
const FILTER_QUIET_MS = 3000;
/** Pause between the first requests to an endpoint that rejects them, in ms. */
const WARM_UP_MS = 500;

/** Returns why the program cannot be tested, or null if it can. */
export async function runBaseline(trial: Trial): Promise<string | null> {
  const { ledger, options, records, traffic } = trial;
  const problem = await startProgram(trial);
  if (problem !== null) return problem;
  const inputs = await trial.feed(Math.max(RECORDS, 2 * records.period));
  const counts = (): number[] => inputs.map((input) => ledger.countOf(input));
  const isEven = (): boolean => new Set(counts()).size === 1;
  await untilHandled(trial, inputs);
  if (!options.aggregate && !isEven() && !traffic.memberships.isLooping && trial.exits < MAX_EXITS) {
    inputs.push(...(await trial.feed(Math.max(LEARNING_RECORDS, REPEATS * records.period) - inputs.length)));
    await untilHandled(trial, inputs);
  }
  traffic.baselineGroups = traffic.groups.size;
  if (traffic.memberships.isLooping) return null;
  if (options.aggregate) return whyNoState(trial, inputs);
  const pattern = learnPattern(new Map(inputs.map((input) => [input.id, ledger.countOf(input)])));
  if (trial.source instanceof HttpFeed) {
    const rejected = inputs.filter((input) => !trial.isPromised(input)).length;
    // An accepted request without output is lost, unless a filter explains it.
    if ((pattern === null || rejected > 0) && counts().some(Boolean) && trial.brokenPromises().length > 0) return null;
    if (rejected > 0)
      return `Without any fault, the endpoint did not accept ${rejected} of ${inputs.length} concurrent requests: ${trial.source.lastRejection || "no response"}.`;
  }
  if (counts().every((count) => count === 0)) return whyNoOutput(trial);
  if (trial.exits >= MAX_EXITS) return `Without any fault, the program ${trial.lastEnd}, ${MAX_EXITS} times in a row.`;
  if (pattern === null) {
    const [least, most] = [Math.min(...counts()), Math.max(...counts())];
    return `Without any fault, the ${inputs.length} records had between ${least} and ${most} outputs each, by no rule that depends on their key, template or topic. The program may lose or repeat records by itself. If it aggregates, set ${options.nameOf("aggregate")}.`;
  }
  ledger.pattern = pattern;
  if (!trial.isFromTopic && !inputs.every((input) => ledger.expectedOf(input) === 0 || trial.isPromised(input)))
    return "The program wrote its records, but did not print their ids. It must print the id of each record that it considers sent to standard output, and flush.";
  if (!(await trial.until(() => !inputs.some((input) => ledger.isMismatched(input)), trial.patienceMs)))
    return `Without any fault, ${options.nameOf("check")} did not print the id of every record in ${trial.output.label}. It must query the table in which the rows stay, not an outbox.`;
  return null;
}

/** Starts the program, and waits until it takes records. Returns why it does not, or null. */
export async function startProgram(trial: Trial): Promise<string | null> {
  const { options, source, traffic } = trial;
  const earlier = [...(await trial.output.read(true)), ...((await trial.store?.read(false)) ?? [])];
  if (!options.aggregate) trial.records.skip(earlier.flatMap(({ ids }) => ids));
  await trial.start();
  if (!(await trial.until(() => trial.isReady, trial.patienceMs))) return whyNotReading(trial);
  // A share group chooses its start a moment after its first fetch, and would skip records that arrive in between.
  if (traffic.isShareConsumer)
    for (const group of traffic.groups)
      await trial.stage.client.configureGroup(group, { "share.auto.offset.reset": "earliest" });
  return source instanceof HttpFeed ? warmUp(trial, source) : null;
}

/** Sends requests until one is accepted, because a server may listen before it is connected to the cluster. */
async function warmUp(trial: Trial, source: HttpFeed): Promise<string | null> {
  for (const deadline = awakeMs() + trial.patienceMs; ; await trial.until(() => false, WARM_UP_MS)) {
    const record = trial.records.next();
    await source.send([record]);
    await trial.until(() => !source.isAwaitingResponse, deadline - awakeMs());
    if (source.isPromised(record)) return null;
    const { nameOf } = trial.options;
    if (awakeMs() >= deadline || trial.exits >= MAX_EXITS || source.lastRejection.startsWith("status 4"))
      return `The endpoint accepted no request: ${source.lastRejection || "no response"}. The body was ${record.value}; check ${nameOf("inputHttp")}, ${nameOf("record")} and ${nameOf("header")}.`;
  }
}

/** Waits until no further output of these records is likely. */
async function untilHandled(trial: Trial, inputs: readonly Input[]): Promise<void> {
  const { ledger, traffic } = trial;
  let [total, changedMs] = [-1, 0];
  const isHandled = (): boolean => {
    const now = inputs.reduce((sum, input) => sum + ledger.countOf(input), 0);
    if (now !== total) [total, changedMs] = [now, awakeMs()];
    if (traffic.memberships.isLooping || trial.quietMs >= trial.patienceMs) return true;
    if (traffic.memberships.overruns > 0) return false;
    const isPromised = inputs.every((input) => trial.isPromised(input));
    if (inputs.every((input) => ledger.isDone(input)))
      return (trial.isFromTopic || isPromised) && awakeMs() - changedMs >= trial.scaled(SPLIT_QUIET_MS);
    return total > 0 && isPromised && !trial.mayDeliverLater && trial.quietMs >= trial.scaled(FILTER_QUIET_MS);
  };
  trial.progressMs = awakeMs();
  await trial.until(isHandled, Number.POSITIVE_INFINITY);
  await trial.refresh(true);
}

function whyNotReading(trial: Trial): string {
  const { traffic, options, stage, source } = trial;
  const { inputs, nameOf } = options;
  const waited = `within ${Math.round(trial.patienceMs / 1000)} s`;
  const isDeaf = source instanceof HttpFeed && !source.isReady;
  const unread = quoted(inputs.filter((input) => !traffic.topicsRead.has(input)));
  if (traffic.hasTriedLogin) return "The program tried to log in, but this cluster has neither SASL nor TLS.";
  if (trial.exits >= MAX_EXITS) {
    let when = trial.isFromTopic ? `it read ${unread || quoted(inputs)}` : "it wrote a record";
    if (!traffic.hasConnected) when = "it connected to the cluster";
    return `The program ${trial.lastEnd} before ${isDeaf ? `it listened on port ${source.port}` : when}, ${MAX_EXITS} times in a row. It must keep running.`;
  }
  if (isDeaf)
    return `The program did not listen on port ${source.port} ${waited}. It must use the port in PORT, unless ${nameOf("inputHttp")} is a URL with its own port.`;
  if (!traffic.hasConnected)
    return `The program did not connect ${waited}. It must use the addresses in KAFKA_BROKERS (${stage.bootstrapServers}), without TLS. For a fixed address such as localhost:9092, set ${nameOf("port")}; for a slow start, ${nameOf("patienceMs")}.`;
  if (!trial.isFromTopic) return `The program connected, but wrote nothing to ${trial.output.label} ${waited}.`;
  if (unread === "") return `The program did not read both partitions of ${quoted(inputs)} ${waited}.`;
  const others = traffic.topicsRead.size === 0 ? "" : ` It read ${quoted(traffic.topicsRead)}.`;
  return `The program connected, but did not read ${unread} ${waited}.${others} Check ${nameOf("input")}, and create any other topics that it needs with ${nameOf("seedFile")}.`;
}

async function whyNoState(trial: Trial, inputs: readonly Input[]): Promise<string | null> {
  const hasState = (): boolean => trial.ledger.written.some(({ isDeadLetter }) => !isDeadLetter);
  if (inputs.every((input) => trial.isPromised(input)))
    return (await trial.until(hasState, trial.patienceMs)) ? null : whyNoOutput(trial);
  if (!hasState()) return whyNoOutput(trial);
  return `The program did not commit all its records within ${Math.round(trial.patienceMs / 1000)} s. Only its commits show when an aggregate is complete.`;
}

function whyNoOutput(trial: Trial): string {
  const { traffic, options, output, ledger } = trial;
  const { nameOf, sources } = options;
  const templates = [...new Set(sources.flatMap(({ records }) => records))].join(" or ");
  const format = `Each record was ${templates}; if the program needs another format or filters these out, set ${nameOf("record")}${trial.isFromTopic ? ` or ${nameOf("schema")}` : ""}.`;
  if (ledger.inputs.some((input) => ledger.isDeadLetter(input)))
    return `The program sent the records to its dead-letter topic. ${format}`;
  if (traffic.topicsWritten.size > 0 && !traffic.topicsWritten.has(options.outputTopic ?? ""))
    return `The program wrote to ${quoted(traffic.topicsWritten)}, but not to ${output.label}.`;
  if (ledger.written.some(({ ids }) => ids.length === 0))
    return `The program wrote to ${output.label}, but nothing there contains the id of an input record. Put {{id}} into a field of ${nameOf("record")} that the program copies, or use {{marker}} for a binary format. If the program aggregates, set ${nameOf("aggregate")}.`;
  if (!trial.isFromTopic && !traffic.hasConnected) return whyNotReading(trial);
  if (trial.lastEnd !== "") return `The program ${trial.lastEnd} when it got the first records. ${format}`;
  if (traffic.settings.isTransactional) return `The program wrote to ${output.label}, but committed no transaction.`;
  if (options.outputTopic === null && traffic.hasCommitted)
    return `The program committed the records, but wrote nothing to ${output.label}. If it buffers its output, a crash would lose them: flush before each commit. ${format}`;
  return `The program wrote nothing to ${output.label} within ${Math.round(trial.patienceMs / 1000)} s. ${format}`;
}

function quoted(topics: Iterable<string>): string {
  return [...topics].map((topic) => `"${topic}"`).join(", ");
}
