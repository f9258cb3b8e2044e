import { crc32c, crc32cUpdate } from "../../base/crc32c.ts";
import { baseOffset, batchBytes, lastOffset } from "../../protocol/records/batch.ts";
import { type BatchOptions, buildBatch } from "../../protocol/records/builder.ts";
import { buildEndTransactionMarker } from "../../protocol/records/control.ts";
import type { Log } from "../log.ts";
import { LogRead } from "../log-read.ts";
import { NoCompression, type TestPorts } from "./ports.ts";

const PORTS = { digest: { crc32c, crc32cUpdate }, compression: new NoCompression() };

/** Returns a producer's batch with a record for each string in `texts`. */
export function batchOf(texts: readonly string[], options: Partial<BatchOptions> = {}): Uint8Array {
  return buildBatch(
    { timestamp: 1_700_000_000_000, ...options },
    texts.map((text) => ({ key: null, value: ascii(text) })),
    PORTS,
  );
}

/** Returns a batch with one record whose value has length `bytes`. */
export function batchOfBytes(bytes: number, options: Partial<BatchOptions> = {}): Uint8Array {
  return buildBatch(
    { timestamp: 1_700_000_000_000, ...options },
    [{ key: null, value: new Uint8Array(bytes).fill(120) }],
    PORTS,
  );
}

/** Returns the marker that ends a transaction in a partition. */
export function markerOf(options: Partial<Parameters<typeof buildEndTransactionMarker>[0]>): Uint8Array {
  const all = { timestamp: 1_700_000_000_000, producerId: 9, producerEpoch: 0, coordinatorEpoch: 0, commit: true };
  return buildEndTransactionMarker({ ...all, ...options }, PORTS);
}

export function ascii(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

/** Returns `[first offset, last offset]` for each batch of a read. */
export function offsetsOf(read: LogRead): [number, number][] {
  const found: [number, number][] = [];
  for (const chunk of read.chunks) {
    for (let at = 0; at < chunk.length; at += batchBytes(chunk, at)) {
      found.push([baseOffset(chunk, at), lastOffset(chunk, at)]);
    }
  }
  return found;
}

export class TestRead extends LogRead {
  isDone = false;

  constructor(startOffset: number, maxBytes = 1048576, maxOffset = Number.MAX_SAFE_INTEGER, minOneBatch = true) {
    super();
    this.startOffset = startOffset;
    this.maxBytes = maxBytes;
    this.maxOffset = maxOffset;
    this.minOneBatch = minOneBatch;
  }

  override onLogRead(): void {
    this.isDone = true;
  }
}

/** Reads from the log, and runs the disk until the read is complete. */
export function readNow(
  ports: TestPorts,
  log: Log,
  startOffset: number,
  maxBytes?: number,
  maxOffset?: number,
  minOneBatch?: boolean,
): TestRead {
  const read = new TestRead(startOffset, maxBytes, maxOffset, minOneBatch);
  if (!log.read(read)) {
    ports.settle();
    if (!read.isDone) throw new Error("the read did not complete");
  }
  return read;
}
