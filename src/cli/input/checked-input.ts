import { createReadStream, fstatSync, ReadStream } from "node:fs";
import type { PlacedRecord } from "../../admin/records/key-placement.ts";
import { RecordSpool } from "./record-spool.ts";

type Read = (input: AsyncIterable<Uint8Array>, isRepeat: boolean) => AsyncIterable<PlacedRecord[]>;

const STDIN = 0;
/** Size up to which a file is read only once even if reading is cheap, in bytes. */
const SMALL_FILE_BYTES = 1024 * 1024;
const MIN_CHUNK_BYTES = 64 * 1024;
const MAX_CHUNK_BYTES = 512 * 1024;
/** Records without a key change their partition with each chunk, so chunks grow only in a file that has this many. */
const MIN_CHUNKS = 128;

/**
 * Yields what `read` makes of standard input. If that is a file, `read` first runs through all of it,
 * so that an error anywhere in the file is thrown before anything is yielded. If `isCostly`, the records
 * of that run are kept. Otherwise, or if there is no room for them, the file is read again.
 */
export async function* readChecked(read: Read, isCostly: boolean): AsyncGenerator<PlacedRecord[]> {
  const isFile = process.stdin instanceof ReadStream && fstatSync(STDIN).isFile();
  if (!isFile) return yield* read(process.stdin, false);
  const { size: firstSize } = fstatSync(STDIN);
  const highWaterMark = Math.min(MAX_CHUNK_BYTES, Math.max(MIN_CHUNK_BYTES, Math.ceil(firstSize / MIN_CHUNKS)));
  const options = { fd: STDIN, autoClose: false, highWaterMark };
  const first = createReadStream("", options);
  const spool = isCostly || firstSize <= SMALL_FILE_BYTES ? new RecordSpool() : null;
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
