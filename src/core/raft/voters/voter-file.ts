import type { Uuid } from "../../base/uuid.ts";
import { type Disk, type DiskCompletion, DiskError, type DiskFile, type Ports } from "../../ports/index.ts";
import { readBytes } from "../../storage/directories/meta-properties.ts";
import { decodeCheckedText, encodeCheckedText } from "../../storage/files/checked-text.ts";
import { VOTER_FILE } from "../../storage/files/file-names.ts";
import { originOf, writeIdentified } from "../../storage/files/identified-write.ts";
import { type ElectionState, INITIAL_ELECTION_STATE } from "../election/election-state.ts";
import { isAhead, type LogPosition } from "./voter-verdict.ts";

/** What a node remembers about its vote and its metadata log, apart from their own files. */
export interface VoterRecord {
  readonly election: ElectionState;
  /** End of the records that were synced, and the epoch of the last one. */
  readonly endOffset: number;
  readonly lastEpoch: number;
  readonly highWatermark: number;
  readonly startOffset: number;
  /** Checksum of the epochs that start after `startOffset`, which no CRC covers; −1 if unknown. */
  readonly epochsChecksum: number;
  /** Offset of the latest snapshot, and the timestamp in its header; −1 if there is none. */
  readonly snapshotOffset: number;
  readonly snapshotTimestamp: number;
  readonly voterCount: number;
  /** See `StandingState`. */
  readonly isBlank: boolean;
  readonly isAmnesiac: boolean;
  readonly claim: LogPosition | null;
  readonly votedUpTo: number;
  /** Whether an operator has vouched for the log since the last start. See `trustVoter`. */
  readonly isTrusted: boolean;
  /** See `Standing.diskId`. Absent while that is the directory's id. */
  readonly diskId?: Uuid | undefined;
  /** The disk ids with which other voters have joined, by node id. Absent for earlier releases. */
  readonly directories?: Readonly<Record<number, Uuid>>;
  /** Whether `voterCount` counts the voters of a dynamic quorum, which a damaged log no longer shows. */
  readonly isDynamic?: true | undefined;
  /** See `Standing.aloneSince`. Absent unless the node is the only voter. */
  readonly aloneSince?: LogPosition | undefined;
  /** A position in the real quorum's log, if the node has led a history of its own. See `setLoneHistoryAside`. */
  readonly rejoinAt?: LogPosition;
}

export const EMPTY_VOTER_RECORD: VoterRecord = {
  election: INITIAL_ELECTION_STATE,
  endOffset: 0,
  lastEpoch: 0,
  highWatermark: 0,
  startOffset: 0,
  epochsChecksum: -1,
  snapshotOffset: -1,
  snapshotTimestamp: -1,
  voterCount: 0,
  isBlank: false,
  isAmnesiac: false,
  claim: null,
  votedUpTo: -1,
  isTrusted: false,
};

/** Returns whether the node has heard of records beyond its log. They may contain voters that `voterCount` lacks. */
export function knowsOfLaterRecords({ claim, lastEpoch, endOffset }: VoterRecord): boolean {
  return claim !== null && isAhead(claim, { epoch: lastEpoch, offset: endOffset });
}

/** The file has two slots, each in its own page, so that a torn write leaves the other intact. */
const SLOT_BYTES = 4096;
const TEXT_BYTES = 1000;

interface Slot {
  readonly sequence: number;
  /** `DiskFile.identity` of the file; empty if any copy may use it. */
  readonly identity: string;
  readonly record: VoterRecord;
}

/**
 * Reads the voter file in a node's metadata directory. Returns null if it is missing or damaged. A
 * copy of the file may be outdated, so its node is amnesiac. Throws DiskError.
 */
export function readVoterFile({ disk }: Pick<Ports, "disk">, directory: string): VoterRecord | null {
  const path = `${directory}/${VOTER_FILE}`;
  const bytes = readBytes(disk, path);
  if (bytes === null || bytes.length < SLOT_BYTES + TEXT_BYTES) return null;
  const slots = [0, SLOT_BYTES].flatMap((at): Slot[] => {
    const text = decodeCheckedText(bytes.subarray(at, at + TEXT_BYTES));
    return text === null ? [] : [JSON.parse(text) as Slot];
  });
  const newest = slots.sort((a, b) => b.sequence - a.sequence)[0];
  if (newest === undefined) return null;
  const isCopy = originOf(disk, path, (identity) => identity === newest.identity) === "copy";
  return isCopy && !newest.record.isBlank ? { ...newest.record, isAmnesiac: true } : newest.record;
}

/**
 * Makes a stopped node accept its metadata log as complete, whatever it has lost, so that it votes
 * and stands for election again. Throws DiskError.
 */
export function trustVoter(ports: Pick<Ports, "disk">, directory: string): void {
  const election = readVoterFile(ports, directory)?.election ?? INITIAL_ELECTION_STATE;
  const bytes = encodeFile({ sequence: 0, identity: "", record: { ...EMPTY_VOTER_RECORD, election, isTrusted: true } });
  ports.disk.writeFileAtomicallySync(`${directory}/${VOTER_FILE}`, bytes);
}

/**
 * Makes a stopped node without a metadata log vote only for logs that reach `claim`, so that it does
 * not help to found a new cluster. A "trusted" node polls nobody first, even on a copy. Throws DiskError.
 */
export function setVoterClaim(
  ports: Pick<Ports, "disk">,
  directory: string,
  claim: LogPosition,
  memory: "trusted" | "amnesiac",
): void {
  const record = { ...EMPTY_VOTER_RECORD, claim, isTrusted: memory === "trusted", isAmnesiac: memory === "amnesiac" };
  ports.disk.writeFileAtomicallySync(`${directory}/${VOTER_FILE}`, encodeFile({ sequence: 0, identity: "", record }));
}

function encodeSlot(slot: Slot): Uint8Array {
  return encodeCheckedText(`${JSON.stringify(slot).padEnd(TEXT_BYTES - 10)}\n`);
}

function encodeFile(slot: Slot): Uint8Array {
  const bytes = new Uint8Array(SLOT_BYTES + TEXT_BYTES);
  for (const at of [0, SLOT_BYTES]) bytes.set(encodeSlot(slot), at);
  return bytes;
}

export interface VoterFileOwner {
  /** Returns what the file must contain now. */
  currentRecord(): VoterRecord;
  onVoterFileFailed(error: DiskError): void;
}

/**
 * Writes `holdfast.voter`. A node acknowledges a vote or a record only after this file has it too,
 * so the node notices if `quorum-state` or the metadata log forgets something that it promised.
 */
export class VoterFile implements DiskCompletion {
  /** The record that is on disk. */
  durable: VoterRecord = EMPTY_VOTER_RECORD;
  private readonly disk: Disk;
  private readonly path: string;
  private readonly owner: VoterFileOwner;
  private file: DiskFile | null = null;
  private identity = "";
  private sequence = 0;
  /** The record that is being synced; null if there is none. */
  private syncing: VoterRecord | null = null;
  /** Callbacks that wait for the current sync, and for the one after it. */
  private inProgress: (() => void)[] = [];
  private waiting: (() => void)[] = [];
  private isClosed = false;

  constructor(disk: Disk, directory: string, owner: VoterFileOwner) {
    this.disk = disk;
    this.path = `${directory}/${VOTER_FILE}`;
    this.owner = owner;
  }

  /** Replaces the file with a new one, so that a backup of the old one is recognized as a copy. */
  create(completion: DiskCompletion): void {
    const record = this.owner.currentRecord();
    this.durable = record;
    const content = (identity: string): Uint8Array => {
      this.identity = identity;
      return encodeFile({ sequence: 0, identity, record });
    };
    writeIdentified(this.disk, this.path, content, completion);
  }

  /** Calls `done` once the owner's current record is on disk. */
  save(done: () => void): void {
    this.waiting.push(done);
    if (this.syncing === null) this.startSync();
  }

  /** Saves a record synchronously. Only for truncations, which are rare and must not overtake it. */
  saveNow(record: VoterRecord): void {
    this.guard((file) => {
      if (this.syncing !== null) file.syncSync();
      this.write(file, record);
      file.syncSync();
      this.durable = record;
      if (this.syncing !== null) this.syncing = record;
    });
  }

  close(): void {
    this.isClosed = true;
    this.file?.close();
    this.file = null;
  }

  private startSync(): void {
    this.inProgress = this.waiting;
    this.waiting = [];
    const record = this.owner.currentRecord();
    this.syncing = record;
    this.guard((file) => {
      this.write(file, record);
      file.sync(this);
    });
  }

  private write(file: DiskFile, record: VoterRecord): void {
    const sequence = ++this.sequence;
    file.writeSync(encodeSlot({ sequence, identity: this.identity, record }), (sequence % 2) * SLOT_BYTES);
  }

  private guard(work: (file: DiskFile) => void): void {
    if (this.isClosed) return;
    try {
      this.file ??= this.disk.open(this.path, false);
      work(this.file);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.owner.onVoterFileFailed(error);
    }
  }

  onDiskDone(error: DiskError | null): void {
    if (this.isClosed) return;
    if (error !== null) {
      this.owner.onVoterFileFailed(error);
      return;
    }
    this.durable = this.syncing as VoterRecord;
    this.syncing = null;
    const done = this.inProgress;
    if (this.waiting.length > 0) this.startSync();
    for (const each of done) each();
  }
}
