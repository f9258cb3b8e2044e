import { statfsSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import type { Admin } from "../../src/admin/admin.ts";
import { reportApplications } from "../../src/admin/applications/applications.ts";
import { clusterStatus } from "../../src/admin/status.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { messageOf, NoResponseFailure } from "../../src/runtime/failure.ts";
import { FIRING_MS, type Prometheus } from "./prometheus.ts";
import { missingSigns, type Sighting, type Signs, sightingText, signsOf, wrongBlame } from "./signs.ts";

const LOOK_MS = 1500;
/** Share of free space below which the machine's own disk may be reported as low. */
const CROWDED_DISK_SHARE = 0.21;

/** The part of `Testbed` that the operator uses. */
interface Workplace {
  readonly cluster: LocalCluster;
  readonly problems: string[];
  connectAdmin(clientId: string): Promise<Admin>;
  waitFor(findMissing: () => readonly string[] | Promise<readonly string[]>): Promise<void>;
}

/** Keeps looking at `status` and the alerts. Like a real operator, it is not told which processes run. */
export class Operator {
  /** Everything that was seen since the cluster first looked healthy, in order. */
  private readonly seen: Sighting[] = [];
  /** Length of `seen` when the cluster was last known to be healthy, and when the latest fault began. */
  private calmMark = 0;
  private mark = 0;
  private readonly bed: Workplace;
  private readonly prometheus: Prometheus | null;
  /** Names of the findings and alerts that this machine causes. */
  private readonly tolerated: readonly string[];
  /** Incidents of applications since the cluster was last known to be healthy. A fault may cause some. */
  private readonly incidents = new Map<string, string>();
  private looking: Promise<unknown> | null = null;
  private isStopped = false;
  /** Names of the findings and alerts that the proof itself causes from now on. */
  private expected: readonly string[] = [];

  /** Without `prometheus`, only `status` is checked. */
  constructor(bed: Workplace, prometheus: Prometheus | null) {
    this.bed = bed;
    this.prometheus = prometheus;
    const { bavail, blocks } = statfsSync(bed.cluster.plan.directory);
    this.tolerated = bavail < blocks * CROWDED_DISK_SHARE ? Object.values(signsOf("disk-space-low")).flat() : [];
  }

  /** Names of the alerts that have fired. */
  get firedAlerts(): string[] {
    return [...new Set(this.seen.filter(({ source }) => source === "alerts").map(({ name }) => name))];
  }

  /** Waits until the cluster looks healthy, and keeps looking. Later checks ignore what was seen before. */
  async beginCalm(): Promise<void> {
    await this.untilClear();
    this.calmMark = this.seen.length;
    this.incidents.clear();
    this.looking ??= Promise.all([this.keepLooking(() => this.findings()), this.keepLooking(() => this.alerts())]);
  }

  beginFault(): void {
    this.mark = this.seen.length;
  }

  /** Stops recording these signs. They still have to end. */
  expect({ status, alerts }: Signs): void {
    this.expected = [...status, ...alerts];
  }

  /** Waits until the signs have appeared since the latest fault began. */
  untilNoticed(signs: Signs, culprits: readonly number[]): Promise<void> {
    const wanted = this.prometheus === null ? { ...signs, alerts: [] } : signs;
    return this.bed.waitFor(() => missingSigns(wanted, culprits, this.seen.slice(this.mark)).map(sightingText));
  }

  /** Records a problem for each of the alerts that has named a node other than the culprits. */
  checkBlame(signs: Signs, culprits: readonly number[]): void {
    this.complain(
      wrongBlame(signs, culprits, this.seen.slice(this.calmMark)),
      `the fault was on ${culprits.join(" and ")}`,
    );
  }

  /** Gives the alerts time to fire, and waits until nothing is reported. */
  async confirmHealth(): Promise<void> {
    if (this.prometheus !== null) await pause(FIRING_MS);
    await this.untilClear();
  }

  /** Records a problem for each alert that has fired, and each incident of an application. */
  checkSilence(): void {
    const fired = this.seen.slice(this.calmMark).filter(({ source }) => source === "alerts");
    this.complain(fired, "the cluster was healthy");
    for (const message of this.incidents.values()) this.bed.problems.push(`Status blamed a correct client: ${message}`);
  }

  /** Waits until `status` has no finding, and no alert is firing or about to. */
  untilClear(): Promise<void> {
    return this.bed.waitFor(async () => {
      const left = [...(await this.findings()), ...(await this.alerts())].map((each) => `${sightingText(each)} to end`);
      if (left.length === 0 && (await this.prometheus?.isSettled(this.tolerated)) === false)
        return ["Prometheus to scrape all nodes without a pending alert"];
      if (left.length > 0) await pause(LOOK_MS);
      return left;
    });
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.looking;
    await this.prometheus?.stop();
  }

  private complain(sightings: readonly Sighting[], truth: string): void {
    for (const text of new Set(sightings.map(sightingText))) this.bed.problems.push(`Saw ${text}, although ${truth}.`);
  }

  private async keepLooking(look: () => Promise<readonly Sighting[]>): Promise<void> {
    try {
      for (; !this.isStopped; await pause(LOOK_MS))
        this.seen.push(...(await look()).filter(({ name }) => !this.expected.includes(name)));
    } catch (error) {
      this.bed.problems.push(`The cluster could not be watched: ${messageOf(error)}`);
    }
  }

  private async findings(): Promise<Sighting[]> {
    let admin: Admin | null = null;
    try {
      admin = await this.bed.connectAdmin("proof-status");
      const { findings, healthy } = await clusterStatus(admin);
      for (const { id, message } of healthy ? (await reportApplications(admin)).incidents : [])
        this.incidents.set(id, message);
      return findings
        .filter(({ cause }) => !this.tolerated.includes(cause))
        .map(({ cause: name, node }) => ({ source: "status", name, node }));
    } catch (error) {
      if (!(error instanceof NoResponseFailure)) throw error;
      return [{ source: "status", name: "no-response", node: null }];
    } finally {
      admin?.close();
    }
  }

  private async alerts(): Promise<Sighting[]> {
    return ((await this.prometheus?.alerts()) ?? []).filter(({ name }) => !this.tolerated.includes(name));
  }
}
