import type { Task } from "../base/tasks.ts";
import { heapPart } from "../config/memory/budget.ts";
import { REMOTE_INDEXES, type RemoteIndex } from "../ports/remote-store.ts";
import type { RemoteSegment } from "./remote-segments.ts";
import { inStore, TierError } from "./store-tasks.ts";
import type { TierContext } from "./tier-context.ts";

/** Memory for indexes, in bytes. The offset index of a 1 GiB segment has up to 2 MiB. */
/** Approximate memory of an entry without its contents, in bytes. */
const ENTRY_BYTES = 256;

/** Remote data that differs from what was uploaded. */
export class RemoteDamage extends TierError {
  readonly segment: RemoteSegment;

  constructor(segment: RemoteSegment, flaw: string) {
    super(`the remote segment ${segment.id} at offset ${segment.startOffset} is damaged: ${flaw}`);
    this.segment = segment;
  }
}

/** Loads and checks the indexes of remote segments, and keeps the most recently used ones in memory. */
export class RemoteIndexCache {
  private readonly context: TierContext;
  private readonly entries = new Map<string, Uint8Array | null>();
  private bytes = 0;

  constructor(context: TierContext) {
    this.context = context;
  }

  /** Returns an index, or null if the segment does not have it. Throws TierError. */
  *load(segment: RemoteSegment, index: RemoteIndex): Task<Uint8Array | null> {
    const key = `${segment.id} ${index}`;
    let contents = this.entries.get(key);
    if (contents === undefined) contents = yield* this.download(segment, index);
    this.remove(key);
    this.entries.set(key, contents);
    this.bytes += ENTRY_BYTES + (contents?.length ?? 0);
    for (const oldest of this.entries.keys()) {
      if (this.bytes <= heapPart("remoteIndexes", this.context.host.replicas.options.config.memory)) break;
      this.remove(oldest);
    }
    return contents;
  }

  /** Like `load`, but returns no entries for a damaged index, so that the segment is scanned instead. */
  *loadHints(segment: RemoteSegment, index: "offset" | "timestamp"): Task<Uint8Array> {
    try {
      return (yield* this.load(segment, index)) ?? new Uint8Array(0);
    } catch (error) {
      if (!(error instanceof RemoteDamage)) throw error;
      this.context.logger.warn("A remote segment is read without its index.", { reason: error.message });
      return new Uint8Array(0);
    }
  }

  /** Like `load`, but always asks the store. */
  *download(segment: RemoteSegment, index: RemoteIndex): Task<Uint8Array | null> {
    const { store, ports } = this.context;
    const contents = yield* inStore<Uint8Array | null>((done) => store.readIndex(segment, index, done));
    const found = contents === null ? -1 : ports.digest.crc32c(contents, 0, contents.length);
    // Apache Kafka records no checksums.
    if (found === (segment.checksums[REMOTE_INDEXES.indexOf(index)] ?? found)) return contents;
    throw new RemoteDamage(segment, `its ${index} index ${found < 0 ? "is missing" : "does not match its checksum"}`);
  }

  private remove(key: string): void {
    const contents = this.entries.get(key);
    if (this.entries.delete(key)) this.bytes -= ENTRY_BYTES + (contents?.length ?? 0);
  }
}
