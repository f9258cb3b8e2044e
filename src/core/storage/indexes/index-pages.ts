import { type Task, wait } from "../../base/tasks.ts";
import { DiskError, type DiskFile, type Ports } from "../../ports/index.ts";

/** Number of reads that one log directory runs at a time. Each has a buffer and a descriptor. */
const CONCURRENT_READS = 4;
/** Memory that a cached page takes besides its entries, in bytes. */
const PAGE_OVERHEAD = 256;

interface ReadQueue {
  readonly buffers: Uint8Array[];
  readonly waiting: ((buffer: Uint8Array) => void)[];
}

/** Reads the offset and time indexes of all logs, and caches the pages that were used last. */
export class IndexPages {
  /** Memory that the cached pages take. */
  bytes = 0;
  readonly maxBytes: number;
  /** Size of a full page, which holds whole entries of either index. */
  readonly pageBytes: number;
  readonly ports: Ports;
  /** The pages, least recently used first. */
  private readonly pages = new Map<number, Uint8Array>();
  private newestKey = -1;
  private lastFirstKey = 0;
  /** Each log directory has its own queue, so that a hung disk does not hold up the others. */
  private readonly queues = new Map<string, ReadQueue>();
  private buffer: Uint8Array = new Uint8Array(0);

  constructor(ports: Ports, maxBytes: number) {
    this.ports = ports;
    const isSmall = ports.smallSizes !== undefined;
    this.maxBytes = isSmall ? 16 * PAGE_OVERHEAD : maxBytes;
    this.pageBytes = isSmall ? 24 : 24576;
  }

  /** Returns the first of enough unused keys for the pages of any index. */
  newKeys(): number {
    this.lastFirstKey += 2 ** 18;
    return this.lastFirstKey;
  }

  get(key: number): Uint8Array | undefined {
    const page = this.pages.get(key);
    if (page === undefined || key === this.newestKey) return page;
    this.pages.delete(key);
    this.pages.set(key, page);
    this.newestKey = key;
    return page;
  }

  /** Caches a copy of `bytes`, and returns it. Any page is valid only until the next one is added. */
  add(key: number, bytes: Uint8Array): Uint8Array {
    this.drop(key);
    this.bytes += bytes.length + PAGE_OVERHEAD;
    let page: Uint8Array | undefined;
    for (const [oldestKey, oldest] of this.pages) {
      if (this.bytes <= this.maxBytes) break;
      this.drop(oldestKey);
      // The garbage collector would let evicted pages pile up to several times the size of the cache.
      if (oldest.length === bytes.length) page = oldest;
    }
    page ??= new Uint8Array(bytes.length);
    page.set(bytes);
    this.pages.set(key, page);
    this.newestKey = key;
    return page;
  }

  drop(key: number): void {
    const page = this.pages.get(key);
    if (page !== undefined) this.bytes -= page.length + PAGE_OVERHEAD;
    this.pages.delete(key);
  }

  /** Returns bytes that are valid until the next read; null if the file is missing or too short. Throws DiskError. */
  readSync(path: string, position: number, length: number): Uint8Array | null {
    if (this.buffer.length < length) this.buffer = new Uint8Array(length);
    let file: DiskFile | null = null;
    try {
      file = this.ports.disk.open(path, false);
      return file.readSync(this.buffer, 0, length, position) === length ? this.buffer.subarray(0, length) : null;
    } catch (error) {
      if (error instanceof DiskError && error.code === "ENOENT") return null;
      throw error;
    } finally {
      file?.close();
    }
  }

  /** Like `readSync`, but off the event loop. Throws DiskError for a missing file too. */
  *read(path: string, position: number, length: number): Task<Uint8Array | null> {
    const { buffers, waiting } = this.queueOf(path);
    const free = buffers.pop() ?? (yield* wait<Uint8Array>((resume) => waiting.push(resume)));
    const buffer = free.length < length ? new Uint8Array(length) : free;
    const bytes = buffer.subarray(0, length);
    let file: DiskFile | null = null;
    try {
      file = this.ports.disk.open(path, false);
      const result = yield* wait<DiskError | number>((resume) =>
        file?.read(position, bytes, { onDiskRead: (error, count) => resume(error ?? count) }),
      );
      if (result instanceof DiskError) throw result;
      return result === length ? bytes : null;
    } finally {
      const next = waiting.shift();
      if (next === undefined) buffers.push(buffer);
      else this.ports.loop.atTurnEnd({ onTurnEnd: () => next(buffer) });
      file?.close();
    }
  }

  private queueOf(path: string): ReadQueue {
    const directory = path.slice(0, path.lastIndexOf("/", path.lastIndexOf("/") - 1));
    const queue = this.queues.get(directory) ?? {
      buffers: Array.from({ length: CONCURRENT_READS }, () => new Uint8Array(0)),
      waiting: [],
    };
    this.queues.set(directory, queue);
    return queue;
  }
}
