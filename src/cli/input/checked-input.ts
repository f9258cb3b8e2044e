import { createReadStream, fstatSync, ReadStream } from "node:fs";
import type { PlacedRecord } from "../../admin/records/key-placement.ts";
import { RecordSpool } from "./record-spool.ts";

type Read = (input: AsyncIterable<Uint8Array>, isRepeat: boolean) => AsyncIterable<PlacedRecord[]>;

const STDIN = 0;
/** Size up to which a file is read only once even if reading is cheap, in bytes. */
const SMALL_FILE_BYTES = 1024 * 1024;
const CHUNK_BYTES = 64 * 1024;
const MAX_BATCH_BYTES = 400 * 1024;
/** Records without a key change their partition with each batch, so batches grow only in a file that has this many. */
const MIN_BATCHES = 64;

/**
 * Yields what `read` makes of standard input. If that is a file, `read` first runs through all of it,
 * so that an error anywhere in the file is thrown before anything is yielded. If `isCostly`, the records
 * of that run are kept. Otherwise, or if there is no room for them, the file is read again.
 */
export async function* readChecked(read: Read, isCostly: boolean): AsyncGenerator<PlacedRecord[]> {
  const isFile = process.stdin instanceof ReadStream && fstatSync(STDIN).isFile();
  if (!isFile) return yield* read(process.stdin, false);
  const { size: firstSize } = fstatSync(STDIN);
  const isSmall = firstSize <= SMALL_FILE_BYTES;
  const batchBytes = isSmall ? 0 : Math.min(MAX_BATCH_BYTES, Math.ceil(firstSize / MIN_BATCHES));
  const spool = isCostly || isSmall ? new RecordSpool(batchBytes) : null;
  // The objects of a large chunk would live long enough to burden the garbage collector.
  const highWaterMark = isCostly ? CHUNK_BYTES : Math.max(CHUNK_BYTES, batchBytes);
  const options = { fd: STDIN, autoClose: false, highWaterMark };
  const first = createReadStream("", options);
  try {
    for await (const batch of read(first, false)) spool?.add(batch);
    if (spool?.isComplete) return yield* spool.batches();
  } finally {
    spool?.close();
  }
  // Another program may have read the beginning of the file, and Node cannot query the position.
  const { size } = fstatSync(STDIN);
  const start = Math.max(0, size - first.bytesRead);
  yield* read(createReadStream("", { ...options, start, end: size - 1 }), true);
}
