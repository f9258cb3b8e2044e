import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { rm } from "node:fs/promises";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { setTimeout as pause } from "node:timers/promises";
import type { Admin } from "../../src/admin/admin.ts";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { LATEST, offsetsAt } from "../../src/admin/records/partition-offsets.ts";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { PART_BYTES } from "../../src/backup/rounds/parts.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { buildBatch } from "../../src/core/protocol/records/builder.ts";
import { makeTopic, until, untilServing, withAdmin } from "../../test/support/cluster.ts";
import { type Running, startMain } from "../../test/support/main-process.ts";
import type { NodeGroup } from "../../test/support/node-group.ts";
import { residentMegabytes } from "../../test/support/resident-memory.ts";
import { BUCKET, startS3Server } from "../../test/support/s3-server.ts";
import { killRunning, newSite, StandbyNodes } from "../../test/support/standby-nodes.ts";
import { quantile } from "../../test/support/statistics.ts";
import { yieldCores } from "../instruments.ts";
import { distantStore } from "./distant-store.ts";

const PARTITIONS = 1000;
/** Each partition gets one record a second, in one of these slices. */
const SLICES = 10;
const RECORD_BYTES = 5000;
const BULK = { partitions: 12, recordBytes: 500_000 };
const PHASE_MS = 60_000;
const COMMITTERS = 4;
const PLACE = `s3://${BUCKET}/site`;
const PATIENCE_MS = 600_000;

export type StandbyFigure =
  | "megabytesPerSecond"
  | "lostSeconds"
  | "worstLostSeconds"
  | "requests"
  | "runMb"
  | "followMb"
  | "commitMs"
  | "addedCommitMs"
  | "promotionSeconds";

/** Loses a site of three nodes under load. `bulkBytes` of older records have one replica, and all others three. */
export async function siteLoss(bulkBytes: number): Promise<Record<StandbyFigure, number>> {
  const cleanUps: (() => unknown)[] = [];
  const beganMs = Date.now();
  const report = (step: string): void =>
    void process.stderr.write(`  ${Math.round((Date.now() - beganMs) / 1000)} s: ${step}\n`);
  try {
    const server = await startS3Server();
    cleanUps.push(server.stop);
    yieldCores(server.pid);
    const [writing, reading] = await Promise.all([1, 2].map(() => distantStore(server.endpoint)));
    const main = await newSite();
    cleanUps.push(writing.close, reading.close, () => main.end());
    for (const { plan } of main.nodes) await main.format(plan.id);
    await main.start();
    await untilServing(main, PATIENCE_MS);
    for (const spec of [`busy:${PARTITIONS}:3`, `bulk:${BULK.partitions}:1`, "paid:1:3"]) await makeTopic(main, spec);
    await withAdmin(main, async (admin) => {
      const write = await writerTo(admin, "bulk", BULK.recordBytes);
      for (let bytes = 0; bytes < bulkBytes;) bytes += BULK.recordBytes * (await write(() => true));
    });
    report("old records written");
    const load = new Load(main);
    cleanUps.push(() => load.stop());
    await commitTime(main, PHASE_MS / 4);
    const commitMs = await commitTime(main, PHASE_MS);

    const run = startMain(
      [
        "backup",
        "run",
        PLACE,
        "--every",
        "5s",
        "--keep-for",
        "2d",
        "--json",
        "--bootstrap-server",
        main.bootstrapServers,
      ],
      writing.variables,
    );
    cleanUps.push(() => run.child.kill("SIGKILL"));
    yieldCores(run.child.pid as number);
    const rounds = momentsOf(run);
    await whileRunning([run], "the rounds have caught up", () => rounds.length > 3);
    const [firstRound, startMs] = [rounds.length, Date.now()];
    report("base taken");
    await writing.takeCounts();
    const addedCommitMs = (await commitTime(main, PHASE_MS)) - commitMs;
    const steady = rounds.slice(firstRound - 1);
    report(`commits take ${commitMs.toFixed(0)} ms, and ${(commitMs + addedCommitMs).toFixed(0)} ms with rounds`);
    const sent = await writing.takeCounts();
    const requests = sent.requests / Math.max(steady.length - 1, sent.bytes / PART_BYTES);
    const megabytesPerSecond =
      ((load.countBefore(Date.now()) - load.countBefore(startMs)) * RECORD_BYTES) / 1000 / (Date.now() - startMs);

    const standby = new StandbyNodes(await newSite(), PLACE, reading.variables);
    cleanUps.push(() => standby.end());
    const followers = [...standby.followers.values()];
    const followed = followers.map(momentsOf);
    await whileRunning(followers, "the standby has caught up", () =>
      followed.every((own) => own.length > 3 && own[own.length - 1].takenAt >= rounds[rounds.length - 2].takenAt),
    );
    report("standby caught up");
    await pause(Math.random() * 5000);
    const [runMb, ...followMbs] = [run, ...followers].map(({ child }) =>
      residentMegabytes(child.pid as number, "VmHWM"),
    );
    const lostAt = Date.now();
    await Promise.all([load.stop(), killRunning(run), ...main.nodes.map((node) => node.kill())]);
    for (const { plan } of main.nodes) await rm(plan.dataDir, { recursive: true });

    const promotedAt = Date.now();
    const takenAt = await standby.promote();
    report(`promoted and started in ${Date.now() - promotedAt} ms`);
    await until("a write is acknowledged", PATIENCE_MS, () =>
      withAdmin(standby.group, async (admin) => (await (await writerTo(admin, "paid", 1))(() => true)) === 1),
    );
    const promotionSeconds = (Date.now() - promotedAt) / 1000;
    const partitions = Array.from({ length: PARTITIONS }, (_, partition) => ({ topic: "busy", partition }));
    const ends = await withAdmin(standby.group, (admin) => offsetsAt(admin, partitions, LATEST));
    assert.ok(
      [...ends.values()].reduce((sum, end) => sum + end) >= load.countBefore(takenAt),
      "the moment lacks records",
    );
    const worstLostSeconds = Math.max(...steady.slice(1).map(({ seenAt }, at) => seenAt - steady[at].takenAt)) / 1000;
    const [lostSeconds, followMb] = [(lostAt - takenAt) / 1000, Math.max(...followMbs)];
    return {
      megabytesPerSecond,
      lostSeconds,
      worstLostSeconds,
      requests,
      runMb,
      followMb,
      commitMs,
      addedCommitMs,
      promotionSeconds,
    };
  } finally {
    for (const cleanUp of cleanUps.reverse()) await cleanUp();
  }
}

/** Waits for a condition. Throws if one of the commands exits first. */
async function whileRunning(commands: readonly Running[], what: string, holds: () => boolean): Promise<void> {
  const exited = (): Running | undefined => commands.find(({ child }) => child.exitCode !== null);
  await until(what, PATIENCE_MS, async () => exited() !== undefined || holds());
  const outcome = await exited()?.ended;
  if (outcome !== undefined) throw new Error(`a command exited before ${what}: ${outcome.stderr}`);
}

/** Returns a growing list of the moments that `run` or `follow` prints. */
function momentsOf({ child }: Running): { takenAt: number; seenAt: number }[] {
  const moments: { takenAt: number; seenAt: number }[] = [];
  createInterface(child.stdout as Readable).on("line", (line) =>
    moments.push({ ...JSON.parse(line), seenAt: Date.now() }),
  );
  return moments;
}

/** Returns a function that writes a record to some partitions, and returns how many were acknowledged. */
async function writerTo(
  admin: Admin,
  name: string,
  bytes: number,
): Promise<(includes: (partition: number) => boolean) => Promise<number>> {
  const ports = await recordPorts();
  let [{ topicId, partitions }] = (await admin.metadata([name])).topics;
  const batches = partitions.map(() =>
    buildBatch({ timestamp: Date.now() }, [{ key: null, value: randomBytes(bytes) }], ports),
  );
  return async (includes) => {
    const chosen = partitions.filter(({ partitionIndex }) => includes(partitionIndex));
    const sends = [...Map.groupBy(chosen, ({ leaderId }) => leaderId)].map(async ([leader, own]) => {
      if (leader < 0) return [];
      const partitionData = own.map(({ partitionIndex: index }) => ({ index, records: batches[index] }));
      const { responses } = await (await admin.broker(leader)).call(Apis.Produce, {
        acks: -1,
        timeoutMs: 20_000,
        topicData: [{ topicId, partitionData }],
      });
      return responses[0].partitionResponses.filter(({ errorCode }) => errorCode === 0);
    });
    const { length } = (await Promise.all(sends)).flat();
    if (length < chosen.length) [{ topicId, partitions }] = (await admin.metadata([name])).topics;
    return length;
  };
}

class Load {
  private readonly acknowledged: { atMs: number; count: number }[] = [];
  private readonly ended: Promise<unknown>;
  private isStopped = false;

  constructor(cluster: NodeGroup) {
    const ended = withAdmin(cluster, async (admin) => {
      const write = await writerTo(admin, "busy", RECORD_BYTES);
      const slices = Array.from({ length: SLICES }, async (_, slice) => {
        for (
          let dueMs = Date.now() + (slice * 1000) / SLICES;
          !this.isStopped;
          dueMs = Math.max(dueMs + 1000, Date.now())
        ) {
          await pause(Math.max(0, dueMs - Date.now()));
          const count = await write((partition) => partition % SLICES === slice);
          this.acknowledged.push({ atMs: Date.now(), count });
        }
      });
      await Promise.all(slices);
    });
    // The site is lost under load, which fails the last requests.
    this.ended = ended.catch((error: unknown) => (this.isStopped ? undefined : Promise.reject(error)));
  }

  countBefore(timeMs: number): number {
    return this.acknowledged.reduce((sum, { atMs, count }) => sum + (atMs < timeMs ? count : 0), 0);
  }

  stop(): Promise<unknown> {
    this.isStopped = true;
    return this.ended;
  }
}

/** Returns the 99th percentile of the time that commits take, in ms. They begin at random times. */
async function commitTime(cluster: NodeGroup, forMs: number): Promise<number> {
  const times: number[] = [];
  const endMs = Date.now() + forMs;
  const commit = async (admin: Admin, id: string): Promise<void> => {
    while (Date.now() < endMs) {
      const transaction = new ProducerTransaction(admin, id);
      const sender = new RecordSender(admin, "paid", await recordPorts(), 0, { transaction });
      await sender.open();
      await sender.send([{ key: null, value: Buffer.from(id) }]);
      await pause(Math.random() * 200);
      const begin = performance.now();
      await transaction.end(true);
      times.push(performance.now() - begin);
    }
  };
  await Promise.all(
    Array.from({ length: COMMITTERS }, (_, at) => withAdmin(cluster, (admin) => commit(admin, `payer-${at}`))),
  );
  return quantile(times, 0.99);
}
