import { PARTITIONS } from "../instruments.js";
import { type Client, startFranz, startJavaProducer } from "./clients.js";

/** A client and the topic that it needs. */
export interface Load {
  readonly partitions: number;
  /** Number of records that are written first. With none, the measurement includes the client's start. */
  readonly initialRecords: number;
  start(servers: string, topic: string): Promise<Client>;
}

const OLD_RECORDS = 300_000;

function franz(partitions: number, ...flags: string[]): Load {
  return { partitions, initialRecords: partitions, start: (servers, topic) => startFranz(servers, topic, flags) };
}

export const BULK: Load = franz(PARTITIONS);
export const KEYED_100: Load = franz(100, "-keyed");
export const KEYED_1000: Load = franz(1000, "-keyed");
export const FIRST_WRITES: Load = { ...KEYED_1000, initialRecords: 0 };
export const SINGLE_RECORDS: Load = franz(PARTITIONS, "-rate=500", "-bytes=100");
export const QUIET: Load = franz(3, "-keyed", "-rate=100", "-bytes=100");
export const OLD_READER: Load = { ...franz(PARTITIONS, `-read=${OLD_RECORDS}`), initialRecords: OLD_RECORDS };
export const JAVA: Load = { ...BULK, start: startJavaProducer };
