import type { Disk, DiskError } from "../../ports/index.ts";
import { QUORUM_STATE } from "../../storage/files/file-names.ts";
import {
  decodeQuorumState,
  type ElectionState,
  INITIAL_ELECTION_STATE,
  sameElection,
  sameVote,
} from "./election-state.ts";

/** A callback that waits until an election state is durable. */
interface PendingCallback {
  readonly version: number;
  readonly release: () => void;
}

export interface ElectionStoreOwner {
  /** Returns the content of the file `quorum-state` for an election state. */
  encodeElection(election: ElectionState): Uint8Array;
  /** Stores a second copy of the state, and then calls `done`. */
  storeCopy(election: ElectionState, done: () => void): void;
  onElectionStored(): void;
  onElectionStoreFailed(error: DiskError): void;
}

/** Reads the file `quorum-state` at `path`. Returns null if it is damaged. Throws DiskError. */
export function readElectionState(disk: Disk, path: string): ElectionState | null {
  return disk.exists(path) ? decodeQuorumState(disk.readFile(path)) : INITIAL_ELECTION_STATE;
}

/**
 * Stores the epoch, vote and leader of this replica in the file `quorum-state`. Kafka blocks until
 * the file is written, but this class only delays the callbacks that depend on the new state. One
 * write is in flight at a time, and the next one writes the latest state.
 *
 * The epoch and vote are binding, so nothing may be sent before they are durable. The leader is
 * stored only so that the replica finds it sooner after a restart. A replica that forgets the
 * leader may vote again in the same epoch, but no other candidate can win, because a majority has
 * voted for the leader.
 */
export class ElectionStore {
  private readonly disk: Disk;
  private readonly path: string;
  private readonly owner: ElectionStoreOwner;
  private current: ElectionState = INITIAL_ELECTION_STATE;
  private version = 0;
  /** Version of the last state change that affected the epoch or the vote. */
  private bindingVersion = 0;
  private durableVersion = 0;
  private isStale = false;
  private isWriting = false;
  private isStopped = false;
  private pending: PendingCallback[] = [];

  constructor(disk: Disk, directory: string, owner: ElectionStoreOwner) {
    this.disk = disk;
    this.path = `${directory}/${QUORUM_STATE}`;
    this.owner = owner;
  }

  /** Latest state, even if it is not on disk yet. */
  get election(): ElectionState {
    return this.current;
  }

  /** Whether the latest epoch and vote are on disk. */
  get isDurable(): boolean {
    return this.durableVersion >= this.bindingVersion;
  }

  /** Whether the whole latest state is on disk, including the leader. */
  get isSettled(): boolean {
    return this.durableVersion === this.version;
  }

  /** Reads the stored state. Returns null if the file is damaged. Throws DiskError. */
  read(): ElectionState | null {
    return readElectionState(this.disk, this.path);
  }

  /** Sets the state to resume from. If the file has another, it is written with the next update. */
  resume(election: ElectionState, found: ElectionState | null): void {
    this.current = election;
    this.isStale = found === null || !sameElection(found, election);
  }

  /** Sets the current state. If it changed, starts writing it to disk. */
  update(election: ElectionState): void {
    if (sameElection(election, this.current) && !this.isStale) return;
    this.isStale = false;
    const isBinding = !sameVote(election, this.current);
    this.current = election;
    this.version++;
    if (isBinding) this.bindingVersion = this.version;
    this.write();
  }

  /**
   * Calls `release` once the latest epoch and vote are on disk, or immediately if they already are.
   */
  whenDurable(release: () => void): void {
    if (this.isDurable) release();
    else this.pending.push({ version: this.bindingVersion, release });
  }

  stop(): void {
    this.isStopped = true;
    this.pending = [];
  }

  private write(): void {
    if (this.isWriting || this.isStopped) return;
    this.isWriting = true;
    const { version } = this;
    const bytes = this.owner.encodeElection(this.current);
    let copies = 2;
    const onDiskDone = (error: DiskError | null): void => {
      if (error !== null || --copies === 0) this.onWritten(version, error);
    };
    this.disk.writeFileAtomically(this.path, bytes, { onDiskDone });
    this.owner.storeCopy(this.current, () => onDiskDone(null));
  }

  private onWritten(version: number, error: DiskError | null): void {
    this.isWriting = false;
    if (this.isStopped) return;
    if (error !== null) {
      this.owner.onElectionStoreFailed(error);
      return;
    }
    this.durableVersion = version;
    if (version !== this.version) this.write();
    const pending = this.pending;
    this.pending = [];
    for (const each of pending) {
      if (each.version <= version) each.release();
      else this.pending.push(each);
    }
    this.owner.onElectionStored();
  }
}
