import { connect, type Socket } from "node:net";
import { concatBytes } from "../../src/core/base/bytes.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { encodeRequest } from "../../src/core/protocol/frames.ts";

const BYTES = 50 * 1048576;

/**
 * Opens `count` connections. Each connection requests 50 MB of a topic five times, but reads none
 * of it. Resolves when a response is waiting on every connection. The caller must destroy the
 * sockets.
 */
export async function openGreedyReaders(port: number, topic: string, count: number): Promise<Socket[]> {
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: BYTES }];
  const body = { maxWaitMs: 500, minBytes: 1, maxBytes: BYTES, topics: [{ topic, partitions }] };
  const fetches = concatBytes([1, 2, 3, 4, 5].flatMap((id) => encodeRequest(Apis.Fetch, 11, id, "idle", body)));
  const sockets = Array.from({ length: count }, () => connect(port, "127.0.0.1"));
  const responses = sockets.map((socket) => {
    // The first bytes show that the broker has a response. From then on, nothing is read from the
    // socket.
    const firstResponse = new Promise<void>((resolve, reject) => {
      socket.once("readable", resolve);
      socket.on("error", reject);
    });
    socket.write(fetches);
    return firstResponse;
  });
  await Promise.all(responses);
  return sockets;
}
