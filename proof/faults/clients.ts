import { describeGroup } from "../../src/admin/groups/group-description.ts";
import { signsOf } from "../watch/signs.ts";
import type { Fault } from "./fault.ts";

/** Total size of the responses that a slow reader requests, which exceeds the buffers of a socket. */
const UNREAD_BYTES = 8 * 2 ** 20;
/** Size that only a response with records exceeds. */
const EMPTY_RESPONSE_BYTES = 100;

/** Returns a Fetch request of version 4 for the start of a partition. */
function fetchRequest(topic: string, partition: number): Buffer {
  const int = (bytes: number, value: number): Buffer => {
    const buffer = Buffer.alloc(8);
    buffer.writeBigInt64BE(BigInt(value));
    return buffer.subarray(-bytes);
  };
  const fields = {
    apiKey: int(2, 1),
    version: int(2, 4),
    correlationId: int(4, 0),
    clientId: int(2, 0),
    replicaId: int(4, -1),
    maxWaitMs: int(4, 0),
    minBytes: int(4, 0),
    maxBytes: int(4, 2 ** 20),
    isolationLevel: int(1, 0),
    topics: int(4, 1),
    topic: Buffer.concat([int(2, topic.length), Buffer.from(topic)]),
    partitions: int(4, 1),
    partition: int(4, partition),
    fetchOffset: int(8, 0),
    partitionMaxBytes: int(4, 2 ** 20),
  };
  const body = Buffer.concat(Object.values(fields));
  return Buffer.concat([int(4, body.length), body]);
}

export const CLIENT_FAULTS: readonly Fault[] = [
  {
    name: "slow-reader",
    description: "a connection requests 8 MB of records from a leader, and does not read them",
    noticed: { during: signsOf("responses-unread") },
    reach: "none",
    async inject(bed, victim) {
      const request = fetchRequest(bed.load.topics[0], victim - 1);
      const socket = bed.site.connect(victim);
      socket.on("error", (error) => bed.load.record("slow-reader", { type: "note", text: error.message }));
      bed.cleanUps.push(() => socket.destroy());
      socket.write(request);
      await bed.until("records for the slow reader", () => socket.readableLength > EMPTY_RESPONSE_BYTES);
      const count = Math.ceil(UNREAD_BYTES / (socket.read(4) as Buffer).readInt32BE());
      socket.write(Buffer.alloc(count * request.length, request));
      return { effect: `left ${count} fetches from broker ${victim} unread`, out: [], heal: () => socket.destroy() };
    },
  },
  {
    name: "kill-clients",
    description: "SIGKILL for all clients, whose successors use the same groups and transactional ids",
    noticed: { during: signsOf("members-timed-out") },
    reach: "none",
    async inject(bed) {
      await bed.load.kill();
      bed.startClients();
      return { effect: "killed and replaced the clients", out: [] };
    },
  },
  {
    name: "pause-clients",
    description: "SIGSTOP for all clients, until their sessions have expired",
    noticed: { during: signsOf("members-timed-out") },
    reach: "none",
    async inject(bed) {
      bed.load.signal("SIGSTOP");
      try {
        for (const group of bed.load.libraries.flatMap(({ groups }) => groups))
          await bed.query(
            `${group} to be empty`,
            async (admin) => (await describeGroup(admin, group)).members.length === 0,
          );
      } finally {
        bed.load.signal("SIGCONT");
      }
      return { effect: "paused the clients until their groups were empty", out: [] };
    },
  },
];
