import type { Digest } from "../../core/ports/index.ts";
import type { RemoteStore, StoreCompletion } from "../../core/ports/remote-store.ts";
import {
  applyDelta,
  type BrokerReport,
  clusterFolder,
  decodeClaim,
  decodeReport,
  decodeState,
  newestClaim,
  OWNERS,
  type SavedState,
  versionsIn,
} from "../../core/tiers/saved/format.ts";
import { Failure } from "../../runtime/failure.ts";

/** Number of requests at a time, at each of two levels: partitions, and their segments. */
export const PARALLEL = 6;

/** Thrown if the store has responded that an object is missing or invalid. */
export class DamageFailure extends Failure {}

/** The newest claim to the store. */
export interface Owner {
  readonly name: string;
  readonly clusterId: string;
}

/** Reads the remote store of a lost cluster. An outage is a `Failure`, and is never taken for damage. */
export class Bucket {
  readonly store: RemoteStore;
  readonly digest: Digest;

  constructor(store: RemoteStore, digest: Digest) {
    this.store = store;
    this.digest = digest;
  }

  call<T = void>(start: (done: StoreCompletion<T>) => void): Promise<T> {
    return new Promise((resolve, reject) =>
      start((result) => {
        if ("value" in result) resolve(result.value);
        else {
          const text = `${this.store.location} cannot be used: ${result.problem}.`;
          reject(new (result.isDamage ? DamageFailure : Failure)(text, "Run the command again when it can."));
        }
      }),
    );
  }

  list(folder: string): Promise<readonly string[]> {
    return this.call((done) => this.store.objects.list(folder, done));
  }

  get(name: string): Promise<Uint8Array | null> {
    return this.call((done) => this.store.objects.get(name, done));
  }

  async owner(): Promise<Owner> {
    const { location } = this.store;
    const name = newestClaim(await this.list(OWNERS));
    if (name === null) {
      const advice = "Use the directory, or the bucket and key.prefix, of the lost brokers.";
      throw new Failure(`${location} has no saved cluster: ${OWNERS} is missing or empty.`, advice);
    }
    const claim = decodeClaim((await this.get(name)) ?? new Uint8Array(0));
    if (claim !== null) return { name, clusterId: claim.id };
    const advice = "Replace its text with the cluster's id, which is the name of a folder in holdfast/.";
    throw new Failure(`${name} in ${location} is damaged.`, advice);
  }

  /** Returns the last report of each broker by its id; null for one that is damaged. */
  async reports(clusterId: string): Promise<Map<number, BrokerReport | null>> {
    const folder = `${clusterFolder(clusterId)}/brokers`;
    const reports = new Map<number, BrokerReport | null>();
    for (const name of (await this.list(folder)).filter((each) => /^\d+$/.test(each)).sort()) {
      const object = await this.get(`${folder}/${name}`);
      reports.set(Number(name), object && decodeReport(this.digest, object));
    }
    return reports;
  }

  /** Returns the newest intact version in a folder, or null. Adds the damaged ones to `problems`. */
  async state(folder: string, what: string, problems: string[]): Promise<SavedState | null> {
    for (const version of versionsIn(await this.list(folder))) {
      const state = await this.wholeState(folder, version);
      if (state !== null) return state;
      problems.push(`${what}: ${folder}/${version} is damaged, so the changes that only it has are lost.`);
    }
    return null;
  }

  /** Returns null if the version is damaged, or is a delta without an intact base. */
  private async wholeState(folder: string, version: string): Promise<SavedState | null> {
    const read = async (name: string): Promise<SavedState | null> => {
      const object = await this.get(`${folder}/${name}`);
      return object && decodeState(this.digest, object);
    };
    const state = await read(version);
    if (!state?.bases?.length) return state;
    for (const name of state.bases) {
      const base = await read(name);
      if (base !== null) return applyDelta(base, state);
    }
    return null;
  }
}
