import { createHash } from "node:crypto";
import { existsSync, readlinkSync, statSync } from "node:fs";
import { readdir, rm, writeFile } from "node:fs/promises";
import { hostname } from "node:os";
import { join, resolve } from "node:path";
import { asFailure } from "../cluster/system-failure.js";
import { isOutOfSpace } from "../core/base/system-error.js";
import type { DiskLock } from "../core/ports/index.js";
import { lockDirectory } from "../runtime/disk/directory-lock.js";
import { makeDirectoriesDurably } from "../runtime/disk/durable-files.js";
import { Failure, messageOf } from "../runtime/failure.js";
import { DirectoryObjects } from "../runtime/objects/directory-objects.js";
import { clearInterval, setInterval } from "../runtime/time/real-time.js";
import { ObjectBackups } from "./object-backups.js";
import { FULL_ADVICE, fits, LEASE_MS, LEASE_PREFIX, PlaceFull, STAMP } from "./store.js";

const NETWORK_NAMESPACE = "/proc/self/ns/net";

/** Keeps backups in a directory. Only the owner can read them, because they hold records and credentials. */
export class DirectoryStore extends ObjectBackups<DirectoryObjects> {
  private hasSeenStamp = false;

  constructor(path: string) {
    // Instead of each write, a rotation verifies the objects that replace those which it removes.
    super(new DirectoryObjects(resolve(path), { verifiesWrites: false, mayBeShared: false }));
  }

  lock(): Promise<() => Promise<void>> {
    const path = this.location;
    return this.at("", async () => {
      await makeDirectoriesDurably(path, 0o700);
      const names = await readdir(path);
      const foreign = names.find((name) => !name.startsWith(".") && name !== "lost+found" && name !== `${STAMP}.tmp`);
      if (foreign !== undefined && !names.includes(STAMP)) {
        throw new Failure(
          `${path} is not a backup directory: it contains ${foreign}, but no ${STAMP}.`,
          "Choose an empty or new directory.",
        );
      }
      try {
        return await this.lease(lockDirectory(path));
      } catch (error) {
        throw (error as { code?: string }).code === "ELOCKED" ? this.busyFailure("Wait until it has ended.") : error;
      }
    });
  }

  /** Excludes writers on other machines and in other containers, which do not see `lock`. */
  private async lease(lock: DiskLock): Promise<() => Promise<void>> {
    const machine = `${hostname()} ${existsSync(NETWORK_NAMESPACE) ? readlinkSync(NETWORK_NAMESPACE) : ""}`;
    const own = join(this.location, LEASE_PREFIX + createHash("sha256").update(machine).digest("hex").slice(0, 16));
    const renew = (): Promise<void> => writeFile(own, machine, { mode: 0o600 });
    // If the disk fails, the backup's own writes report it.
    const timer = setInterval(() => renew().catch(() => undefined), LEASE_MS / 6);
    const release = async (): Promise<void> => {
      clearInterval(timer);
      await rm(own, { force: true }).finally(() => lock.release());
    };
    try {
      // On a full disk, the lease is empty or missing. The lock's file has just been written too.
      await fits(this.at("", renew));
      // Both times come from the file system, so the machines' clocks need not agree.
      const expiredMs = statSync(existsSync(own) ? own : join(this.location, ".lock")).mtimeMs - LEASE_MS;
      for (const name of await readdir(this.location)) {
        const path = join(this.location, name);
        if (!name.startsWith(LEASE_PREFIX) || path === own) continue;
        if ((statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0) > expiredMs)
          throw this.busyFailure("It runs on another machine. If it was killed, try again in a minute.");
        await rm(path, { force: true });
      }
    } catch (error) {
      await release();
      throw error;
    }
    return release;
  }

  /** A mount point without its volume would seem to have no new rounds, and would take them onto another disk. */
  protected override async at<R>(name: string, operation: () => Promise<R>): Promise<R> {
    const hasStamp = existsSync(join(this.location, STAMP));
    if (this.hasSeenStamp && !hasStamp)
      throw new Failure(`${STAMP} has disappeared from ${this.location}.`, "Check that its volume is mounted.");
    this.hasSeenStamp = hasStamp;
    return super.at(name, operation);
  }

  private busyFailure(advice: string): Failure {
    return new Failure(`Another backup is writing to ${this.location}.`, advice);
  }

  protected explain(error: unknown, name: string): Failure {
    const path = join(this.location, name);
    const known = asFailure(error, path);
    if (!(known instanceof Failure)) return new Failure(`${path} cannot be used: ${messageOf(error)}.`);
    return isOutOfSpace(error) ? new PlaceFull(known.message, `${known.advice} ${FULL_ADVICE}`) : known;
  }
}
