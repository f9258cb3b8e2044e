import { awakeMs } from "../../base/awake-time.ts";
import { type Disk, DiskError, type Ports } from "../../ports/index.ts";
import { removeFile } from "../../storage/deletion/files.ts";
import { OWN_FILES } from "../../storage/files/own-files.ts";

export const PROBE_FILE: string = OWN_FILES.probe.name;
/** The result of a probe that failed, or that is too late to be of use. */
export const NO_LATENCY = -1;
/** Time after which a probe's result is no longer awaited, in ms. */
export const PROBE_TIMEOUT_MS = 1000;

const CONTENT = new Uint8Array(512);

/**
 * Times how long all directories take to write, sync and read a small file. Unlike the time of a
 * node's real work, that can be compared between a busy node and an idle one.
 */
export class DiskProbe {
  private readonly disk: Disk;
  private readonly ports: Ports;
  private readonly directories: () => readonly string[];
  private running: { readonly startMs: number; readonly waiting: ((latencyMs: number) => void)[] } | null = null;
  private isStopped = false;

  constructor(ports: Ports, directories: () => readonly string[]) {
    this.disk = ports.disk;
    this.ports = ports;
    this.directories = directories;
  }

  /** Starts a probe unless one is running. Calls `done` with its duration in ms, or `NO_LATENCY`. */
  run(done: (latencyMs: number) => void): void {
    if (this.running !== null) {
      if (awakeMs(this.ports) - this.running.startMs < PROBE_TIMEOUT_MS) this.running.waiting.push(done);
      else done(NO_LATENCY);
      return;
    }
    const directories = this.isStopped ? [] : this.directories();
    if (directories.length === 0) {
      done(NO_LATENCY);
      return;
    }
    const running = { startMs: awakeMs(this.ports), waiting: [done] };
    this.running = running;
    let left = directories.length;
    let hasFailed = false;
    const onProbed = (error: DiskError | null): void => {
      hasFailed ||= error !== null;
      if (--left > 0) return;
      this.running = null;
      const latencyMs = hasFailed ? NO_LATENCY : Math.ceil(awakeMs(this.ports) - running.startMs);
      for (const each of running.waiting) each(latencyMs);
    };
    for (const directory of directories) this.create(`${directory}/${PROBE_FILE}`, onProbed);
  }

  stop(): void {
    this.isStopped = true;
  }

  private create(path: string, done: (error: DiskError | null) => void): void {
    this.disk.writeFileAtomically(path, CONTENT, {
      onDiskDone: (error) => {
        if (this.isStopped) return;
        if (error === null) this.rewriteAndRemove(path, done);
        else done(error);
      },
    });
  }

  /** Writes and reads the file as a segment is written and read, because only those operations may be slow. */
  private rewriteAndRemove(path: string, done: (error: DiskError | null) => void): void {
    const failure = failureOf(() => {
      const file = this.disk.open(path, false);
      let left = 2;
      let firstError: DiskError | null = null;
      const onDone = (error: DiskError | null): void => {
        firstError ??= error;
        if (--left === 0 && !this.isStopped) done(failureOf(() => removeFile(this.disk, path, "marker")) ?? firstError);
      };
      file.write(0, [CONTENT], { onDiskDone: onDone });
      file.read(0, new Uint8Array(CONTENT.length), { onDiskRead: onDone });
      file.close();
    });
    if (failure !== null) done(failure);
  }
}

function failureOf(work: () => void): DiskError | null {
  try {
    work();
    return null;
  } catch (error) {
    if (error instanceof DiskError) return error;
    throw error;
  }
}
