import type { Task } from "../../base/tasks.ts";
import type { Uuid } from "../../base/uuid.ts";
import type { Disk } from "../../ports/index.ts";
import { removeFile } from "../deletion/files.ts";
import { decodeCheckedText, encodeCheckedText } from "../files/checked-text.ts";
import { offsetName } from "../files/file-names.ts";
import { onDisk, statOf } from "../files/on-disk.ts";
import { OWN_FILES } from "../files/own-files.ts";
import type { EpochEntry } from "../leader-epochs.ts";
import type { StoredCopy } from "../retained/retained-copy.ts";

/** The file that makes a `-delete` folder a kept copy. Apache Kafka and earlier releases delete the folder anyway. */
const DESCRIPTION_FILE: string = OWN_FILES.kept.name;
/** A segment that joined a copy later says in its name what it holds: base offset, end offset, bytes, gaps. */
const ADDED_SEGMENT = /^(\d{20})-(\d+)-(\d+)(-gaps)?\.kept$/;

/** A copy is a deleted log, the records below a live log's start, or a live log as it was before compaction. */
export type KeptKind = "deleted" | "removed" | "compacted";
export type KeptCause = "delete-topic" | "delete-records" | "retention" | "compaction";

/** A file with the batches of the offsets `[from, to)`. Anything after `bytes` is not part of it. */
export interface KeptSegment {
  path: string;
  readonly from: number;
  readonly to: number;
  readonly bytes: number;
  readonly mayHaveGaps: boolean;
}

/** The records below `to` that were removed between two times, in ms since 1970. They expire together. */
export interface KeptStep {
  to: number;
  readonly firstMs: number;
  lastMs: number;
}

export interface KeptState {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
  readonly kind: KeptKind;
  /** The latest request that removed records. Both are empty for a deleted log, whose note has them. */
  cause: KeptCause | "";
  by: string;
  /** Time of the topic's last purge before the copy was made; 0 if there was none. */
  readonly purgedMs: number;
  /** First kept offset. The last step has the end. */
  from: number;
  /** First offset that this replica has, and knew to be committed. */
  ownFrom: number;
  steps: KeptStep[];
  /** Whether the records that no file has are in the remote store, under these leader epochs. */
  isTiered: boolean;
  epochs: EpochEntry[];
  /** For a deleted log: the end of what it knew to be committed, and the epoch in which it led, or −1. */
  readonly committedEnd: number;
  readonly ledEpoch: number;
  /** Whether the replica had no sign of damage or loss. */
  isIntact: boolean;
}

/** What one replica keeps of a partition for `holdfast undo`, in a folder whose name ends in `-delete`. */
export class KeptCopy implements StoredCopy {
  readonly kind: KeptKind;
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
  readonly purgedMs: number;
  readonly isUnreadable = false;
  readonly path: string;
  readonly directory: string;
  readonly state: KeptState;
  segments: KeptSegment[];
  isErased = false;
  isSaving = false;
  /** The files that may not be durable yet. */
  readonly unsynced: string[] = [];

  constructor(path: string, state: KeptState, segments: KeptSegment[]) {
    this.kind = state.kind;
    this.topic = state.topic;
    this.topicId = state.topicId;
    this.partition = state.partition;
    this.purgedMs = state.purgedMs;
    this.path = path;
    this.directory = path.slice(0, path.lastIndexOf("/"));
    this.state = state;
    this.segments = segments;
  }

  /** Returns the copy in a folder, or null if its description is damaged. Throws DiskError. */
  static load(disk: Disk, path: string): KeptCopy | null {
    const text = decodeCheckedText(disk.readFile(`${path}/${DESCRIPTION_FILE}`));
    if (text === null) return null;
    const { state, segments } = JSON.parse(decodeURIComponent(text)) as Pick<KeptCopy, "state" | "segments">;
    for (const { name } of disk.list(path)) {
      const [from, to, bytes] = ADDED_SEGMENT.exec(name)?.slice(1, 4).map(Number) ?? [];
      if (from !== undefined) segments.push({ path: name, from, to, bytes, mayHaveGaps: name.includes("-gaps") });
    }
    for (const segment of segments) segment.path = `${path}/${segment.path}`;
    const whole = segments.filter((segment) => sizeOf(disk, segment.path) >= segment.bytes);
    if (state.kind === "deleted" && whole.length < segments.length) state.isIntact = false;
    return new KeptCopy(path, state, state.kind === "deleted" ? segments : whole);
  }

  /** Path of the log directory. */
  get to(): number {
    return this.state.steps[this.state.steps.length - 1].to;
  }

  get fromOffset(): number {
    return Math.max(this.state.from, this.state.ownFrom);
  }

  get toOffset(): number {
    return this.to;
  }

  get timeMs(): number {
    const { steps } = this.state;
    return (steps.find(({ to }) => to > this.fromOffset) ?? steps[0]).firstMs;
  }

  get reason(): string {
    return `kept for an undo of ${this.state.cause || "delete-topic"}`;
  }

  get bytes(): number {
    return this.segments.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Returns the path that a segment gets when it joins this copy. */
  pathFor({ from, to, bytes, mayHaveGaps }: KeptSegment): string {
    return `${this.path}/${offsetName(from)}-${to}-${bytes}${mayHaveGaps ? "-gaps" : ""}.kept`;
  }

  /** Writes the first description without a sync, so that the copy survives a kill before `save` ends. Throws DiskError. */
  mark(disk: Disk): void {
    disk.makeDirectory(this.path);
    // A log has one already if a kill has interrupted its deletion.
    removeFile(disk, `${this.path}/${DESCRIPTION_FILE}`, "marker");
    const file = disk.open(`${this.path}/${DESCRIPTION_FILE}`, true);
    try {
      file.writeSync(this.encode(), 0);
    } finally {
      file.close();
    }
  }

  /** Makes the copy durable. The journal restores only the logs that are in use. Throws DiskError. */
  *save(disk: Disk): Task {
    for (const path of this.unsynced.splice(0)) {
      if (this.isErased || !disk.exists(path)) continue;
      const file = disk.open(path, false);
      try {
        yield* onDisk((completion) => file.sync(completion));
      } finally {
        file.close();
      }
    }
    if (this.isErased) return;
    yield* onDisk((done) => disk.writeFileAtomically(`${this.path}/${DESCRIPTION_FILE}`, this.encode(), done));
    yield* onDisk((done) => disk.syncDirectory(this.directory, done));
  }

  private encode(): Uint8Array {
    const listed = this.state.kind === "deleted" ? this.segments : [];
    const segments = listed.map((segment) => ({ ...segment, path: segment.path.slice(this.path.length + 1) }));
    const json = JSON.stringify({ state: this.state, segments });
    return encodeCheckedText(json.replace(/[^ -$&-~]+/g, encodeURIComponent));
  }
}

function sizeOf(disk: Disk, path: string): number {
  return disk.exists(path) ? statOf(disk, path).bytes : 0;
}
