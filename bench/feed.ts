import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { loadavg } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { Admin } from "../src/admin/admin.ts";
import { recordPorts } from "../src/admin/client/record-ports.ts";
import { pause } from "../src/admin/readiness.ts";
import { RecordSender } from "../src/admin/records/record-sender.ts";
import { createTopic } from "../src/admin/topics/topics.ts";
import { DEFAULT_OPTIONS, type LocalCluster } from "../src/cluster/local-cluster.ts";
import { untilInSync, withAdmin } from "../test/support/cluster.ts";
import { repositoryRoot } from "../test/support/repository.ts";
import { meanWithConfidence } from "../test/support/statistics.ts";
import { PARTITIONS } from "./instruments.ts";
import { noteTurnsOf } from "./longest-turns.ts";

const ROUNDS = 20;
const RECORD_BYTES = 1000;
/**
 * Number of records per batch. Kafka's producer sends about as many by default, so the cost per
 * batch is realistic.
 */
const BATCH_RECORDS = 16;
/**
 * Number of pairs of measurements per round. Other load on the machine usually lasts longer than
 * one measurement, so it affects both measurements of a pair.
 */
const PAIRS_PER_ROUND = 160;
const MEASUREMENT_BYTES = 1.5e6;
/**
 * Number of unmeasured warm-up pairs, during which the code is compiled and the buffers grow. Like
 * the measured pairs, they turn the subscriber checks on and off.
 */
const WARM_UP_PAIRS = 240;
/**
 * Number of ratios to discard at each extreme. In these pairs, other programs probably ran during
 * only one of the two measurements.
 */
const OUTLIERS = 40;
/**
 * Checks retention often, so that the test's data (three replicas of 10 GB) does not fill the disk.
 */
const PROPERTIES = { "log.retention.check.interval.ms": "2000" };
/** Minimum time between two signals, in ms, because the system merges identical pending signals. */
const SIGNAL_MS = 20;
/**
 * In-memory file system on Linux. The test writes 30 GB within minutes, so on a disk it would
 * measure the disk's speed.
 */
const MEMORY_FOLDER = "/dev/shm";

/**
 * Measures the cost of the brokers' event feed when it has no subscribers. The cost is the CPU time
 * per byte with the subscriber checks, relative to the time without them. Two processes of the same
 * program differ by more than this cost, because of compilation and memory layout. The test
 * therefore uses a single cluster, and toggles the checks with a signal. Short measurements with
 * and without the checks are paired, in varying order. A round's result is the mean of the middle
 * half of the pairs' ratios.
 */
export async function feedCost(): Promise<{ percent: number; halfInterval: number }> {
  const program = await programWithSwitch();
  const folder = existsSync(MEMORY_FOLDER) ? mkdtempSync(join(MEMORY_FOLDER, "holdfast-feed-")) : null;
  let cluster: LocalCluster | null = null;
  try {
    cluster = await program.start({
      ...DEFAULT_OPTIONS,
      anyPort: true,
      consolePort: null,
      properties: PROPERTIES,
      dataDir: folder === null ? null : join(folder, "data"),
    });
    const load = await Load.open(cluster);
    let isOff = false;
    const turn = async (off: boolean): Promise<number> => {
      if (off !== isOff) {
        for (const { pid } of load.cluster.brokers) process.kill(pid as number, "SIGUSR2");
        await pause(SIGNAL_MS);
        isOff = off;
      }
      return load.cpuNs();
    };
    /**
     * Runs two measurements, one with the subscriber checks and one without. Returns the logarithm
     * of the ratio of their CPU times.
     */
    const pair = async (isOffFirst: boolean): Promise<number> => {
      const first = await turn(isOffFirst);
      const second = await turn(!isOffFirst);
      return Math.log(isOffFirst ? second / first : first / second);
    };
    for (let i = 0; i < WARM_UP_PAIRS; i++) await pair(i % 2 === 0);
    const changes: number[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      const ratios: number[] = [];
      for (let i = 0; i < PAIRS_PER_ROUND; i++) ratios.push(await pair(i % 2 === 0));
      const middle = ratios.sort((a, b) => a - b).slice(OUTLIERS, -OUTLIERS);
      changes.push(Math.expm1(middle.reduce((sum, each) => sum + each, 0) / middle.length) * 100);
      process.stderr.write(
        `  ${round + 1} of ${ROUNDS}: ${changes[round].toFixed(2)} %, load average ${loadavg()[0].toFixed(1)}\n`,
      );
    }
    load.close();
    await noteTurnsOf(cluster);
    const { mean, half } = meanWithConfidence(changes);
    return { percent: mean, halfInterval: half };
  } finally {
    await cluster?.stopNow();
    if (folder !== null) rmSync(folder, { recursive: true, force: true });
    program.remove();
  }
}

/** A workload that sends the same requests in each measurement. */
class Load {
  readonly cluster: LocalCluster;
  private readonly senders: readonly RecordSender[];
  private readonly end: () => void;

  private constructor(cluster: LocalCluster, senders: readonly RecordSender[], end: () => void) {
    this.cluster = cluster;
    this.senders = senders;
    this.end = end;
  }

  static async open(cluster: LocalCluster): Promise<Load> {
    const name = "load";
    const spec = { name, partitions: PARTITIONS, replicationFactor: 3 };
    const configs = { "retention.bytes": "20000000", "segment.bytes": "10000000" };
    await withAdmin(cluster, (admin) => createTopic(admin, spec, configs, false));
    await untilInSync(cluster, name);
    const admin = await Admin.connect(cluster.bootstrapServers, "holdfast-bench");
    const ports = await recordPorts();
    const senders: RecordSender[] = [];
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const sender = new RecordSender(admin, name, ports, 0);
      await sender.open();
      senders.push(sender);
    }
    return new Load(cluster, senders, () => admin.close());
  }

  /** Runs one measurement. Returns the CPU time that all brokers used for it, in ns. */
  async cpuNs(): Promise<number> {
    const record = { key: null, value: new Uint8Array(RECORD_BYTES) };
    const batch = new Array<typeof record>(BATCH_RECORDS).fill(record);
    const batches = Math.ceil(MEASUREMENT_BYTES / PARTITIONS / BATCH_RECORDS / RECORD_BYTES);
    const before = cpuNs(this.cluster);
    await Promise.all(
      this.senders.map(async (sender, partition) => {
        for (let sent = 0; sent < batches; sent++) await sender.sendTo(partition, batch);
      }),
    );
    return cpuNs(this.cluster) - before;
  }

  close(): void {
    this.end();
  }
}

/** Returns the CPU time of all threads of all brokers, in ns, as the scheduler counts it. */
function cpuNs(cluster: LocalCluster): number {
  let sum = 0;
  for (const broker of cluster.brokers) {
    const tasks = `/proc/${broker.pid}/task`;
    for (const task of readdirSync(tasks))
      sum += Number(readFileSync(`${tasks}/${task}/schedstat`, "utf8").split(" ")[0]);
  }
  return sum;
}

/**
 * Copies the build and patches the broker program so that SIGUSR2 toggles the subscriber checks.
 */
async function programWithSwitch(): Promise<{ start: typeof LocalCluster.start; remove(): void }> {
  const copy = join(repositoryRoot(), "dist", "with-switch");
  rmSync(copy, { recursive: true, force: true });
  // The sources find the program next to them.
  for (const each of ["src", "dist/program", "dist/libraries"])
    cpSync(join(repositoryRoot(), each), join(copy, each), { recursive: true });
  let checks = 0;
  const program = join(copy, "dist", "program");
  for (const name of readdirSync(program, { encoding: "utf8", recursive: true })) {
    if (!name.endsWith(".cjs")) continue;
    const file = join(program, name);
    const text = readFileSync(file, "utf8").replace(/\b[\w.]*events\.active\b/g, (test) => {
      checks++;
      return `(feedSwitch.isOff ? false : ${test})`;
    });
    const toggle = name === "main.cjs" ? 'process.on("SIGUSR2", () => { feedSwitch.isOff = !feedSwitch.isOff; });' : "";
    writeFileSync(file, `const feedSwitch = (globalThis.feedSwitch ??= { isOff: false });${toggle}\n${text}`);
  }
  if (checks < 10) throw new Error(`found only ${checks} checks for a subscriber in the program; build it first`);
  const { LocalCluster: PatchedCluster } = (await import(
    pathToFileURL(join(copy, "src/cluster/local-cluster.ts")).href
  )) as typeof import("../src/cluster/local-cluster.ts");
  return {
    start: (options, observer) => PatchedCluster.start(options, observer),
    remove: () => rmSync(copy, { recursive: true, force: true }),
  };
}
