import { saturateInt16 } from "../../base/bytes.ts";
import { majorityView } from "../../base/majority.ts";
import { defaultReplicationFactor } from "../../config/defaults.ts";
import { agreedValue, GUARDED_CONFIGS } from "../../config/guarded-configs.ts";
import type { Ports } from "../../ports/index.ts";
import type { FetchRequest } from "../../protocol/messages/01-fetch.ts";
import type { RaftOptions } from "../raft-options.ts";

type VoterReport = NonNullable<FetchRequest["voterReport"]>;

/** The part of `RaftNode` that `VoterReports` uses. */
export interface VoterReportsOwner {
  readonly ports: Ports;
  readonly options: RaftOptions;
  readonly nodeId: number;
  voterIds(): readonly number[];
}

/**
 * The clocks and configs that the voters send with their fetches. A leader has them from a majority
 * before it decides anything, so it need not rely on its own.
 */
export class VoterReports {
  private readonly node: VoterReportsOwner;
  /** Each voter's last report, with its time minus this node's monotonic time; null if it sends none. */
  private readonly latest = new Map<number, VoterReport | null>();

  constructor(node: VoterReportsOwner) {
    this.node = node;
  }

  /** This node's report. Time that a test has skipped is left out. */
  get own(): VoterReport {
    const { clock } = this.node.ports;
    const { config } = this.node.options;
    return {
      timeMs: Math.floor(clock.wallMs() - clock.skippedMs()),
      allowsUncleanElections: config.boolean("unclean.leader.election.enable"),
      defaultReplicationFactor: saturateInt16(defaultReplicationFactor(config, Number.POSITIVE_INFINITY)),
    };
  }

  onFetch(replicaId: number, report: VoterReport | null): void {
    if (!this.node.voterIds().includes(replicaId)) return;
    this.latest.set(replicaId, report && { ...report, timeMs: report.timeMs - this.node.ports.clock.monotonicMs() });
  }

  private get others(): (VoterReport | null)[] {
    const ids = this.node.voterIds();
    return [...this.latest].flatMap(([id, report]) => (ids.includes(id) && id !== this.node.nodeId ? [report] : []));
  }

  /** Whether a majority of the voters' files allow unclean elections, if this one does. Voters that send no report agree. */
  get confirmsUncleanElections(): boolean {
    const reports = [true, ...this.others.map((report) => report?.allowsUncleanElections ?? true)];
    return agreedValue(GUARDED_CONFIGS.voters.allowsUncleanElections, true, reports, this.node.voterIds().length);
  }

  /** Returns this node's default replication factor, unless the voters' median is higher and there are enough brokers. */
  defaultReplicationFactor(brokers: number): number {
    const own = defaultReplicationFactor(this.node.options.config, brokers);
    const reports = [this.own, ...this.others].flatMap((each) =>
      each === null ? [] : Math.min(each.defaultReplicationFactor, brokers),
    );
    return agreedValue(GUARDED_CONFIGS.voters.defaultReplicationFactor, own, reports);
  }

  /** The median of the voters' clocks, or the later of the two in the middle. */
  get timeMs(): number {
    const nowMs = this.node.ports.clock.monotonicMs();
    const others = this.others.flatMap((report) => (report === null ? [] : Math.floor(report.timeMs + nowMs)));
    return majorityView([this.own.timeMs, ...others]).upper;
  }
}
