import { reportApplications } from "../../../admin/applications/applications.ts";
import { type ApplicationIncident, blocksCommits } from "../../../admin/applications/incident.ts";
import type { ScheduledCall } from "../../../admin/client/client-runtime.ts";
import { headlineOf, kindOf } from "../../../admin/health/incidents.ts";
import { ABSENCES } from "../../../admin/health/summary.ts";
import { clusterStatus } from "../../../admin/status.ts";
import { GROUP_COORDINATOR } from "../../../core/metadata/coordinator-types.ts";
import { RELEARNING_PATIENCE_MS } from "../../../core/server/applications/group-verdict.ts";
import type { Finding } from "../../../core/server/health/findings.ts";
import { Failure, messageOf, NoResponseFailure } from "../../../runtime/failure.ts";
import type { ConsoleEvent } from "../../event.ts";
import type { Target } from "../target.ts";

const MIN_PAUSE_MS = 5_000;
/** Ratio of a pause to the duration of a look at the healthy cluster, so that large clusters get fewer. */
const PAUSE_FACTOR = 20;
const MAX_PAUSE_MS = 30_000;
/** Time in which a new coordinator finds a group's incident again. It may first wait for a session to expire. */
const REDISCOVERY_MS = RELEARNING_PATIENCE_MS + 120_000;

/** A finding or incident, without anything that its event's rights do not cover. */
interface Seen extends Pick<ConsoleEvent, "topic" | "peer" | "cause" | "detail"> {
  /** Start in ms since 1970, if it is known to be earlier than the look. */
  readonly since?: number;
  /** The group, if this is its coordinator's verdict. */
  readonly judged?: string | undefined;
}

interface OpenFinding {
  readonly beganNs: number;
  /** The names of the causes that have been published. */
  readonly names: Set<unknown>;
  last: Seen;
}

/** Open findings by their ids. */
type Open = Map<string, OpenFinding>;

/** What the last look found of a group with an open incident. */
interface Coordination {
  /** Leader epoch of the group's partition of `__consumer_offsets`. */
  readonly epoch: number | undefined;
  /** Time until which a missing incident may only be unknown to a new coordinator, in ms since 1970. */
  readonly doubtedUntilMs: number;
  readonly wasReported: boolean;
}

/** Looks at the cluster and its applications, and publishes an event when a finding begins, changes its cause or ends. */
export class FindingWatch {
  private readonly target: Target;
  private readonly publish: (event: Omit<ConsoleEvent, "seq">) => void;
  private readonly ofCluster: Open = new Map();
  private readonly ofApplications: Open = new Map();
  private readonly ofConsole: Open = new Map();
  private coordinations = new Map<string, Coordination>();
  private pauseMs = MIN_PAUSE_MS;
  private timer: ScheduledCall | null;

  constructor(target: Target, publish: (event: Omit<ConsoleEvent, "seq">) => void) {
    this.target = target;
    this.publish = publish;
    this.timer = this.schedule();
  }

  close(): void {
    this.timer?.cancel();
    this.timer = null;
  }

  private schedule(): ScheduledCall {
    return this.target.runtime.later(this.pauseMs, () => void this.round(), false);
  }

  private async round(): Promise<void> {
    const own = new Map<string, Seen>();
    try {
      await this.look();
    } catch (error) {
      // Throwing would end the process, and with it a local cluster.
      const [name, headline] =
        error instanceof NoResponseFailure
          ? ["no-response", "No broker responds"]
          : ["not-checked", "The console cannot check the cluster"];
      // The message of a failed request may name any topic.
      const cause = error instanceof Failure && name !== "no-response" ? error.code : messageOf(error);
      own.set(name, { cause, detail: { name, headline } });
    }
    if (this.timer === null) return;
    this.update(this.ofConsole, own);
    this.timer = this.schedule();
  }

  private async look(): Promise<void> {
    const { target } = this;
    const beganMs = target.runtime.wallMs();
    const status = await target.ask((admin) => clusterStatus(admin, undefined, target.local?.losses), "status");
    const absent = status.findings.filter(({ cause }) => ABSENCES.includes(cause)).map(({ node }) => node);
    const seen = new Map(status.findings.map((each) => [`${kindOf(each)} ${each.node}`, ofFinding(each)]));
    // A broker's disk is not repaired just because the broker no longer reports it.
    for (const [id, { last }] of this.ofCluster) if (absent.includes(last.peer ?? -1)) seen.set(id, last);
    this.update(this.ofCluster, seen);
    if (blocksCommits(status)) return;
    const { incidents } = await target.ask(reportApplications);
    const reported = new Map(incidents.map((each) => [each.id, ofIncident(each)]));
    this.update(this.ofApplications, await this.withForgotten(reported, absent));
    const pauseMs = (target.runtime.wallMs() - beganMs) * PAUSE_FACTOR;
    if (status.healthy) this.pauseMs = Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, pauseMs));
  }

  /** Adds the open incidents of groups that may be missing only because their history was lost with a coordinator. */
  private async withForgotten(
    reported: ReadonlyMap<string, Seen>,
    absent: readonly (number | null)[],
  ): Promise<ReadonlyMap<string, Seen>> {
    const open = Array.from(this.ofApplications, ([id, { last }]) => [id, last] as const);
    const verdicts = [...new Map([...open, ...reported])].filter(([, { judged }]) => judged !== undefined);
    const metadata =
      verdicts.length === 0 ? null : await this.target.ask((admin) => admin.metadata([GROUP_COORDINATOR.topic]));
    const shards = metadata?.topics[0]?.partitions ?? [];
    const nowMs = this.target.runtime.wallMs();
    const [kept, before] = [new Map(reported), this.coordinations];
    this.coordinations = new Map();
    for (const [id, seen] of verdicts) {
      const index = GROUP_COORDINATOR.partitionOf(seen.judged ?? "", shards.length);
      const { leaderId = -1, leaderEpoch: epoch } = shards.find((each) => each.partitionIndex === index) ?? {};
      const known = before.get(id) ?? { epoch, doubtedUntilMs: 0, wasReported: true };
      const isDoubted = epoch !== known.epoch || absent.includes(leaderId);
      const doubtedUntilMs = isDoubted ? nowMs + REDISCOVERY_MS : known.doubtedUntilMs;
      // A coordinator that has failed during this look is missed only in the next.
      if (known.wasReported || nowMs < doubtedUntilMs) kept.set(id, seen);
      if (kept.has(id)) this.coordinations.set(id, { epoch, doubtedUntilMs, wasReported: reported.has(id) });
    }
    return kept;
  }

  private update(open: Open, seen: ReadonlyMap<string, Seen>): void {
    const [nowMs, nowNs] = [this.target.runtime.wallMs(), this.target.runtime.monotonicNs()];
    const publish = ({ since: _, judged: __, ...rest }: Seen, tNs: number, more = {}): void =>
      this.publish({ ...rest, kind: "finding", broker: -1, tNs, detail: { ...rest.detail, ...more } });
    for (const [id, { beganNs, last }] of open) {
      if (seen.has(id)) continue;
      open.delete(id);
      publish({ ...last, cause: "" }, nowNs, { lastedMs: Math.round((nowNs - beganNs) / 1e6) });
    }
    for (const [id, last] of seen) {
      const [known, name] = [open.get(id), last.detail?.name];
      if (known === undefined) {
        const beganNs = nowNs - (nowMs - (last.since ?? nowMs)) * 1e6;
        open.set(id, { beganNs, names: new Set([name]), last });
        publish(last, beganNs);
      } else if (last.judged !== undefined) {
        // A restarting group passes through the same causes again and again.
        if (!known.names.has(name)) publish(last, nowNs, { hasChanged: true });
        known.names.add(name);
        known.last = last;
      }
    }
  }
}

/** Leaves out the message, which may list any topics. */
function ofFinding(finding: Finding): Seen {
  const { cause: name, level, node } = finding;
  return { peer: node ?? undefined, cause: `${level}: ${name}`, detail: { name, headline: headlineOf(finding) } };
}

/** Leaves out the further topics, because an event's rights cover only one. */
function ofIncident(incident: ApplicationIncident): Seen {
  const { id: _, advice: __, topics, cause: name, message, topic, since, ...named } = incident;
  const judged = topics !== undefined || name === "evicted" ? named.group : undefined;
  return { topic, since, judged, cause: message, detail: { name, ...named } };
}
