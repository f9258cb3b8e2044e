import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { isInSync } from "../../src/admin/every-broker.ts";
import { pause } from "../../src/admin/readiness.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { until, untilServing, withAdmin } from "../../test/support/cluster.ts";
import { holdfast, type NodeGroup } from "../../test/support/node-group.ts";
import { residentMegabytes } from "../../test/support/resident-memory.ts";
import { StateClient, TIMEOUT_MS, TOPIC } from "../../test/support/state/fillers.ts";
import { ABORTS, JOBS } from "../../test/support/state/history.ts";
import { makeNodes, type SmallNodes } from "../../test/support/state/small-nodes.ts";
import { WITH_PROBE } from "./probe-client.ts";

/** The heap that Node 26 chooses in a container of 1 GiB. */
const CONTAINER_HEAP = ["--max-heap-size=536", "--max-semi-space-size=8"];
const CONFIGS = { "holdfast.memory.limit.bytes": String(2 ** 30), "min.insync.replicas": "2" };
const RECOVERY_MS = 600_000;
const POLL_MS = 500;

/** Three brokers with a limit of 1 GiB, and a record of their peak memory. */
export class AgedCluster {
  readonly group: NodeGroup;
  readonly metricsOf: SmallNodes["metricsOf"];
  private peakMib = 0;
  /** The fencings that the benchmark has caused by killing all brokers. */
  private caused: string[] = [];

  private constructor({ group, metricsOf }: SmallNodes) {
    this.group = group;
    this.metricsOf = metricsOf;
  }

  static async make(): Promise<AgedCluster> {
    return new AgedCluster(await makeNodes(3, [...CONTAINER_HEAP, WITH_PROBE], CONFIGS));
  }

  use<R>(work: (client: StateClient) => Promise<R>): Promise<R> {
    return withAdmin(this.group, async (admin) => work(await StateClient.open(admin, [TOPIC, JOBS, ABORTS])));
  }

  /** Runs a command, and returns its output. */
  async run(...words: string[]): Promise<string> {
    const { code, stdout, stderr } = await holdfast([...words, "--bootstrap-server", this.group.bootstrapServers]);
    assert.equal(code, 0, `${words.join(" ")}: ${stdout.slice(-2000)}${stderr.slice(-2000)}`);
    return stdout;
  }

  /** Starts the stopped brokers, and waits until all replicas are in sync. */
  async start(): Promise<void> {
    await Promise.all(this.group.nodes.filter(({ isUp }) => !isUp).map((node) => node.start()));
    await untilServing(this.group, RECOVERY_MS);
    await withAdmin(this.group, (admin) =>
      until("all replicas are in sync", RECOVERY_MS, async () => {
        await pause(POLL_MS);
        this.peak();
        return (await admin.metadata(null)).topics.every(isInSync);
      }),
    );
  }

  async balance(): Promise<void> {
    await withAdmin(this.group, async (admin) =>
      (await admin.any()).call(Apis.ElectLeaders, { topicPartitions: null }, TIMEOUT_MS),
    );
    await pause(4 * POLL_MS);
  }

  async restart(id: number, losesDisk = false): Promise<void> {
    const node = this.group.node(id);
    this.peak();
    await node.stop();
    if (losesDisk) {
      await rm(node.plan.dataDir, { recursive: true });
      await this.group.format(id);
    }
    await this.start();
  }

  async whileKilled(work: () => Promise<void>): Promise<void> {
    const before = await this.fencings();
    await Promise.all(this.group.nodes.map((node) => node.kill()));
    await work();
    await this.start();
    this.caused = (await this.fencings()).filter((line) => !before.includes(line));
  }

  /** Returns the highest resident memory of any broker so far, in MiB. Throws if one has exited. */
  peak(): number {
    for (const { pid, isUp, plan } of this.group.nodes) {
      assert.ok(isUp, `broker ${plan.id} has exited`);
      this.peakMib = Math.max(this.peakMib, residentMegabytes(pid as number, "VmHWM"));
    }
    return this.peakMib;
  }

  /** Returns the logged fencings of brokers that were running. */
  async fencings(): Promise<string[]> {
    const logs = await Promise.all(this.group.nodes.map(({ plan }) => this.group.logOf(plan.id)));
    const lines = logs
      .join("\n")
      .split("\n")
      .filter((line) => line.includes("Fencing a broker."));
    return lines.filter(
      (line) => !/shutting down|process is dead|has restarted/.test(line) && !this.caused.includes(line),
    );
  }
}
