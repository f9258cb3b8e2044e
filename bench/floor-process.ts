import { mkdirSync, openSync, writeSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { loadDigest } from "../src/runtime/codecs/digest.ts";

/** Task of one of the processes that `floor.ts` starts. */
export interface FloorTask {
  readonly directory: string;
  /**
   * Port on 127.0.0.1 to which the process connects. It receives frames and sends its responses
   * over this connection.
   */
  readonly sourcePort: number;
  /**
   * Number of followers that connect to this process. Each one receives every frame and responds to
   * it.
   */
  readonly followers: number;
  readonly frameBytes: number;
  /** Number of equal parts of a frame. Each is written to another file. */
  readonly batches: number;
  readonly responseBytes: number;
}

const LOGS = 12;
/**
 * Number of slots for frames. It exceeds the number of frames in flight, so a slot is reused only
 * after its frame has been processed.
 */
const SLOTS = 16;

/** Receives frames and stores each in its own slot of a preallocated ring buffer. */
function receiveFrames(port: number, frameBytes: number, onFrame: (frame: Uint8Array) => void): Socket {
  const ring = Buffer.allocUnsafeSlow(frameBytes * SLOTS);
  let slot = 0;
  let filled = 0;
  return connect({
    port,
    host: "127.0.0.1",
    noDelay: true,
    onread: {
      buffer: () => ring.subarray(slot * frameBytes + filled, (slot + 1) * frameBytes),
      callback: (count) => {
        filled += count;
        if (filled < frameBytes) return true;
        const frame = ring.subarray(slot * frameBytes, (slot + 1) * frameBytes);
        slot = (slot + 1) % SLOTS;
        filled = 0;
        onFrame(frame);
        return true;
      },
    },
  });
}

function run({ directory, sourcePort, followers, frameBytes, batches, responseBytes }: FloorTask): void {
  const { crc32c } = loadDigest();
  const batchBytes = Math.floor(frameBytes / batches);
  const response = Buffer.alloc(responseBytes);
  mkdirSync(directory, { recursive: true });
  const logs = Array.from({ length: LOGS }, (_, at) => ({ fd: openSync(join(directory, `${at}.log`), "w"), end: 0 }));
  let next = 0;
  const append = (frame: Uint8Array): void => {
    for (let at = 0; at + batchBytes <= frameBytes; at += batchBytes) {
      crc32c(frame, at, at + batchBytes);
      const log = logs[next];
      next = (next + 1) % LOGS;
      log.end += writeSync(log.fd, frame, at, batchBytes, log.end);
    }
  };
  const sockets: Socket[] = [];
  const start = (): void => {
    const source = receiveFrames(sourcePort, frameBytes, (frame) => {
      append(frame);
      for (const socket of sockets) socket.write(frame);
      if (followers === 0) source.write(response);
    });
    const responseBytesReceived = sockets.map(() => 0);
    let responded = 0;
    sockets.forEach((socket, at) => {
      socket.on("data", (bytes) => {
        responseBytesReceived[at] += bytes.length;
        for (const all = Math.floor(Math.min(...responseBytesReceived) / responseBytes); responded < all; responded++) {
          source.write(response);
        }
      });
    });
  };
  if (followers === 0) {
    start();
    return;
  }
  const server = createServer({ noDelay: true }, (socket) => {
    sockets.push(socket);
    if (sockets.length === followers) start();
  });
  server.listen(0, "127.0.0.1", () => process.send?.((server.address() as AddressInfo).port));
}

run(JSON.parse(process.argv[2]) as FloorTask);
