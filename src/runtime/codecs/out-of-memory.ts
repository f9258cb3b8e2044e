import type { MessagePort } from "node:worker_threads";

const OUT_OF_MEMORY_CODES: ReadonlySet<unknown> = new Set([
  "ENOMEM",
  "Z_MEM_ERROR",
  "ERR_MEMORY_ALLOCATION_FAILED",
  "ERR_WORKER_OUT_OF_MEMORY",
  "ERR_ZLIB_INITIALIZATION_FAILED",
]);
/**
 * Minimum allocation size that triggers a memory check, in bytes. Smaller allocations rarely fail,
 * and checking them would cost more than it saves.
 */
const MIN_MEMORY_CHECK_BYTES = 16777216;

let closedPort: MessagePort | null = null;

/** Returns whether `error` is an out-of-memory error. V8 has no dedicated error type for this. */
export function isOutOfMemory(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return OUT_OF_MEMORY_CODES.has((error as NodeJS.ErrnoException).code) || /allocation failed/i.test(error.message);
}

/**
 * Throws if `bytes` bytes of memory cannot be allocated. Call this before running native code that
 * would abort the process on a failed allocation.
 */
export function requireMemory(bytes: number): void {
  if (bytes >= MIN_MEMORY_CHECK_BYTES) free(new ArrayBuffer(bytes));
}

/**
 * Like `requireMemory`, but for address space that is only reserved and may exceed the machine's
 * memory.
 */
export function requireAddressSpace(bytes: number): void {
  const Resizable = ArrayBuffer as new (length: number, options: { maxByteLength: number }) => ArrayBuffer;
  free(new Resizable(0, { maxByteLength: bytes }));
}

/** Frees `buffer` by transferring it to a closed port, without waiting for garbage collection. */
function free(buffer: ArrayBuffer): void {
  if (closedPort === null) {
    closedPort = new (process.getBuiltinModule("node:worker_threads").MessageChannel)().port1;
    closedPort.close();
  }
  closedPort.postMessage(null, [buffer]);
}
