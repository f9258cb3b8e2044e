import { randomUUID } from "node:crypto";
import type { S3Settings } from "../core/config/s3-settings.ts";
import { Failure, messageOf } from "../runtime/failure.ts";
import { S3Error } from "../runtime/objects/s3-errors.ts";
import { S3Objects } from "../runtime/objects/s3-objects.ts";
import { clearInterval, monotonicNs, setInterval } from "../runtime/time/real-time.ts";
import { ObjectBackups, PLAIN_NAME } from "./object-backups.ts";
import { ownerOfFiles } from "./repository.ts";
import { FULL_ADVICE, fits, LEASE_MS, LEASE_PREFIX, PlaceFull, PlaceRefuses, STAMP } from "./store.ts";

/** Time after which rejected credentials are final, although each rejection has them read again. */
const REFUSAL_NS = 60e9;

/** Keeps backups under a prefix of an S3 bucket, in the same layout as in a directory. */
export class S3Store extends ObjectBackups<S3Objects> {
  readonly lanes = 8;
  readonly isMetered = true;
  private readonly nowNs: () => number;
  /** Time of the first rejection of the credentials since a request succeeded, in ns; null if there has been none. */
  private refusedNs: number | null = null;

  constructor(place: S3Settings, nowNs = monotonicNs) {
    super(new S3Objects(place));
    this.nowNs = nowNs;
  }

  /** Each writer stores its lease before it looks for others, so at most one of two finds none. */
  async lock(): Promise<() => Promise<void>> {
    await this.requireOwnPrefix();
    const id = randomUUID();
    const renew = (): Promise<void> => this.put(LEASE_PREFIX + id, new Uint8Array(0));
    // A full bucket may refuse even an empty object, and must still be freed.
    await fits(renew());
    let renewal = Promise.resolve();
    // If the bucket fails, the backup's own requests report it.
    const timer = setInterval(() => {
      renewal = renew().catch(() => undefined);
    }, LEASE_MS / 6);
    const release = async (): Promise<void> => {
      clearInterval(timer);
      await renewal;
      await this.remove([LEASE_PREFIX + id]);
    };
    try {
      await this.requireOnlyLease(id);
    } catch (error) {
      await release();
      throw error;
    }
    return release;
  }

  private async requireOwnPrefix(): Promise<void> {
    const { client, prefix } = this.objects;
    const objects = await this.at("", () => client.list(prefix, 1000));
    // S3's own console marks an empty folder with an object of the folder's name.
    const foreign = objects.find(({ name }) => name !== "" && !name.startsWith("."));
    if (foreign === undefined || (await this.get(STAMP)) !== null || (await ownerOfFiles(this)) !== null) return;
    throw new Failure(
      `${this.location} is not a backup location: it contains ${foreign.name}, but no ${STAMP}.`,
      "Choose a prefix that is not in use.",
    );
  }

  private async requireOnlyLease(id: string): Promise<void> {
    const { client, prefix } = this.objects;
    const leases = await this.at("", () => client.list(prefix + LEASE_PREFIX));
    // All times come from the server, so the machines' clocks need not agree.
    const nowMs =
      leases.find(({ name }) => name === id)?.modifiedMs ?? (await this.at("", () => client.timeMs(prefix)));
    const expiredMs = nowMs - LEASE_MS;
    const others = leases.filter(({ name }) => name !== id && PLAIN_NAME.test(name));
    if (others.some(({ modifiedMs }) => modifiedMs > expiredMs))
      throw new Failure(`Another backup is writing to ${this.location}.`, "If it was killed, try again in a minute.");
    await this.remove(others.map(({ name }) => LEASE_PREFIX + name));
  }

  protected override async at<R>(name: string, operation: () => Promise<R>): Promise<R> {
    const result = await super.at(name, operation);
    this.refusedNs = null;
    return result;
  }

  protected explain(error: unknown): Failure {
    if (error instanceof S3Error && error.isFull)
      return new PlaceFull(`${this.location} is full: ${error.message}.`, `${error.advice}. ${FULL_ADVICE}`);
    const advice = error instanceof S3Error ? `${error.advice}.` : "";
    const isRefusal = error instanceof S3Error && error.rejectsCredentials;
    if (isRefusal) this.refusedNs ??= this.nowNs();
    const Kind = isRefusal && this.nowNs() - (this.refusedNs ?? 0) >= REFUSAL_NS ? PlaceRefuses : Failure;
    return new Kind(`${this.location} cannot be used: ${messageOf(error)}.`, advice);
  }
}
