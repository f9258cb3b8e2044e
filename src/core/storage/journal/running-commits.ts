import type { Clock, DiskError, DiskFile } from "../../ports/index.ts";
import { MAX_OVERLAP, OverlapLimit } from "./overlap-limit.ts";

/** A write that waits for its commit. */
export interface CommitWait {
  onCommitted(): void;
}

/** The part of `Journal` that its commits use. */
export interface CommitOwner {
  /** Called when another commit may be able to start. */
  onCommitProgress(): void;
  onCommitFailed(error: DiskError, duringSync: boolean): void;
}

interface Commit {
  readonly waits: readonly CommitWait[];
  isSynced: boolean;
}

/** The commits of a journal that have begun. One is written at a time, their syncs overlap, and they end in order. */
export class RunningCommits {
  /** Number of commits that have ended. */
  ended = 0;
  private readonly clock: Clock;
  private readonly owner: CommitOwner;
  private readonly limit = new OverlapLimit();
  private readonly running: Commit[] = [];
  private isWriting = false;
  private isStopped = false;

  constructor(clock: Clock, owner: CommitOwner) {
    this.clock = clock;
    this.owner = owner;
  }

  get isEmpty(): boolean {
    return this.running.length === 0;
  }

  get hasRoom(): boolean {
    return !this.isWriting && this.running.length < this.limit.value;
  }

  /**
   * Writes and syncs a frame. `descriptors` has the file open `MAX_OVERLAP` times, because Linux reports a failed
   * write only once for each descriptor, and a sync could otherwise succeed after another one has taken its error.
   */
  begin(descriptors: readonly DiskFile[], position: number, frame: Uint8Array, waits: readonly CommitWait[]): void {
    const file = descriptors[(this.ended + this.running.length) % MAX_OVERLAP];
    const commit = { waits, isSynced: false };
    this.running.push(commit);
    this.isWriting = true;
    file.write(position, [frame], {
      onDiskDone: (error) => {
        if (this.mayContinue(error, false)) this.sync(file, commit);
      },
    });
  }

  stop(): void {
    this.isStopped = true;
  }

  private sync(file: DiskFile, commit: Commit): void {
    const beganMs = this.clock.monotonicMs();
    this.isWriting = false;
    file.sync({
      onDiskDone: (error) => {
        if (!this.mayContinue(error, true)) return;
        this.limit.onSynced(this.clock.monotonicMs() - beganMs);
        this.onSynced(commit);
      },
    });
    this.owner.onCommitProgress();
  }

  private onSynced(commit: Commit): void {
    commit.isSynced = true;
    while (this.running[0]?.isSynced === true) {
      const { waits } = this.running.shift() as Commit;
      this.ended++;
      for (const wait of waits) wait.onCommitted();
    }
    this.owner.onCommitProgress();
  }

  private mayContinue(error: DiskError | null, duringSync: boolean): boolean {
    if (error !== null && !this.isStopped) this.owner.onCommitFailed(error, duringSync);
    return error === null && !this.isStopped;
  }
}
