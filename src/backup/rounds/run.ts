import { DeniedFailure } from "../../admin/access/rights.ts";
import type { Admin } from "../../admin/admin.ts";
import { reportBackup } from "../../admin/backup/backup-report.ts";
import type { CutSource } from "../../admin/backup/cut.ts";
import { lacks } from "../../admin/backup/manifest.ts";
import { formatBytes } from "../../core/base/text.ts";
import { Failure } from "../../runtime/failure.ts";
import { createBackup, repairText } from "../create.ts";
import { type Damage, Repository } from "../repository.ts";
import { RepositoryWriter, requireOwner } from "../repository-writer.ts";
import { requireRestorable } from "../restored-records.ts";
import { Room } from "../room.ts";
import type { Service } from "../service.ts";
import { type BackupStore, PlaceFull, PlaceGone, PlaceRefuses, STAMP } from "../store.ts";
import { Audit } from "./audit.ts";
import type { NewBase } from "./rebase.ts";
import { momentText, type Round, roundNumberOf } from "./round.ts";
import { BackupEnded, RoundWriter } from "./round-writer.ts";
import { Timeline } from "./timeline.ts";

const RETRY_MS = 1000;
/** Shortest time between two bases that replace missing objects, in ms. */
const REPLACEMENT_MS = 60_000;
const FIRST_BASE_RETRY_MS = 5000;
/** Time for which a round waits for a partition's new leader before it is written as incomplete, in ms. */
export const ROUND_PATIENCE_MS = 10_000;

export interface RunOptions {
  /** The client of the rounds, which `source` uses too. */
  readonly admin: Admin;
  /** The client of the bases. It is another one, so that no cut waits behind their fetches. */
  readonly baseAdmin: Admin;
  readonly source: CutSource;
  readonly store: BackupStore;
  readonly service: Service;
  readonly intervalMs: number;
  readonly baseIntervalMs: number;
  /** Infinite to remove nothing. */
  readonly keepMs: number;
  onRound?(round: Round): void;
  /** Called with the size of each piece of a base, and each part of a round. */
  onProgress?(bytes: number): void;
}

/** Backs up until the service is stopped, and returns the last round. Once it has started, it outlasts any outage. */
export async function runBackup(options: RunOptions): Promise<Round> {
  const { store, source, service } = options;
  const { clusterId, image, takenAt } = await source.take();
  requireRestorable(image);
  if ((await store.get(STAMP)) === null) await RepositoryWriter.locked(store, clusterId, async () => undefined);
  const repository = await Repository.open(store);
  requireOwner(repository, clusterId);
  const room = new Room(options, clusterId);
  const persist = async <R>(operation: () => Promise<R>): Promise<R> => {
    for (let isGone = false; ; await service.pause(RETRY_MS)) {
      try {
        return await operation();
      } catch (error) {
        if (error instanceof PlaceGone && !isGone) isGone = await report(options, null);
        const isFinal = error instanceof BackupEnded || error instanceof PlaceRefuses;
        if (!(error instanceof Failure) || isFinal || service.isStopping) throw error;
        service.warn("round", error);
        if (error instanceof PlaceFull) await room.free();
      }
    }
  };
  const writer = await RoundWriter.resume({ ...options, persist, warn: service.say }, await Timeline.read(repository));
  await room.reserve();
  return new Run(options, writer, room, takenAt).run();
}

/** Tells the cluster the time of the place's newest moment. Returns false if it could not. */
async function report(options: RunOptions, takenAt: number | null): Promise<boolean> {
  const { service, source, baseAdmin, store, intervalMs } = options;
  const own = { location: store.location, takenAt, intervalMs };
  const warning = source.isForeign ? null : await reportBackup(baseAdmin, own);
  if (warning !== null) service.warn("report", warning);
  return warning === null;
}

class Run {
  private readonly options: RunOptions;
  private readonly writer: RoundWriter;
  private readonly room: Room;
  private readonly audit: Audit;
  /** The base or removal, and the audit with its report, that are running next to the rounds. */
  private readonly jobs = new Map<"base" | "report", Promise<void>>();
  /** The errors of jobs that end the run. */
  private readonly fatal: unknown[] = [];
  private fresh: NewBase | null = null;
  private baseDueMs: number;
  private baseRetryMs = FIRST_BASE_RETRY_MS;
  private replacedMs = Number.NEGATIVE_INFINITY;

  constructor(options: RunOptions, writer: RoundWriter, room: Room, nowMs: number) {
    const { service, intervalMs, baseIntervalMs } = options;
    this.options = options;
    this.writer = writer;
    this.room = room;
    const onMissing = this.replaceMissing.bind(this);
    this.audit = new Audit(
      { service, intervalMs, report: report.bind(null, options), onMissing },
      writer.rounds,
      writer.known,
    );
    const ageMs = writer.base === null ? baseIntervalMs : Math.abs(nowMs - writer.base.takenAt);
    this.baseDueMs = service.monotonicMs() + baseIntervalMs - ageMs;
  }

  async run(): Promise<Round> {
    try {
      await this.makeFirstBase();
      const last = await this.writeRounds();
      await this.jobs.get("report");
      await this.audit.checkLast(last);
      return last;
    } finally {
      this.options.service.stop();
      await Promise.all(this.jobs.values());
    }
  }

  private async makeFirstBase(): Promise<void> {
    const { service } = this.options;
    const hasLostRounds = this.writer.base === null && this.writer.next > 1;
    if (hasLostRounds) await this.start("report", () => this.audit.reportWhatIsLeft(this.writer.obstacles));
    while (this.writer.base === null) {
      await service.pause(this.baseDueMs - service.monotonicMs());
      if (service.isStopping) throw new Failure("The backup was stopped before its full backup was complete.");
      await this.start("base", () => this.makeBase());
      if (this.fatal.length > 0) throw this.fatal[0];
      await this.adopt(this.fresh);
    }
  }

  private async writeRounds(): Promise<Round> {
    const { writer } = this;
    const { service, intervalMs } = this.options;
    for (let isRemovalDue = true; ;) {
      // A base is adopted only after a round that began later, and so has all its offsets.
      const [startMs, isLast, fresh] = [service.monotonicMs(), service.isStopping, this.fresh];
      const round = await writer.write(isLast);
      if (round !== null) await this.onRound(round, isLast);
      if (this.fatal.length > 0) throw this.fatal[0];
      if (round !== null && isLast) return round;
      if (!this.jobs.has("base") && this.fresh === null) {
        if (isRemovalDue) void this.start("base", () => this.tidy());
        else if (writer.hasDiverged || service.monotonicMs() >= this.baseDueMs)
          void this.start("base", () => this.makeBase());
        isRemovalDue = false;
      }
      await this.adopt(fresh);
      isRemovalDue ||= fresh !== null;
      await service.pause(startMs + intervalMs - service.monotonicMs());
    }
  }

  private async adopt(fresh: NewBase | null): Promise<void> {
    if (fresh === null) return;
    await this.writer.adopt(fresh);
    this.fresh = null;
  }

  private async onRound(round: Round, isLast: boolean): Promise<void> {
    const { service, onRound } = this.options;
    onRound?.(round);
    if (round.flaw !== null) service.warn("round", `The new restore points are incomplete, because ${round.flaw}.`);
    else service.resolve("round", `The restore points are complete from ${momentText(round.takenAt)} on.`);
    const isDue = this.audit.isDue(round) && !this.jobs.has("report");
    if (isDue || isLast) await this.audit.recordProgress(round.chain);
    if (isDue) void this.start("report", () => this.audit.check(round));
  }

  private replaceMissing(missing: readonly Damage[]): void {
    const { writer } = this;
    for (const { object } of missing) writer.lostRound = Math.max(writer.lostRound, roundNumberOf(object) || 0);
    this.replacedMs = Math.max(this.options.service.monotonicMs(), this.replacedMs + REPLACEMENT_MS);
    this.baseDueMs = Math.min(this.baseDueMs, this.replacedMs);
  }

  private start(kind: "base" | "report", work: () => Promise<void>): Promise<void> {
    const { service } = this.options;
    const job = work()
      .catch((error: unknown) => {
        const isMisconfigured = error instanceof DeniedFailure && this.writer.base === null;
        if (!(error instanceof Failure) || isMisconfigured || error instanceof PlaceRefuses) this.fatal.push(error);
        else if (!service.isStopping) service.warn(kind, error);
      })
      .finally(() => this.jobs.delete(kind));
    this.jobs.set(kind, job);
    return job;
  }

  private async makeBase(): Promise<void> {
    const { service, baseAdmin, store, source, baseIntervalMs, keepMs } = this.options;
    const fromRound = this.writer.next;
    if (this.writer.hasDiverged)
      service.say("The cluster has lost or replaced records. The restore points that have them are kept.");
    this.writer.hasDiverged = false;
    const onProgress = (bytes: number): void => {
      if (service.isStopping) throw new Failure("The full backup was stopped.");
      this.options.onProgress?.(bytes);
    };
    let pauseMs = Math.min(this.baseRetryMs, baseIntervalMs);
    try {
      this.baseRetryMs = 2 * pauseMs;
      const options = { source, isBase: true, keepMs, onProgress };
      const { manifest, cut, copiedBytes, damaged } = await createBackup(baseAdmin, store, options);
      if (damaged.length > 0) service.say(repairText(damaged));
      if (lacks(manifest, "unreadable"))
        throw new Failure(
          `No increments can build on backup ${manifest.id}, because remote records could not be read.`,
        );
      service.say(`Created full backup ${manifest.id}. Copied ${formatBytes(copiedBytes)} of records.`);
      [this.fresh, this.baseRetryMs, pauseMs] = [{ manifest, cut, fromRound }, FIRST_BASE_RETRY_MS, baseIntervalMs];
    } catch (error) {
      if (error instanceof PlaceFull) await this.room.free();
      throw error;
    } finally {
      this.baseDueMs = service.monotonicMs() + pauseMs;
    }
  }

  private async tidy(): Promise<void> {
    const { cut } = this.writer;
    if (cut !== null) await this.room.removeExpired(cut);
    if (!this.options.service.isStopping) await this.audit.checkEarlier();
  }
}
