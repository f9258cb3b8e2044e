import type { RunningBroker } from "../../cluster/running-cluster.ts";
import { type CoordinatorType, GROUP_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import type { MetadataImage, TopicsImage } from "../../core/metadata/image.ts";
import { performance } from "../../runtime/time/real-time.ts";
import { formatValue } from "../error.ts";
import { type FaultSpec, listApis, type RequestMatch } from "../faults.ts";

/** What a wait or a question is about. */
export interface Subject {
  readonly topic?: string | undefined;
  readonly partition?: number | undefined;
  readonly group?: string | undefined;
  /** Whether records are awaited, so that transactions and any consumer group may matter. */
  readonly isForRecords?: boolean;
}

/** Time for which clients may suffer from a fault that has ended, in ms. Their sessions last up to 45 s. */
export const AFTERMATH_MS = 60_000;
const MAX_KEPT_ENDED = 50;
const MAX_LISTED = 6;

const STATE_VERBS = { paused: "was paused", stopped: "was stopped", killed: "was killed", died: "crashed" } as const;

interface Entry {
  /** Beginning of a sentence, such as "Broker 2 was killed". */
  readonly text: string;
  readonly startMs: number;
  /** End of the fault; null while it lasts, and equal to `startMs` if it has no duration. */
  endMs: number | null;
  /** The broker that went down or was paused, with the leaders at that moment if they are known. */
  readonly outage?: { readonly broker: number; readonly topics: TopicsImage | undefined };
}

/** Remembers what has been done to a cluster, for the messages of failed waits. */
export class FaultHistory {
  private readonly brokers: readonly (RunningBroker & { readonly image?: MetadataImage | null })[];
  private entries: Entry[] = [];

  constructor(brokers: FaultHistory["brokers"]) {
    this.brokers = brokers;
    for (const broker of brokers) broker.stateListeners.add(() => this.onStateChange(broker));
  }

  /** Records something that has no duration. */
  note(text: string): void {
    const nowMs = performance.now();
    this.add({ text, startMs: nowMs, endMs: nowMs });
  }

  /** Records a fault, and returns a function that records its end. */
  begin(text: string): () => void {
    const entry: Entry = { text, startMs: performance.now(), endMs: null };
    this.add(entry);
    return () => {
      entry.endMs ??= performance.now();
    };
  }

  /** Records the end of all faults except outages, which end when their brokers run again. */
  endAll(): void {
    for (const entry of this.entries) if (entry.outage === undefined) entry.endMs ??= performance.now();
  }

  /** Forgets the faults that have ended, because a restore has undone their effects. */
  forgetEnded(): void {
    this.entries = this.entries.filter(({ endMs }) => endMs === null);
  }

  /** Whether a broker is down or paused, or recently was. */
  get hasOutage(): boolean {
    return this.recent().some(({ outage }) => outage !== undefined);
  }

  /** Whether too few brokers run to elect a leader. */
  get lacksMajority(): boolean {
    return 2 * this.runningCount <= this.brokers.length;
  }

  private get runningCount(): number {
    return this.brokers.filter(({ state }) => state === "running").length;
  }

  /** Time since the last recent outage began, in ms; null if there is none. */
  get sinceOutageMs(): number | null {
    const last = this.recent().findLast(({ outage }) => outage !== undefined);
    return last === undefined ? null : performance.now() - last.startMs;
  }

  /** Returns the last broker that recently failed while it was the coordinator of `key`, if that is known. */
  formerCoordinator(key: string, type = GROUP_COORDINATOR): number | undefined {
    return this.recent().findLast((entry) => wasCoordinator(entry, key, type))?.outage?.broker;
  }

  /** Returns lines about the faults that last or recently ended, with what their brokers were to `subject`. */
  describe(subject: Subject): string[] {
    const nowMs = performance.now();
    const ago = (ms: number): string => `${((nowMs - ms) / 1000).toFixed(1)} s ago`;
    const recent = this.recent();
    const rank = (entry: Entry): number => Number(entry.endMs === null) * 2 + Number(rolesOf(entry, subject) !== "");
    const listed = new Set(recent.toSorted((a, b) => rank(a) - rank(b)).slice(-MAX_LISTED));
    const lines = recent
      .filter((entry) => listed.has(entry))
      .map((entry) => {
        const { text, startMs, endMs, outage } = entry;
        const [lasts, ended] = outage
          ? [`is still ${text.endsWith("paused") ? "paused" : "down"}`, "came back"]
          : ["is still in effect", "ended"];
        const end = endMs === startMs ? "" : `, and ${endMs === null ? lasts : `${ended} ${ago(endMs)}`}`;
        return `${text} ${ago(startMs)}${end}.${rolesOf(entry, subject)}`;
      });
    if (recent.length > listed.size) lines.push(`There were ${recent.length - listed.size} more.`);
    const running = this.runningCount;
    if (this.lacksMajority && running > 0)
      lines.push(`With ${running} of ${this.brokers.length} brokers running, no new leader can be elected.`);
    return lines;
  }

  private recent(): Entry[] {
    return this.entries.filter(({ endMs }) => endMs === null || performance.now() - endMs < AFTERMATH_MS);
  }

  private add(entry: Entry): void {
    const ended = this.entries.filter(({ endMs }) => endMs !== null);
    const forgotten = ended.length > MAX_KEPT_ENDED ? ended[0] : null;
    this.entries = [...this.entries.filter((each) => each !== forgotten), entry];
  }

  private onStateChange({ plan: { id }, state, image }: FaultHistory["brokers"][number]): void {
    const nowMs = performance.now();
    const open = this.entries.find(({ outage, endMs }) => outage?.broker === id && endMs === null);
    if (state === "running") {
      if (open !== undefined) open.endMs = nowMs;
      return;
    }
    // A paused broker that is killed stays in one outage.
    this.entries = this.entries.filter((each) => each !== open);
    const outage = open?.outage ?? { broker: id, topics: image?.topics };
    this.add({ text: `Broker ${id} ${STATE_VERBS[state]}`, startMs: nowMs, endMs: null, outage });
  }
}

function wasCoordinator({ outage }: Entry, key: string, type: CoordinatorType): boolean {
  const partitions = outage?.topics?.byName.get(type.topic)?.partitions;
  return partitions !== undefined && partitions[type.partitionOf(key, partitions.length)].leader === outage?.broker;
}

/** Returns a sentence, after a space, about what the entry's broker was to `subject`; "" if it was nothing. */
function rolesOf(entry: Entry, { topic = "", partition, group }: Subject): string {
  const { outage } = entry;
  const led = (outage?.topics?.byName.get(topic)?.partitions ?? [])
    .filter(({ index, leader }) => leader === outage?.broker && index === (partition ?? index))
    .map(({ index }) => `${topic}-${index}`);
  const roles = [
    ...(led.length === 0
      ? []
      : [`the leader of ${led.length > 3 ? `${led.length} partitions of ${topic}` : led.join(", ")}`]),
    ...(group !== undefined && wasCoordinator(entry, group, GROUP_COORDINATOR)
      ? [`the coordinator of group ${group}`]
      : []),
  ];
  return roles.length === 0 ? "" : ` It was ${roles.join(" and ")}.`;
}

/** Returns the beginning of a sentence about a fault. */
export function describeFault(spec: FaultSpec): string {
  const { type, ...fields } = spec;
  return `The fault "${type}"${Object.keys(fields).length === 0 ? "" : ` ${formatValue(fields)}`} was injected`;
}

/** Returns the beginning of a sentence about a hold. */
export function describeHold(spec: RequestMatch): string {
  return `A hold of ${listApis(spec).join(" and ")} requests${spec.topic === undefined ? "" : ` for ${spec.topic}`} began`;
}
