import { appendFileSync, mkdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Admin } from "../../src/admin/admin.ts";
import { planDirectoryMoves, startDirectoryMoves } from "../../src/admin/directory-moves.ts";
import { EARLIEST_LOCAL, offsetsAt } from "../../src/admin/records/partition-offsets.ts";
import { Failure } from "../../src/runtime/failure.ts";
import { EAGER_TIERS } from "../../test/support/tiered-storage.ts";
import { acknowledgedSends } from "../clients/progress.ts";
import { describePartitions } from "../replicas.ts";
import { BROKER_IDS, type Testbed } from "../testbed.ts";
import { signsOf } from "../watch/signs.ts";
import type { Fault } from "./fault.ts";

/** Number of records that must be acknowledged while the store is away for the first time. */
const RECORDS_WITHOUT_STORE = 100;
const STORE_FLAP_MS = 1_500;
const MOVE_PAUSE_MS = 300;
/** Faults that damage a segment at a known path, and the one whose first build lacks these features. */
const NEED_PLAIN_LOGS = ["bit-rot", "torn-tail", "lost-segment", "rolling-upgrade"];

const STORE_DOWN = signsOf("store-failing");

function configure(bed: Testbed, propertiesOf: (dataDir: string) => Record<string, string>): void {
  for (const { plan } of BROKER_IDS.map((id) => bed.broker(id))) {
    const lines = Object.entries(propertiesOf(plan.dataDir)).map(([name, value]) => `${name}=${value}\n`);
    appendFileSync(plan.configFile, lines.join(""));
  }
}

function storeOf(bed: Testbed): string {
  return join(bed.cluster.plan.directory, "remote");
}

const FLAKY_STORE: Fault = {
  name: "flaky-store",
  description: "closed segments are only in a remote store, which comes and goes",
  noticed: { during: STORE_DOWN },
  reach: "none",
  needs: ["holdfast"],
  excludes: [...NEED_PLAIN_LOGS, "full-disk-start"],
  topicConfigs: { "remote.storage.enable": "true", "local.retention.bytes": "1" },
  prepare(bed) {
    mkdirSync(storeOf(bed));
    configure(bed, () => ({ ...EAGER_TIERS, "rsm.config.dir": storeOf(bed) }));
  },
  async inject(bed) {
    await bed.query("old records to leave the disks", async (admin) => {
      const starts = await offsetsAt(admin, await describePartitions(admin, bed.load.topics), EARLIEST_LOCAL);
      return [...starts.values()].every((start) => start > 0);
    });
    const store = storeOf(bed);
    let isAway = false;
    const toggle = (): void => {
      isAway = !isAway;
      if (isAway) renameSync(store, `${store}-away`);
      else renameSync(`${store}-away`, store);
    };
    toggle();
    const { events } = bed.load;
    const before = events.length;
    await bed.until(
      "records to be acknowledged without the store",
      () => acknowledgedSends(events.slice(before)).length >= RECORDS_WITHOUT_STORE,
    );
    // An alert rightly ignores outages as short as the following ones.
    await bed.operator?.untilNoticed(STORE_DOWN, BROKER_IDS);
    const timer = setInterval(toggle, STORE_FLAP_MS);
    const heal = (): void => {
      clearInterval(timer);
      if (isAway) toggle();
    };
    return {
      effect: `took the remote store away, and then every ${(2 * STORE_FLAP_MS) / 1000} s`,
      out: [],
      culprits: BROKER_IDS,
      heal,
    };
  },
};

/** Asks a broker to move all of the clients' replicas to `path`. Returns whether they are there already. */
async function moveReplicas(bed: Testbed, admin: Admin, broker: number, path: string): Promise<boolean> {
  let isDone = true;
  for (const topic of bed.load.topics) {
    const moves = await planDirectoryMoves(admin, topic, null, { broker, path });
    await startDirectoryMoves(admin, moves);
    isDone &&= moves.length === 0;
  }
  return isDone;
}

const DIRECTORY_MOVES: Fault = {
  name: "directory-moves",
  description: "all replicas keep moving between two log directories",
  noticed: { healthyBecause: "moves are planned work" },
  reach: "none",
  needs: ["holdfast"],
  excludes: [...NEED_PLAIN_LOGS, "lost-disk", "full-disk", "full-disk-start", "empty-leader"],
  prepare: (bed) => configure(bed, (dataDir) => ({ "log.dirs": `${dataDir},${dataDir}-second` })),
  async inject(bed) {
    const arrivals = new Map(BROKER_IDS.map((id) => [id, 0]));
    let isHealed = false;
    const keepMoving = async (id: number): Promise<void> => {
      const admin = await bed.connectAdmin("proof", 1_000);
      const { dataDir } = bed.broker(id).plan;
      for (let count = 0; !isHealed; await pause(MOVE_PAUSE_MS)) {
        try {
          if (await moveReplicas(bed, admin, id, count % 2 === 0 ? `${dataDir}-second` : dataDir))
            arrivals.set(id, ++count);
        } catch (error) {
          // The other fault of a pair may have taken the broker or its replicas away.
          if (!(error instanceof Failure)) throw error;
        }
      }
      admin.close();
    };
    const moving = Promise.all(BROKER_IDS.map(keepMoving)).catch((error) => bed.problems.push(String(error)));
    const heal = (): Promise<unknown> => {
      isHealed = true;
      return moving;
    };
    bed.cleanUps.push(heal);
    await bed.until("all replicas to move there and back", () => [...arrivals.values()].every((count) => count >= 2));
    return { effect: "moved all replicas to another log directory and back, and kept doing that", out: [], heal };
  },
};

export const STORAGE_FAULTS: readonly Fault[] = [FLAKY_STORE, DIRECTORY_MOVES];
