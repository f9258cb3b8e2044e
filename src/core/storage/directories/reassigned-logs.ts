import { DiskError, type Ports } from "../../ports/index.ts";
import { decodeCheckedText, encodeCheckedText } from "../files/checked-text.ts";
import { OWN_FILES } from "../files/own-files.ts";
import type { LogDirectory } from "./log-directory.ts";

/** Has a line `<topic id> <partition> <end offset> <broker>,…` for each log that has left for other brokers. */
const MOVED_FILE: string = OWN_FILES.moved.name;

export interface MovedLog {
  readonly topicId: string;
  readonly partition: number;
  /** End offset of the log when this broker gave it up. */
  readonly end: number;
  /** The partition's replicas at that time. */
  readonly brokers: readonly number[];
}

/**
 * Remembers the logs that a broker has given up in reassignments. If a rebuilt quorum forgets one of these, the
 * broker would otherwise take the partition for one that was never written.
 */
export class MovedLogs {
  private readonly ports: Ports;
  private readonly directories: () => readonly LogDirectory[];
  private readonly moves = new Map<string, MovedLog>();
  private pendingWrites = 0;
  private isOutdated = false;

  /** `directories` returns those that may be written now. */
  constructor(ports: Ports, directories: () => readonly LogDirectory[]) {
    this.ports = ports;
    this.directories = directories;
  }

  load(): void {
    const { disk } = this.ports;
    for (const path of this.paths) {
      try {
        const text = disk.exists(path) ? decodeCheckedText(disk.readFile(path)) : "";
        if (text === null) this.warn(path, "it does not match its checksum");
        for (const [, topicId, partition, end, ids] of (text ?? "").matchAll(/^(\S+) (\d+) (\d+) ([\d,]+)$/gm)) {
          const move = { topicId, partition: Number(partition), end: Number(end), brokers: ids.split(",").map(Number) };
          this.moves.set(`${topicId} ${partition}`, move);
        }
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        this.warn(path, error.message);
      }
    }
  }

  get all(): MovedLog[] {
    return [...this.moves.values()];
  }

  find(topicId: string, partition: number): MovedLog | undefined {
    return this.moves.size === 0 ? undefined : this.moves.get(`${topicId} ${partition}`);
  }

  add(move: MovedLog): void {
    this.moves.set(`${move.topicId} ${move.partition}`, move);
    this.save();
  }

  forget(topicId: string, partition: number): void {
    if (this.moves.delete(`${topicId} ${partition}`)) this.save();
  }

  private get paths(): string[] {
    return this.directories().map(({ path }) => `${path}/${MOVED_FILE}`);
  }

  private save(): void {
    this.isOutdated = this.pendingWrites > 0;
    if (this.isOutdated) return;
    const lines = this.all.map(({ topicId, partition, end, brokers }) => `${topicId} ${partition} ${end} ${brokers}\n`);
    const bytes = encodeCheckedText(lines.join(""));
    const { paths } = this;
    this.pendingWrites = paths.length;
    for (const path of paths) {
      this.ports.disk.writeFileAtomically(path, bytes, {
        onDiskDone: (error) => {
          if (error !== null) this.warn(path, error.message);
          if (--this.pendingWrites === 0 && this.isOutdated) this.save();
        },
      });
    }
  }

  private warn(path: string, error: string): void {
    this.ports.logger.warn("The list of logs that have moved to other brokers could not be used.", { path, error });
  }
}
