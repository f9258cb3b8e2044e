import { boolean, ignored, int, long, text } from "../definition.ts";

/** Configs for replication, such as how followers fetch from leaders. */
export const brokerReplication = [
  ignored(
    int(
      "num.replica.fetchers",
      1,
      "high",
      "Number of fetcher threads per leader. Holdfast fetches all of a leader's partitions over one connection.",
      {
        min: 1,
        updateMode: "cluster-wide",
      },
    ),
  ),
  int(
    "replica.fetch.max.bytes",
    1048576,
    "medium",
    "Maximum number of bytes that a follower fetches per partition. A larger first batch is still returned.",
    { min: 0 },
  ),
  int(
    "replica.fetch.min.bytes",
    1,
    "high",
    "Minimum size of a Fetch response to a follower. The leader waits until it has this much data.",
  ),
  int(
    "replica.fetch.wait.max.ms",
    500,
    "high",
    "Maximum time that a leader waits for replica.fetch.min.bytes of data.",
  ),
  int(
    "replica.fetch.response.max.bytes",
    10485760,
    "medium",
    "Maximum number of bytes in one follower fetch. If it is not set, a follower that has caught up asks for only 4 MiB. While quiet partitions are written, bulk writes get a quarter of the limit. Set it if brokers are far apart.",
    {
      min: 0,
    },
  ),
  int("replica.fetch.backoff.ms", 1000, "medium", "Delay before a follower retries a partition after an error.", {
    min: 0,
  }),
  long(
    "replica.lag.time.max.ms",
    30000,
    "high",
    "Time after which a follower that has not caught up with the leader's log end is removed from the ISR. If it is not set, a follower that neither fetches nor responds to the leader is removed after 2 s.",
  ),
  int(
    "replica.socket.timeout.ms",
    30000,
    "high",
    "How long a follower waits for the response to a fetch. If it is not set, the first timeout is 1.5 s, after which the follower reconnects.",
  ),
  ignored(int("replica.socket.receive.buffer.bytes", 65536, "high", "Socket receive buffer size for replication.")),
  long("replica.high.watermark.checkpoint.interval.ms", 5000, "high", "How often high watermarks are saved to disk."),
  text(
    "replica.selector.class",
    null,
    "medium",
    "How the replica that serves a consumer is selected. RackAwareReplicaSelector prefers the consumer's rack.",
  ),
  ignored(
    boolean(
      "follower.fetch.last.tiered.offset.enable",
      false,
      "medium",
      "Whether an empty follower starts fetching after the records in tiered storage.",
      { updateMode: "cluster-wide" },
    ),
  ),
] as const;
