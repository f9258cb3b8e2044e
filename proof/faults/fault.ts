import type { SeededRandom } from "../../src/core/base/random.ts";
import type { Testbed } from "../testbed.ts";
import type { Noticing } from "../watch/signs.ts";

/** A requirement of a fault: Holdfast's brokers, the right to mount, a real network, a build to upgrade from, or Helm. */
export type Need = "holdfast" | "mount" | "namespaces" | "earlier-build" | "helm";

export interface Injection {
  /** Description of the fault's effect, as it was observed. */
  readonly effect: string;
  /** Brokers that cannot replicate until the fault is healed. The round verifies that they do not. */
  readonly out: readonly number[];
  /** Brokers that `status` and the alerts must name. By default these are `out`, or else the victim. */
  readonly culprits?: readonly number[];
  /** Whether the clients cannot work although the brokers have a quorum. */
  readonly stopsClients?: boolean;
  heal?(): unknown;
}

export interface Fault {
  readonly name: string;
  readonly description: string;
  /**
   * Brokers that the fault takes out: none, the victim, the one with a certain role, each in turn, or
   * a majority.
   */
  readonly reach: "none" | "victim" | "role" | "rolling" | "majority";
  /** What `status` and the alerts must show, or why they must show nothing. */
  readonly noticed: Noticing;
  readonly needs?: readonly Need[];
  /** Whether the victim loses data. The fault model allows that for one broker. */
  readonly losesData?: boolean;
  /** Whether the fault takes its victim out only while the other brokers work. */
  readonly needsPeers?: boolean;
  /** Names of the faults that cannot work on the cluster that this one prepares. */
  readonly excludes?: readonly string[];
  /** Configs for the clients' topics. */
  readonly topicConfigs?: Readonly<Record<string, string>>;
  /** Runs before the brokers first start. */
  prepare?(bed: Testbed, victim: number): unknown;
  /** Causes the fault. Throws if it does not take effect. `out` has the brokers that an earlier fault keeps out. */
  inject(bed: Testbed, victim: number, random: SeededRandom, out: readonly number[]): Promise<Injection>;
}
