import type { Clock, Loop, Timers } from "./clock.ts";
import type { Compression } from "./compression.ts";
import type { Digest } from "./digest.ts";
import type { Disk } from "./disk.ts";
import type { FailureSink } from "./failures.ts";
import type { Logger } from "./logger.ts";
import type { Membership } from "./membership.ts";
import type { Network } from "./network.ts";
import type { OAuth } from "./oauth.ts";
import type { Observer, SmallSizes } from "./observer.ts";
import type { Patterns } from "./patterns.ts";
import type { Random } from "./random.ts";
import type { TieredStorage } from "./remote-store.ts";
import type { Secrets } from "./secrets.ts";
import type { Worker } from "./worker.ts";

/**
 * The interfaces to everything outside the core, such as clocks, disks and networks. `runtime/` and
 * `sim/` implement them and create one `Ports` for each broker.
 */
export interface Ports {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly loop: Loop;
  readonly disk: Disk;
  readonly network: Network;
  readonly random: Random;
  readonly compression: Compression;
  readonly digest: Digest;
  readonly patterns: Patterns;
  readonly secrets: Secrets;
  readonly logger: Logger;
  readonly worker: Worker;
  /** Absent in the simulator, whose brokers have no issuer. */
  readonly oauth?: OAuth;
  /** Absent where brokers cannot use tiered storage. */
  readonly tieredStorage?: TieredStorage;
  /** Looks up the addresses of a host; none if that fails. Absent in the simulator, which has no names. */
  readonly resolveHost?: (host: string, done: (addresses: readonly string[]) => void) => void;
  /**
   * Makes the network look up a host and remember its addresses, of which it tries `wrongAddress` last from now on.
   * Absent where all nodes share a process.
   */
  readonly refreshHost?: (host: string, wrongAddress?: string) => void;
  /** Absent in clients, and until a node has read its cluster id. */
  readonly membership?: Membership;
  /** Absent if every unexpected error must stop the node, as in tests. */
  readonly failures?: FailureSink;
  /** Only the simulator provides these two. */
  readonly observer?: Observer;
  readonly smallSizes?: SmallSizes;
}

export type { AuditSink } from "./audit.ts";
export {
  type Clock,
  LONG_STALL_MS,
  type Loop,
  type MonotonicClock,
  type Timer,
  type Timers,
  type TimerTask,
  type TurnTask,
} from "./clock.ts";
export { type CodecId, type Compression, CompressionError } from "./compression.ts";
export type { Digest } from "./digest.ts";
export {
  type DirectoryEntry,
  type Disk,
  type DiskCompletion,
  DiskError,
  type DiskFile,
  type DiskLock,
  type DiskReadCompletion,
  type DiskSpace,
} from "./disk.ts";
export type { FailureSink, Work } from "./failures.ts";
export type { LogFields, Logger } from "./logger.ts";
export { type Membership, type NodeAddress, UNKNOWN_NODE, type WrongPeer } from "./membership.ts";
export {
  type Connection,
  type ConnectionHandler,
  type Handshake,
  type ListenHandler,
  type Network,
  NetworkError,
  type NetworkListener,
} from "./network.ts";
export type * from "./oauth.ts";
export type { Observer, SmallSizes } from "./observer.ts";
export type { Pattern, Patterns } from "./patterns.ts";
export type { Random } from "./random.ts";
export type { HashName, KeyDerivation, Secrets } from "./secrets.ts";
export type { TlsReplacement, TlsStores } from "./tls-stores.ts";
export type { Worker, WorkerCompletion, WorkerJob, WorkerResult, WorkerRun } from "./worker.ts";
