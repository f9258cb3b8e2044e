import { type Task, wait } from "../base/tasks.ts";
import { DiskError, type Ports } from "../ports/index.ts";
import { originOf, writeIdentified, writeIdentifiedNow } from "../storage/files/identified-write.ts";
import { OWN_FILES } from "../storage/files/own-files.ts";
import type { LogManager } from "../storage/log-manager.ts";
import { decodePermit, encodePermit } from "./saved/format.ts";

const PERMIT_FILE: string = OWN_FILES.permit.name;
/** An identity that no file has. */
const COPY = "copy";

/** A broker's `Permit`, of which each log directory has a file. The fields are those that a restart would find. */
export class StorePermit {
  /** 0 if no directory has a valid permit. */
  claim = 0;
  sequence = 0;
  /** Whether the directories are copies. A damaged file counts as a copy. */
  isCopy = false;
  /** The highest claim and sequence number in any of the files, including copies. */
  highestClaim = 0;
  highestSequence = 0;
  private readonly ports: Ports;
  private readonly logs: LogManager;

  constructor(ports: Ports, logs: LogManager) {
    this.ports = ports;
    this.logs = logs;
  }

  /** Reads the files. Call this method before the broker's inventories are rewritten. */
  load(): void {
    for (const { path, online, isCopy } of this.logs.openDirectories) {
      try {
        if (online) this.read(`${path}/${PERMIT_FILE}`, isCopy);
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        this.isCopy = true;
        this.warn(error);
      }
    }
    this.isCopy &&= this.claim === 0;
  }

  private read(path: string, isInCopy: boolean): void {
    const { disk, digest } = this.ports;
    if (!disk.exists(path)) {
      if (!isInCopy) return;
      // The inventory shows a copy only at its first start.
      writeIdentifiedNow(disk, path, () => encodePermit(digest, { identity: COPY, claim: 0, sequence: 0 }));
    }
    const permit = decodePermit(digest, disk.readFile(path));
    this.highestClaim = Math.max(this.highestClaim, permit?.claim ?? 0);
    this.highestSequence = Math.max(this.highestSequence, permit?.sequence ?? 0);
    if (permit === null || originOf(disk, path, (identity) => identity === permit.identity) !== "original")
      this.isCopy = true;
    else if (permit.sequence > this.sequence) Object.assign(this, { claim: permit.claim, sequence: permit.sequence });
  }

  /** Writes a new permit. If no directory takes it, the old one stays, because uploads must free a full disk. */
  *renew(claim: number, sequence: number): Task {
    const { disk, digest } = this.ports;
    for (const directory of this.logs.openDirectories) {
      if (!directory.online || this.logs.isClosed) continue;
      const content = (identity: string): Uint8Array => encodePermit(digest, { identity, claim, sequence });
      const error = yield* wait<DiskError | null>((onDiskDone) =>
        writeIdentified(disk, `${directory.path}/${PERMIT_FILE}`, content, { onDiskDone }),
      );
      if (error === null) Object.assign(this, { claim, sequence, isCopy: false });
      else this.warn(error);
    }
  }

  private warn({ path, message: error }: DiskError): void {
    this.ports.logger.warn("The broker's permit for the remote store could not be used.", { path, error });
  }
}
