import { appendFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { spreadLeaders, untilInSync } from "../replicas.ts";
import { untilProgress } from "../round.ts";
import type { Testbed } from "../testbed.ts";
import { BROKER_DOWN, signsOf } from "../watch/signs.ts";
import { fillCompletely, useTinyDisk } from "./disks.ts";
import type { Fault } from "./fault.ts";
import { stopCleanly } from "./processes.ts";

// No committed config lets a record of the proof expire, so the checker reports any deletion as a loss.

const isSegment = (name: string): boolean => name.endsWith(".log");

/** Gives a stopped broker a retention that keeps almost nothing. Returns a function that restarts it without that. */
function misconfigure(bed: Testbed, id: number): () => Promise<void> {
  const broker = bed.broker(id);
  const original = readFileSync(broker.plan.configFile);
  appendFileSync(broker.plan.configFile, "log.retention.ms=1\nlog.retention.bytes=1\n");
  return async () => {
    await broker.kill();
    writeFileSync(broker.plan.configFile, original);
    await broker.start();
  };
}

const WRONG_RETENTION: Fault = {
  name: "wrong-retention",
  description: "a leader restarts with a retention of one millisecond and one byte",
  noticed: { during: signsOf("retention-differs") },
  reach: "victim",
  async inject(bed, victim) {
    await stopCleanly(bed, victim);
    const heal = misconfigure(bed, victim);
    await bed.broker(victim).start();
    await untilInSync(bed);
    await spreadLeaders(bed);
    await untilProgress(bed);
    return { effect: `let broker ${victim} lead with log.retention.ms=1 and log.retention.bytes=1`, out: [], heal };
  },
};

const FULL_DISK_START: Fault = {
  name: "full-disk-start",
  description: "a broker with the wrong retention starts on a full disk, and makes room",
  noticed: { during: BROKER_DOWN },
  reach: "victim",
  needs: ["holdfast", "mount"],
  losesData: true,
  excludes: ["full-disk"],
  prepare: useTinyDisk,
  async inject(bed, victim) {
    const broker = bed.broker(victim);
    const { dataDir, logFile } = broker.plan;
    const segments = (): string[] => readdirSync(join(dataDir, `${bed.load.topics[0]}-0`)).filter(isSegment);
    await bed.until("segments to be closed", () => segments().length > 2);
    await stopCleanly(bed, victim);
    const restart = misconfigure(bed, victim);
    const filler = join(dataDir, "filler");
    fillCompletely(filler);
    // The room may not be enough for the broker to run.
    bed.mayExit.add(victim);
    await broker.start();
    await bed.until(`broker ${victim} to make room`, () => readFileSync(logFile, "utf8").includes("A disk is full"));
    await broker.kill();
    bed.mayExit.delete(victim);
    rmSync(filler);
    if (!readFileSync(logFile, "utf8").includes("made-room")) throw new Error(`Broker ${victim} removed no records.`);
    return { effect: `let broker ${victim} remove segments from a full disk`, out: [victim], heal: restart };
  },
};

export const RETENTION_FAULTS: readonly Fault[] = [WRONG_RETENTION, FULL_DISK_START];
