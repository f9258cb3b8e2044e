import { alterConfigs } from "../../src/admin/configs.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { until, withAdmin } from "../../test/support/cluster.ts";
import { PARTITIONS } from "../instruments.ts";
import { type Client, startFranz, startJavaProducer } from "./clients.ts";

/** A client and the topic that it needs. */
export interface Load {
  readonly partitions: number;
  /** Number of records that are written first. With none, the measurement includes the client's start. */
  readonly initialRecords: number;
  /** Flags of the client that writes those records. */
  readonly initialFlags?: readonly string[];
  readonly topicConfigs?: Readonly<Record<string, string>>;
  start(cluster: LocalCluster, topic: string): Promise<Client>;
}

const OLD_RECORDS = 300_000;
const EVENT_PARTITIONS = 24;
const QUEUED_RECORDS = 4_000_000;
const JOIN_TIMEOUT_MS = 60_000;

function franz(partitions: number, ...flags: string[]): Load {
  return { partitions, initialRecords: partitions, start: (cluster, topic) => startFranz(cluster, topic, flags) };
}

/** Makes each of Apache Kafka's replicas sync every write, so that one warm cluster can make either promise. */
export function withSyncs(load: Load): Load {
  return { ...load, topicConfigs: { "flush.messages": "1" } };
}

export const BULK: Load = franz(PARTITIONS);
export const KEYED_100: Load = franz(100, "-keyed");
export const KEYED_1000: Load = franz(1000, "-keyed");
export const FIRST_WRITES: Load = { ...KEYED_1000, initialRecords: 0 };
export const SINGLE_RECORDS: Load = franz(PARTITIONS, "-rate=500", "-bytes=100");
export const QUIET: Load = franz(3, "-keyed", "-rate=100", "-bytes=100");
export const OLD_READER: Load = { ...franz(PARTITIONS, `-read=${OLD_RECORDS}`), initialRecords: OLD_RECORDS };
export const JAVA: Load = { ...BULK, start: startJavaProducer };

/** Returns a producer of keyed JSON events. */
export function events(codec: "none" | "gzip" | "snappy" | "lz4" | "zstd", ...flags: string[]): Load {
  return franz(EVENT_PARTITIONS, "-keyed", `-events=${codec}`, ...flags);
}

export const THREE_GROUPS: Load = events("snappy", "-groups=3");
export const SERVICES: Load = events("snappy", "-groups=3", "-producers=50", "-rate=500");
export const TRANSACTIONS: Load = events("snappy", "-producers=10", "-transactions");

/** Four members work through a backlog, in batches of the size that Java's producer writes. */
export const SHARE_GROUP: Load = {
  partitions: 6,
  initialRecords: QUEUED_RECORDS,
  initialFlags: ["-bytes=100", "-batch=16384"],
  async start(cluster, topic) {
    const changes = [{ name: "share.auto.offset.reset", value: "earliest" }];
    await withAdmin(cluster, (admin) => alterConfigs(admin, { type: "group", name: topic }, changes));
    const members = await startFranz(cluster, topic, ["-share=4"]);
    // Members get their partitions with a later heartbeat.
    await until("the share group reads", JOIN_TIMEOUT_MS, async () => (await members.count()).records > 0);
    return members;
  },
};
