import { writeSync, writevSync } from "node:fs";
import type { Socket } from "node:net";

/**
 * Windows has no descriptors for sockets. On macOS, Node's file writes share a lock, so a slow disk
 * would block the event loop.
 */
const IS_SUPPORTED = process.platform === "linux";

/**
 * Writes to a plaintext socket's descriptor, which costs much less than Node's stream. Returns how many
 * bytes the kernel took. The stream must send the rest, and reports any error.
 */
export function writeDirectly(socket: Socket, chunks: readonly Uint8Array[]): number {
  if (!IS_SUPPORTED || !socket.writable || socket.writableLength > 0) return 0;
  const fd = (socket as unknown as { _handle: { fd?: number } | null })._handle?.fd ?? -1;
  if (fd < 0) return 0;
  try {
    return chunks.length === 1 ? writeSync(fd, chunks[0]) : writevSync(fd, chunks);
  } catch {
    // The kernel's buffer is full, or the connection is broken. The stream handles both.
    return 0;
  }
}
