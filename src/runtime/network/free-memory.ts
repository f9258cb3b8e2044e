interface Transferable {
  /** Available in Node 22 and later. */
  transfer?(newByteLength: number): ArrayBuffer;
}

/**
 * Releases a buffer's memory to the operating system. Garbage collection may take minutes to do so
 * in a mostly idle process.
 */
export function freeMemory(buffer: ArrayBuffer): void {
  const { transfer } = buffer as Transferable;
  if (transfer !== undefined) {
    transfer.call(buffer, 0);
    return;
  }
  // Data sent to a closed port is discarded together with its memory.
  const { port1, port2 } = new (process.getBuiltinModule("node:worker_threads").MessageChannel)();
  port2.close();
  port1.postMessage(null, [buffer]);
}
