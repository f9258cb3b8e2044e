import { rm } from "node:fs/promises";
import { join } from "node:path";
import { Admin } from "../../src/admin/admin.ts";
import { securedRuntime } from "../../src/admin/client/client-security.ts";
import { brokerSettings, newSecurity } from "../../src/cluster/security/cluster-security.ts";
import type { SeededRandom } from "../../src/core/base/random.ts";
import { Holdfast } from "../../src/index.ts";
import { untilServing, withAdmin } from "../../test/support/cluster.ts";
import { type Running, startMain } from "../../test/support/main-process.ts";
import { killRunning, newSite, StandbyNodes } from "../../test/support/standby-nodes.ts";
import { checkMoment, type RestoredMoment } from "../checker/moment.ts";
import { readCommittedState } from "../final-state.ts";
import { BROKER_IDS, PATIENCE_MS, type Testbed } from "../testbed.ts";
import { accessOptions, requireSuccess } from "./backups.ts";

const RANDOM_MOMENTS = 10;

/** A continuous backup of the soak's cluster, and three nodes with TLS and logins that follow it. */
export class StandbySite {
  private readonly bed: Testbed;
  private readonly random: SeededRandom;
  private readonly place: string;
  private readonly command: readonly string[];
  private readonly security = newSecurity(["127.0.0.1"]);
  private run: Running;
  private nodes: StandbyNodes | null = null;
  private firstMs = 0;

  constructor(bed: Testbed, random: SeededRandom, baseSeconds: number) {
    this.bed = bed;
    this.random = random;
    this.place = join(bed.cluster.plan.directory, "moments");
    this.command = [
      "backup",
      "run",
      this.place,
      "--every",
      "2s",
      "--base-every",
      `${baseSeconds}s`,
      "--json",
      ...accessOptions(bed),
    ];
    this.run = startMain(this.command);
    bed.cleanUps.push(
      () => this.run.child.kill("SIGKILL") && this.run.ended,
      () => this.nodes?.end(),
    );
  }

  async follow(): Promise<void> {
    this.firstMs = await this.untilCompleteAfter(0);
    this.nodes = new StandbyNodes(await newSite(this.security), this.place);
  }

  /** Kills `run` or one `follow`, and starts it again. */
  async killOne(): Promise<void> {
    const victim = BROKER_IDS.at(this.random.below(BROKER_IDS.length + 2));
    if (victim !== undefined) return this.nodes?.restart(victim);
    await killRunning(this.run);
    this.run = startMain(this.command);
    await this.run.lines(1);
  }

  /** Loses the cluster, and checks the promoted one and random earlier moments. Returns the number of these. */
  async promote(): Promise<number> {
    const { bed, security } = this;
    const { events } = bed.load;
    const nodes = this.nodes as StandbyNodes;
    const original = await bed.query("the cluster's state", (admin) => readCommittedState(bed, admin));
    const judge = (what: string, moment: RestoredMoment): void => {
      for (const { text } of checkMoment(events, original.records, moment).slice(0, 5))
        bed.problems.push(`${what} ${new Date(moment.takenAt).toISOString()}: ${text}.`);
    };
    const lastMs = events.findLast(({ type }) => type === "acknowledged")?.at ?? this.firstMs;
    await this.untilCompleteAfter(lastMs);
    await Promise.all([killRunning(this.run), bed.killProcesses()]);
    // Otherwise it would wait a minute for the next round of the idle cluster.
    const takenAt = await nodes.promote("--force");
    // If the cluster has logins, its administrator's password must work on the new one.
    const settings = {
      ...brokerSettings(security),
      ...bed.site.adminSettings,
      "ssl.truststore.certificates": security.authority,
    };
    nodes.group.runtime = securedRuntime(new Map(Object.entries(settings)), "The standby's client settings");
    await untilServing(nodes.group, PATIENCE_MS);
    judge("The promoted moment", {
      takenAt,
      ...(await withAdmin(nodes.group, (admin) => readCommittedState(bed, admin))),
    });
    for (let count = 0; count < RANDOM_MOMENTS; count++)
      judge(
        "The restored moment",
        await this.restore(this.firstMs + this.random.below(Math.ceil(lastMs - this.firstMs))),
      );
    return RANDOM_MOMENTS;
  }

  private async untilCompleteAfter(timeMs: number): Promise<number> {
    let last = { takenAt: 0, incomplete: null };
    await this.bed.waitFor(async () => {
      last = JSON.parse((await this.run.lines(1)).at(-1) as string);
      return last.takenAt > timeMs && last.incomplete === null ? [] : ["a complete moment"];
    });
    return last.takenAt;
  }

  private async restore(timeMs: number): Promise<RestoredMoment> {
    const dataDir = `${this.place}-restored`;
    const outcome = await startMain([
      "backup",
      "restore",
      this.place,
      "--at",
      new Date(timeMs).toISOString(),
      "--data-dir",
      dataDir,
      "--json",
    ]).ended;
    requireSuccess("restore", outcome);
    const cluster = await Holdfast.start({ brokers: BROKER_IDS.length, dataDir });
    try {
      const admin = await Admin.connect(cluster.bootstrapServers);
      const state = await readCommittedState(this.bed, admin).finally(() => admin.close());
      return { takenAt: JSON.parse(outcome.stdout).takenAt, ...state };
    } finally {
      await cluster.stop();
      await rm(dataDir, { recursive: true });
    }
  }
}
