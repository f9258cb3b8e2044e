import { Command } from "commander";
import type { StreamedEvent } from "../../admin/event-source.ts";
import { EVENT_KINDS } from "../../core/base/events.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { brokerListeners } from "../launch/broker-listeners.ts";
import { addresses, each, nonEmpty, wholeNumber } from "../options.ts";
import { print } from "../output/output.ts";
import { addCommonOptions, type CommonOptions } from "../with-admin.ts";

interface EventsOptions extends CommonOptions {
  readonly http?: string;
  readonly kind: string[];
  readonly topic?: string;
  readonly partition?: number;
  readonly broker?: number;
  readonly maxEvents?: number;
}

/** All event kinds, as described in `docs/metrics.md`. */
export const KINDS: readonly string[] = EVENT_KINDS;
/**
 * How long events are buffered before they are sorted, in ms. Each broker has its own connection,
 * so events that happened at about the same time may arrive out of order.
 */
const SORT_DELAY_MS = 50;

export function define(): Command {
  return addCommonOptions(
    new Command("events").description("print events about records, replicas and leaders as they happen"),
  )
    .option(
      "--http <host:port,…>",
      "the brokers' http.listeners; needed if `holdfast up` does not run the cluster here",
      addresses("--http"),
    )
    .option("--kind <kind>", "only events of this kind; repeatable", each(parseKind), [])
    .option("--topic <topic>", "only events of this topic", nonEmpty("--topic"))
    .option("--partition <number>", "only events of this partition", wholeNumber("--partition", 0, 1_000_000))
    .option("--broker <id>", "only events of this broker", wholeNumber("--broker", 0, 0x7fff_ffff))
    .option(
      "--max-events <count>",
      "stop after this many events",
      wholeNumber("--max-events", 1, Number.MAX_SAFE_INTEGER),
    )
    .addHelpText(
      "after",
      `
Kinds: ${KINDS.slice(0, 9).join(", ")},
  ${KINDS.slice(9).join(", ")}.

The reason is in parentheses. proposed=true: a leader or client has requested this ISR or these configs. Without it, the change
is in effect.

Examples:
  holdfast events --kind leader --kind isr
  holdfast events --topic orders --partition 0 --json | jq .`,
    )
    .action(run);
}

function parseKind(kind: string): string {
  if (KINDS.includes(kind)) return kind;
  throw new Failure(`Invalid --kind: ${kind}. Use one of ${KINDS.join(", ")}.`, "", ExitCode.usage);
}

async function run(options: EventsOptions): Promise<void> {
  const [{ EventSource }, { note }] = await Promise.all([
    import("../../admin/event-source.ts"),
    import("../output/output.ts"),
  ]);
  const printer = new Printer(options);
  const sources = (await brokerListeners(options)).map(
    (endpoint) =>
      new EventSource(endpoint.broker, endpoint, {
        onEvent: (event) => printer.add(event),
        onConnected: (id, clock) => printer.onConnected(id, clock),
        onLost: (id, reason) => note(`Lost the connection to broker ${id}: ${reason}. Reconnecting.`),
        onRejected: printer.fail,
      }),
  );
  for (const source of sources) source.open();
  try {
    await printer.finished;
  } finally {
    for (const source of sources) source.close();
  }
}

/** Filters events and prints them, ordered by time if all brokers use the same clock. */
class Printer {
  readonly finished: Promise<void>;
  fail: (failure: Failure) => void = () => undefined;
  private readonly options: EventsOptions;
  private readonly clocks = new Map<number, string>();
  private waiting: StreamedEvent[] = [];
  private timer: NodeJS.Timeout | null = null;
  private remaining: number;
  private finish: () => void = () => undefined;

  constructor(options: EventsOptions) {
    this.options = options;
    this.remaining = options.maxEvents ?? Number.POSITIVE_INFINITY;
    this.finished = new Promise((resolve, reject) => {
      this.finish = resolve;
      this.fail = reject;
    });
  }

  onConnected(broker: number, clock: string): void {
    this.clocks.set(broker, clock);
    if (process.stderr.isTTY) process.stderr.write(`Listening to broker ${broker}.\n`);
  }

  add(event: StreamedEvent): void {
    const { kind, topic, partition } = this.options;
    // A gap means that events were lost, so it is shown regardless of the filters.
    if (event.kind !== "gap") {
      if (kind.length > 0 && !kind.includes(event.kind)) return;
      if (topic !== undefined && event.topic !== topic) return;
      if (partition !== undefined && event.partition !== partition) return;
    }
    this.waiting.push(event);
    this.timer ??= setTimeout(() => this.flush(), SORT_DELAY_MS);
  }

  private flush(): void {
    this.timer = null;
    const events = this.waiting;
    this.waiting = [];
    // Sorting does not reorder events without a timestamp. If brokers use different clocks, their
    // times cannot be compared, so events stay in arrival order.
    const isOneClock = new Set(this.clocks.values()).size === 1;
    if (isOneClock) events.sort((a, b) => (a.tNs ?? 0) - (b.tNs ?? 0));
    for (const event of events) {
      if (this.remaining-- <= 0) break;
      print(this.options.json ? JSON.stringify(event) : formatEvent(event));
    }
    if (this.remaining <= 0) this.finish();
  }
}

/** Formats an event as one line of text: broker, kind, partition, details and reason. */
export function formatEvent({ broker, kind, topic, partition, tNs: _, cause, detail, ...rest }: StreamedEvent): string {
  const where = topic === undefined ? "" : partition === undefined ? ` ${topic}` : ` ${topic}-${partition}`;
  const facts = Object.entries({ ...rest, ...(detail as object | undefined) })
    .map(([name, value]) => `${name}=${Array.isArray(value) ? `[${value.join(",")}]` : value}`)
    .join(" ");
  const why = cause === undefined || cause === "" ? "" : ` (${cause})`;
  return `broker ${broker}  ${kind.padEnd(16)}${where} ${facts}`.trimEnd() + why;
}
