import { createReadStream, fstatSync, ReadStream } from "node:fs";

type Read<T> = (input: AsyncIterable<Uint8Array>, isRepeat: boolean) => AsyncIterable<T>;

const STDIN = 0;
/** Size up to which a file is read only once, and its records are kept in memory, in bytes. */
const MAX_HELD_BYTES = 1024 * 1024;

/**
 * Yields what `read` makes of standard input. If that is a file, `read` first runs through all of it,
 * so that an error anywhere in the file is thrown before anything is yielded.
 */
export async function* readChecked<T>(read: Read<T>): AsyncGenerator<T> {
  const isFile = process.stdin instanceof ReadStream && fstatSync(STDIN).isFile();
  if (!isFile) return yield* read(process.stdin, false);
  const first = createReadStream("", { fd: STDIN, autoClose: false });
  const held: T[] = [];
  for await (const batch of read(first, false)) if (first.bytesRead <= MAX_HELD_BYTES) held.push(batch);
  if (first.bytesRead <= MAX_HELD_BYTES) return yield* held;
  held.length = 0;
  // Another program may have read the beginning of the file, and Node cannot query the position.
  const { size } = fstatSync(STDIN);
  const start = Math.max(0, size - first.bytesRead);
  yield* read(createReadStream("", { fd: STDIN, autoClose: false, start, end: size - 1 }), true);
}
