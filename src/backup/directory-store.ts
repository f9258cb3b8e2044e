import { createHash } from "node:crypto";
import { existsSync, readlinkSync, type Stats, statSync } from "node:fs";
import { lchown, readdir, rm, writeFile } from "node:fs/promises";
import { hostname } from "node:os";
import { basename, join, resolve } from "node:path";
import { asFailure } from "../cluster/system-failure.ts";
import { isOutOfSpace } from "../core/base/system-error.ts";
import type { DiskLock } from "../core/ports/index.ts";
import { lockDirectory } from "../runtime/disk/directory-lock.ts";
import { makeDirectoriesDurably } from "../runtime/disk/durable-files.ts";
import { Failure, messageOf } from "../runtime/failure.ts";
import { DirectoryObjects, unless } from "../runtime/objects/directory-objects.ts";
import { clearInterval, setInterval } from "../runtime/time/real-time.ts";
import { ObjectBackups } from "./object-backups.ts";
import { ownerOfFiles } from "./repository.ts";
import { FULL_ADVICE, fits, LEASE_MS, LEASE_PREFIX, MANIFESTS, PlaceFull, PlaceGone, STAMP } from "./store.ts";

const NETWORK_NAMESPACE = "/proc/self/ns/net";

type Owner = Pick<Stats, "uid" | "gid">;

/** Keeps backups in a directory. Only the owner can read them, because they hold records and credentials. */
export class DirectoryStore extends ObjectBackups<DirectoryObjects> {
  private hasSeenBackups = false;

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
      if (foreign !== undefined && !names.includes(STAMP) && !(await this.hasManifests(names))) {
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

  override async put(name: string, bytes: Uint8Array): Promise<void> {
    const owner = this.otherOwner();
    await super.put(name, bytes);
    await this.handOver(name, owner);
  }

  override async putNew(name: string, bytes: Uint8Array): Promise<boolean> {
    const isNew = await super.putNew(name, bytes);
    if (isNew) await this.handOver(name, this.otherOwner());
    return isNew;
  }

  /** Returns the owner of the backups if root is writing among another user's; otherwise null. */
  private otherOwner(): Owner | null {
    if (process.geteuid?.() !== 0) return null;
    // The directory's owner may be somebody who must not read them.
    const found = [STAMP, MANIFESTS].map((name) => join(this.location, name)).find((path) => existsSync(path));
    const stats = found === undefined ? undefined : statSync(found, { throwIfNoEntry: false });
    return stats === undefined || stats.uid === 0 ? null : stats;
  }

  /** Gives a file and its folders to `owner`, who would otherwise be locked out. */
  private async handOver(name: string, owner: Owner | null): Promise<void> {
    if (owner === null) return;
    let path = this.location;
    for (const part of name.split("/")) {
      path = join(path, part);
      // Not every file system has owners.
      await this.at(name, () => unless(["ENOENT", "EPERM", "ENOTSUP"], lchown(path, owner.uid, owner.gid)));
    }
  }

  private async hasManifests(names: readonly string[]): Promise<boolean> {
    const isFolder = names.includes(MANIFESTS) && statSync(join(this.location, MANIFESTS)).isDirectory();
    return isFolder && (await ownerOfFiles(this)) !== null;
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
      for (const name of [".lock", basename(own)]) await this.handOver(name, this.otherOwner());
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
    const hasBackups = [STAMP, MANIFESTS].some((each) => existsSync(join(this.location, each)));
    if (this.hasSeenBackups && !hasBackups)
      throw new PlaceGone(
        `Every backup has disappeared from ${this.location}.`,
        "Check that its volume is mounted. If the files were deleted, start the command again.",
      );
    this.hasSeenBackups = hasBackups;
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
